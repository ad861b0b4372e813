// Compares joins and `dedup ... within` with nested loops, under random epochs, restarts and snapshots.
#include "operators/join/join.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/bytes.h"
#include "base/error.h"
#include "engine/spill/test_scratch.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "engine/time/row_queue.h"
#include "operators/join/specs.h"
#include "rows/expr/caret.h"
#include "rows/value/convert.h"
#include "rows/value/reading.h"

namespace rs::joins {
namespace {
struct TestRow {
  std::string key;  // Empty for null.
  int64_t time = 0;
  std::string name;
};
using TestLines = std::multiset<std::string>;

// A task that keeps its log in memory, and can restart from it.
class TestTask final : private Emitter {
 public:
  explicit TestTask(VerbPtr verb, Scratch* scratch = nullptr)
      : verb_(std::move(verb)), scratch_(scratch), chain_(TaskSpec(), this) {
    restart();
  }

  void run_epoch(const std::array<std::string, 2>& payloads, const TimeProgress& progress) {
    for (const size_t side : {kLeftSide, kRightSide})
      if (!payloads[side].empty()) work_->chunk(side, make_chunk({}, {}, PayloadKind::kEntries, payloads[side], 0));
    log_.push_back({"", progress});
    do {
      work_->seal();
      io::Wake wake;
      do {
        ++steps;
      } while (!work_->run({.progress = progress}, &wake).value());
      for (const Chunk& change : work_->changes()) log_.back().first += *change.payload;
    } while (work_->wants_another_part());
  }
  void snapshot() {
    log_ = {{"", log_.back().second}};
    const auto keep = [&](KeyGroup, std::string_view payload) { log_[0].first += payload; };
    while (!work_->state()->snapshot_step(keep).value()) continue;
  }
  void restart() {
    work_ = verb_->make_stateful({.chain = &chain_, .right_from = 1, .scratch = scratch_});
    for (const auto& [payload, progress] : log_) {
      ASSERT_TRUE(work_->state()->fold(payload).ok());
      ASSERT_TRUE(work_->state()->restore_progress(progress).ok());
    }
  }
  size_t keys() { return work_->state()->keys(); }
  size_t logged_bytes() const { return log_.back().first.size(); }

  std::vector<std::string> lines;
  size_t steps = 0;

 private:
  Status emit(const Batch& batch) override {
    for (const absl::string_view line : absl::StrSplit(std::string(batch.text), '\n', absl::SkipEmpty()))
      lines.emplace_back(line);
    return Ok();
  }

  const VerbPtr verb_;
  Scratch* const scratch_;
  Chain chain_;
  std::unique_ptr<StatefulOperator> work_;
  std::vector<std::pair<std::string, TimeProgress>> log_;
};

void put_join_row(const JoinSpec& spec, const TestRow& row, std::string* payload) {
  std::string body;
  if (spec.is_timed()) put_fixed(&body, row.time);
  put_string(payload, row.key);
  put_string(payload, body + row.name);
}

// No row is more than kDisorder older than an earlier one.
constexpr int64_t kDisorder = 6;
std::vector<TestRow> random_test_rows(std::mt19937& dice, const char* prefix, bool has_nulls) {
  std::vector<TestRow> rows(dice() % 400);
  const uint32_t keys = 1 + dice() % 12, pace = 1 + dice() % 30;
  int64_t time = -40;
  for (size_t i = 0; i < rows.size(); ++i) {
    time += dice() % pace == 0 ? dice() % 8 : 0;
    rows[i] = {absl::StrCat("k", dice() % keys), time + static_cast<int64_t>(dice() % kDisorder),
               absl::StrCat(prefix, i)};
    if (has_nulls && dice() % 20 == 0) rows[i].key.clear();
  }
  return rows;
}

// Takes some more rows, and returns the watermark after them.
template <class Put>
int64_t send_some(std::mt19937& dice, std::span<const TestRow>* rows, Put put) {
  const size_t count = std::min<size_t>(rows->size(), dice() % 3 == 0 ? 0 : dice() % 150);
  for (const TestRow& row : rows->first(count)) put(row);
  *rows = rows->subspan(count);
  return rows->empty() ? kEndOfTime : std::ranges::min(*rows, {}, &TestRow::time).time;
}

void disturb(std::mt19937& dice, TestTask* task) {
  if (dice() % 3 == 0) task->snapshot();
  if (dice() % 3 == 0) task->restart();
}

TestLines joined_by_loops(const JoinSpec& spec, const std::array<std::vector<TestRow>, 2>& rows) {
  TestLines lines;
  const auto pair_up = [&](const TestRow& left, int64_t from, int64_t to, const std::string& prefix) {
    const size_t before = lines.size();
    for (const TestRow& right : rows[kRightSide])
      if (right.key == left.key && right.time >= from && right.time <= to)
        lines.insert(prefix + left.name + "\t" + right.name);
    if (spec.marks_matches() && lines.size() == before) lines.insert(prefix + left.name + "\t");
  };
  for (const TestRow& left : rows[kLeftSide]) {
    const int64_t within = spec.within_micros.value_or(1'000'000);
    if (!spec.windows) pair_up(left, left.time - within, left.time + within, "");
    for (int64_t start = -100; spec.windows && start <= left.time; start += spec.windows->step)
      if (const int64_t end = start + spec.windows->size; left.time < end)
        pair_up(left, start, end - 1, absl::StrCat("t:", start, "\tt:", end, "\t"));
  }
  return lines;
}

void join_in_epochs(const JoinSpec& spec, const std::array<std::vector<TestRow>, 2>& rows, std::mt19937& dice,
                    TestTask* task) {
  std::array<std::span<const TestRow>, 2> rest = {rows[kLeftSide], rows[kRightSide]};
  for (TimeProgress progress; progress.lowest() != kEndOfTime; disturb(dice, task)) {
    std::array<std::string, 2> payloads;
    progress.left = send_some(dice, &rest[0], [&](const TestRow& row) { put_join_row(spec, row, &payloads[0]); });
    progress.right = send_some(dice, &rest[1], [&](const TestRow& row) { put_join_row(spec, row, &payloads[1]); });
    task->run_epoch(payloads, progress);
  }
}

// Most values of a column are of one kind.
std::string random_bound(std::mt19937& dice, uint32_t usual_kind) {
  const std::string number = absl::StrCat(static_cast<int>(dice() % 40) - 10), digit = absl::StrCat(1 + dice() % 9);
  const std::vector<std::vector<std::string>> kinds = {
      {"i:" + number, "d:" + number + ".5", "f:" + number + ".25", "c:" + number, "i:900719925474099" + digit, "f:nan",
       "f:inf"},
      {"t:" + number, "s:1970-01-0" + digit, "c:1970-01-01T00:00:00.00000" + digit + "5Z"},
      {"u:" + number, "s:" + digit + "us"},
      {"s:word" + number, "c:other"},
      {"sb:" + number, "sb:a\\tb" + digit},
      {"", "c:NA", "c:1.2." + digit, "c:" + digit + "%", "b:1", "s:9:0" + digit, "sv:1." + digit}};
  const std::vector<std::string>& kind = kinds[dice() % 8 == 0 ? dice() % kinds.size() : usual_kind];
  return kind[dice() % kind.size()];
}

// Returns false only if a filter would drop the pair without an error, even with <= and >=.
bool may_pass(const JoinSpec& spec, const std::string& line) {
  const std::vector<std::string> cells = absl::StrSplit(line, '\t');
  rows::Arena arena;
  return std::ranges::all_of(spec.inequalities, [&](const JoinInequality& each) {
    const rows::Order order =
        rows::order_of(rows::read_value(rows::read_typed(cells[each.cells[0]], &arena).value()),
                       rows::read_value(rows::read_typed(cells[3 + each.cells[1]], &arena).value()));
    return order != rows::Order::kUnknown &&
           order != (each.is_left_lesser ? rows::Order::kGreater : rows::Order::kLess);
  });
}

TEST(Join, LeavesOutOnlyPairsThatFailItsInequalities) {
  std::mt19937 dice(GTEST_FLAG_GET(random_seed));
  size_t all_pairs = 0, emitted = 0;
  for (uint32_t round = 0; round < 30; ++round) {
    JoinSpec spec;
    for (uint32_t count = 0; count <= round % 2; ++count)
      spec.inequalities.push_back(
          {{static_cast<uint32_t>(dice() % 2), static_cast<uint32_t>(dice() % 2)}, dice() % 2 == 0});
    std::array<std::vector<TestRow>, 2> rows;
    for (std::vector<TestRow>& side : rows)
      for (size_t count = dice() % 120; side.size() < count;)
        side.push_back(
            {dice() % 8 == 0 ? "rare" : "k", 0,
             absl::StrCat(random_bound(dice, round % 5), "\t", random_bound(dice, round % 5), "\t", side.size())});
    TestScratch disk(20'000);
    TestTask task(make_verb<JoinVerb>(spec), round % 3 == 0 ? &disk.scratch : nullptr);
    join_in_epochs(spec, rows, dice, &task);
    TestLines expected = joined_by_loops(spec, rows), found(task.lines.begin(), task.lines.end());
    all_pairs += expected.size();
    emitted += found.size();
    for (TestLines* lines : {&expected, &found})
      std::erase_if(*lines, [&](const std::string& line) { return !may_pass(spec, line); });
    ASSERT_EQ(found, expected) << "round " << round;
  }
  EXPECT_LT(emitted, all_pairs * 9 / 10);
}

// Comparing each pair would take 10^9 steps.
TEST(Join, ARangeIsNotQuadratic) {
  constexpr int kRows = 32'000;
  const JoinSpec spec{.inequalities = {{{0, 0}, false}, {{0, 1}, true}}};
  TestTask task(make_verb<JoinVerb>(spec));
  std::array<std::string, 2> payloads;
  for (int i = 0; i < kRows; ++i) {
    put_join_row(spec, {"k", 0, absl::StrCat("i:", 10 * i + 1)}, &payloads[kLeftSide]);
    put_join_row(spec, {"k", 0, absl::StrCat("i:", 10 * i, "\ti:", 10 * i + 5)}, &payloads[kRightSide]);
  }
  task.run_epoch(payloads, {.left = kEndOfTime, .right = kEndOfTime});
  EXPECT_GE(task.lines.size(), size_t{kRows});
  EXPECT_LE(task.lines.size(), size_t{3} * kRows) << "only the first two rows meet all others";
}

TEST(Join, GivesTheAnswerOfNestedLoopsThroughRestarts) {
  for (uint32_t seed = 0; seed < 120; ++seed) {
    std::mt19937 dice(seed);
    JoinSpec spec{.type = seed % 2 == 1 ? JoinType::kLeft : JoinType::kInner};
    if (seed % 3 == 1) spec.within_micros = dice() % 12;
    if (seed % 3 == 2) spec.windows = rows::FixedWindows{.size = 10, .step = dice() % 2 == 0 ? 10 : 5};
    const std::array rows = {random_test_rows(dice, "l", spec.marks_matches()), random_test_rows(dice, "r", false)};
    TestScratch disk(seed % 4 < 2 ? 1 : 3000);  // The rows of a frequent key then take many pages.
    TestTask task(make_verb<JoinVerb>(spec), seed % 5 == 0 ? nullptr : &disk.scratch);
    join_in_epochs(spec, rows, dice, &task);
    ASSERT_EQ(TestLines(task.lines.begin(), task.lines.end()), joined_by_loops(spec, rows)) << "seed " << seed;
    ASSERT_EQ(task.keys(), 0u) << "seed " << seed;
  }
}

// The condition is `left < right` of the only values of the rows. It fails on a text.
rows::Program flagged_comparison() {
  const auto column = [](rows::Slot slot) { return rows::column_expression(slot, "x"); };
  const rows::Expression right =
      rows::call_expression("+", {column(2), rows::constant_expression(rows::Value::of_integer(0))});
  rows::Expression test = rows::call_expression(
      "", {rows::call_expression("is_null", {column(3)}), rows::call_expression("<", {column(1), right})});
  test.nodes.back().kind = rows::Node::Kind::kOr;
  rows::Parse line{.format = {.kind = rows::InputFormat::Kind::kTyped, .width = 3}};
  for (const uint32_t slot : {1, 2, 3}) line.columns.push_back({.position = slot - 1, .slot = slot});
  return {4, {line, rows::Filter{test}}};
}

TestLines decided_by_loops(const JoinSpec& spec, const std::array<std::vector<TestRow>, 2>& rows) {
  TestLines lines;
  for (const TestRow& left : rows[kLeftSide]) {
    bool has_match = false;
    for (const TestRow& right : rows[kRightSide]) {
      if (right.key != left.key || (spec.condition && left.time >= right.time)) continue;
      has_match = true;
      if (emits_pairs(spec.type)) lines.insert(left.name + "\t" + right.name + "\t");
    }
    if (has_match != emits_unmatched(spec.type)) lines.insert(left.name + (spec.condition ? "\t\t" : "\t"));
  }
  return lines;
}

TEST(Join, ThatWaitsForItsRightInputGivesTheAnswerOfNestedLoopsThroughRestarts) {
  for (uint32_t seed = 0; seed < 150; ++seed) {
    std::mt19937 dice(seed);
    JoinSpec spec{.type = static_cast<JoinType>(1 + seed % 3)};
    if (spec.type == JoinType::kLeft || dice() % 3 > 0) spec.condition = flagged_comparison();
    if (spec.condition && dice() % 2 == 0) spec.inequalities = {{{0, 0}, true}};
    std::array rows = {random_test_rows(dice, "l", emits_unmatched(spec.type)), random_test_rows(dice, "r", false)};
    for (std::vector<TestRow>& side : rows)
      for (TestRow& row : side) row.name = absl::StrCat("i:", row.time);
    TestScratch disk(std::array<uint64_t, 3>{1, 3000, 20'000}.at(dice() % 3));
    TestTask task(make_verb<JoinVerb>(spec), seed % 5 == 0 ? nullptr : &disk.scratch);
    join_in_epochs(spec, rows, dice, &task);
    ASSERT_EQ(TestLines(task.lines.begin(), task.lines.end()), decided_by_loops(spec, rows)) << "seed " << seed;
    ASSERT_EQ(task.keys(), 0u) << "seed " << seed;
  }
}

TEST(Join, PassesOnAPairThatItsConditionFailsOnUnlessAnEarlierOneMatches) {
  const JoinSpec spec{.type = JoinType::kSemi, .condition = flagged_comparison()};
  TestTask task(make_verb<JoinVerb>(spec));
  std::array<std::string, 2> payloads;
  for (const char* value : {"i:1", "i:5"}) put_join_row(spec, {"k", 0, value}, &payloads[kLeftSide]);
  for (const char* value : {"i:3", "s:word", "i:9"}) put_join_row(spec, {"k", 0, value}, &payloads[kRightSide]);
  task.run_epoch(payloads, {.left = kEndOfTime, .right = kEndOfTime});
  EXPECT_EQ(task.lines, (std::vector<std::string>{"i:5\ts:word\tb:1", "i:1\t\t", "i:5\t\t"}));
}

// Testing each pair would take 10^10 steps.
TEST(Join, ASemiJoinStopsAtTheFirstMatch) {
  const JoinSpec spec{.type = JoinType::kSemi, .condition = flagged_comparison()};
  TestTask task(make_verb<JoinVerb>(spec));
  std::array<std::string, 2> payloads;
  for (int i = 0; i < 100'000; ++i) {
    put_join_row(spec, {"k", 0, "i:5"}, &payloads[kLeftSide]);
    put_join_row(spec, {"k", 0, absl::StrCat("i:", i)}, &payloads[kRightSide]);
  }
  task.run_epoch(payloads, {.left = kEndOfTime, .right = kEndOfTime});
  EXPECT_EQ(task.lines.size(), 100'000u);
}

TEST(Join, EmitsAnUnmatchedRowAsSoonAsTheWatermarkHasPassedItsReach) {
  const JoinSpec spec{.type = JoinType::kLeft, .within_micros = 10};
  TestTask task(make_verb<JoinVerb>(spec));
  std::string left;
  put_join_row(spec, {"k", 100, "a"}, &left);
  put_join_row(spec, {"k", 101, "b"}, &left);
  task.run_epoch({left, ""}, {.left = 500, .right = 110});
  EXPECT_TRUE(task.lines.empty());
  task.run_epoch({}, {.left = 500, .right = 111});
  EXPECT_EQ(task.lines, std::vector<std::string>{"a\t"});
}

TEST(Join, NeitherStoresNorLogsRowsAfterTheOtherInputHasEnded) {
  const JoinSpec spec;
  TestTask task(make_verb<JoinVerb>(spec));
  std::string left, right;
  for (int i = 0; i < 800; ++i) put_join_row(spec, {"k", 0, std::string(10, 'r')}, &right);
  for (int i = 0; i < 300; ++i) put_join_row(spec, {i % 10 == 0 ? "other" : "k", 0, std::string(10, 'l')}, &left);
  task.run_epoch({"", right}, {});
  task.run_epoch({left, ""}, {});
  EXPECT_EQ(task.lines.size(), 800u * 270);
  EXPECT_EQ(task.keys(), 1u);
  EXPECT_EQ(task.logged_bytes(), 0u);
  EXPECT_GT(task.steps, 3u) << "a large result is emitted in steps";
}

// Comparing each pair would take 10^10 steps.
TEST(Join, AFrequentKeyWithoutMatchesIsNotQuadratic) {
  const JoinSpec spec{.within_micros = 1000};
  TestTask task(make_verb<JoinVerb>(spec));
  std::array<std::string, 2> payloads;
  for (int i = 0; i < 100'000; ++i) {
    put_join_row(spec, {"k", 0, "l"}, &payloads[kLeftSide]);
    put_join_row(spec, {"k", 1001, "r"}, &payloads[kRightSide]);
  }
  task.run_epoch(payloads, {.left = 0, .right = 0});
  EXPECT_TRUE(task.lines.empty());
}

TEST(DedupWithin, DecidesInTheOrderOfTimeThroughRestarts) {
  for (uint32_t seed = 0; seed < 100; ++seed) {
    std::mt19937 dice(seed);
    constexpr int64_t kScale = 20'000;  // The rows fill many buckets of the queue.
    const int64_t within = dice() % 12 * kScale;
    std::vector<TestRow> rows = random_test_rows(dice, "r", false);
    for (TestRow& row : rows) row.time *= kScale;
    TestTask task(dedup_within_verb({.keys = {0}, .within_micros = within, .place = TimeOrderSlots()}));
    std::span<const TestRow> rest = rows;
    for (TimeProgress progress; progress.lowest() != kEndOfTime; disturb(dice, &task)) {
      std::string payload;
      progress.left = send_some(dice, &rest, [&](const TestRow& row) {
        put_timed_row({row.time, 0, static_cast<uint64_t>(&row - rows.data()), row.name, row.key}, &payload);
      });
      task.run_epoch({payload, ""}, progress);
    }
    std::ranges::stable_sort(rows, {}, &TestRow::time);
    std::map<std::string, int64_t> last_kept;
    std::vector<std::string> wanted;
    for (const TestRow& row : rows) {
      if (last_kept.contains(row.key) && row.time - last_kept[row.key] <= within) continue;
      last_kept[row.key] = row.time;
      wanted.push_back(row.name);
    }
    ASSERT_EQ(task.lines, wanted) << "seed " << seed;
    ASSERT_EQ(task.keys(), 0u) << "seed " << seed;
  }
}

// The rows of both sides are one integer, and the left one must be the greater.
JoinSpec join_with_limit() {
  const rows::Program first_value = {2, {rows::Parse{{.kind = rows::InputFormat::Kind::kTyped}, 0, {{.slot = 1}}}}};
  JoinSpec spec{.has_weights = true, .range = JoinRange{.unused_side = kRightSide}, .has_flag = true};
  spec.range->sides = {{{.program = first_value, .upper = 1}, {.program = first_value, .lower = 1}}};
  return spec;
}

std::string weighted_entry(char side, int value, bool is_deletion = false) {
  std::string entry;
  put_string(&entry, "key");
  put_string(&entry, absl::StrCat(is_deletion ? "\1" : "\2", std::string(1, side), "i:", value));
  return entry;
}

TEST(WeightedRange, AMovingLimitEmitsOnlyTheRowsThatItPasses) {
  TestScratch disk(3000);
  TestTask task(make_verb<JoinVerb>(join_with_limit()), &disk.scratch);
  std::string rows;
  for (int value = 0; value < 4000; value += 2) rows += weighted_entry('L', value);
  task.run_epoch({rows, weighted_entry('R', 1001)}, {});
  EXPECT_EQ(task.lines.size(), 1499U);
  for (int limit = 1001; limit < 1017; limit += 4) {
    if (limit % 8 == 1) task.snapshot();
    task.restart();
    task.lines.clear();
    task.run_epoch({"", weighted_entry('R', limit + 4) + weighted_entry('R', limit, true)}, {});
    EXPECT_EQ(task.lines,
              (std::vector{absl::StrCat("i:", limit + 1, "\t\t\ti:-1"), absl::StrCat("i:", limit + 3, "\t\t\ti:-1")}));
  }
  task.lines.clear();
  task.run_epoch({"", weighted_entry('R', 1018) + weighted_entry('R', 1017, true)}, {});
  EXPECT_EQ(task.lines, (std::vector<std::string>{"i:1018\t\t\ti:-1", "i:1018\ti:1018\tb:1\ti:1"}));
}

TEST(JoinWords, AnySequenceOfWordsIsParsedOrGetsACaretInsideTheStage) {
  const std::vector<std::string> words = {"on", "as",    "v", "a=b", "a", ",",        "=",    "within", "5m",
                                          "of", "(x,y)", "`", "(",   ")", "delay=1s", "left", "where",  "(a<b)"};
  std::mt19937 dice(1);
  RowBuilder rows;
  int parsed = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string text = round % 2 == 0 ? "json:b on" : "json:b";
    for (size_t count = dice() % 7; count > 0; --count) absl::StrAppend(&text, " ", words[dice() % words.size()]);
    const StatusOr<JoinArguments> result =
        parse_join({.argv = {}, .arguments = text, .second = {0, 6}, .context = {.second_rows = &rows}}, rows);
    parsed += result.ok();
    ASSERT_TRUE(result.ok() ? !result->keys.empty() : rows::placed_error(result.status()).value().offset <= text.size())
        << text;
  }
  EXPECT_GT(parsed, 100);
}
}  // namespace
}  // namespace rs::joins
