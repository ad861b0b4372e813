// Compares window functions on changing rows with an evaluation of the current rows, and limits the work of a change.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "engine/spill/test_scratch.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "operators/over/over.h"
#include "operators/planning/row_builder.h"
#include "operators/registry.h"

namespace rs::over_operator_test {
namespace {
using Weights = std::map<std::string, int64_t>;  // Of the members of JSON records, or of typed lines.
using Texts = std::vector<std::string>;

void add_weight(const std::string& row, int64_t weight, Weights* rows) {
  if (((*rows)[row] += weight) == 0) rows->erase(row);
}

// Runs `set` with these items on records with the weight w.
class WindowTask final : private Emitter {
 public:
  explicit WindowTask(const std::string& items, Scratch* scratch = nullptr)
      : scratch_(scratch), chain_(TaskSpec(), this) {
    RowBuilder rows;
    rows.read_source({}, {}, {.types = declared_row("id:bigint")});
    rows.set_weight(rows.find("w").value().slot);
    for (const Texts& argv : {Texts{"select", "id, k, n, t, x"}, Texts{"set", items}}) {
      const VerbDescriptor* const verb = argv[0] == "set" ? over_verb_of(argv) : find_verb(argv[0]);
      const VerbCall call{.argv = argv, .arguments = argv[1], .as_typed = true, .context = {.emits_changes = true}};
      verb_ = verb->plan_rows(call, &rows).value().verb;
    }
    restart();
  }

  void restart() {
    work_ = verb_->make_stateful({.emit_changes = true, .chain = &chain_, .scratch = scratch_});
    ASSERT_EQ(work_->state()->fold(log_), Ok());
  }

  // Returns the number of steps that the epoch has taken.
  int apply(const Weights& changes) {
    std::string text;
    for (const auto& [row, weight] : changes) absl::StrAppend(&text, "{", row, R"(,"w":)", weight, "}\n");
    const std::unique_ptr<Combiner> sender = verb_->make_combiner();
    const Run all{0, static_cast<uint32_t>(text.size())};
    EXPECT_EQ(sender->add({text, {&all, text.empty() ? 0U : 1U}}, *this), Ok());
    Texts payloads(1);
    sender->flush(std::vector<uint32_t>(kKeyGroups, 0), &payloads);
    if (!payloads[0].empty()) work_->chunk(0, make_chunk({}, {}, PayloadKind::kEntries, payloads[0], 0));
    int steps = 0;
    do {
      work_->seal();
      io::Wake wake;
      for (++steps; !work_->run({}, &wake).value();) ++steps;
      for (const Chunk& change : work_->changes()) log_ += *change.payload;
    } while (work_->wants_another_part());
    return steps;
  }

  Weights results;

 private:
  Status emit(const Batch& batch) override {
    for (const absl::string_view line : absl::StrSplit(std::string(batch.text), '\n', absl::SkipEmpty())) {
      const size_t weight_at = line.rfind("i:");
      add_weight(std::string(line.substr(0, weight_at)), std::stoll(std::string(line.substr(weight_at + 2))), &results);
    }
    return Ok();
  }

  Scratch* const scratch_;
  Chain chain_;
  VerbPtr verb_;
  std::unique_ptr<StatefulOperator> work_;
  std::string log_;
};

class RandomCase {
 public:
  explicit RandomCase(uint32_t seed) : dice_(seed), spread_(5 + below(3) * below(300)), kinds_(1 + below(4)) {}

  uint32_t below(size_t limit) { return static_cast<uint32_t>(dice_() % limit); }

  std::string items() {
    const std::string order = one_of({"n", "n", "n desc", "n nulls first", "t", "t desc", "n, id"});
    std::string items;
    for (uint32_t i = 0, count = 1 + below(2) * below(4); i < count; ++i) {
      const bool has_frame = below(4) != 0;
      absl::StrAppend(&items, i > 0 ? ", r" : "r", i, " = ", has_frame ? aggregate() : without_frame(),
                      " over (partition by k order by ", order, " ", has_frame ? frame(order) : "", ")");
    }
    return items;
  }

  // Inserts, deletes and updates rows, and sometimes deletes all.
  Weights changes(const Weights& rows, uint32_t count) {
    Weights changes;
    const bool clears = below(40) == 0;
    for (const auto& [row, copies] : rows) {
      if (!clears && below(2 * rows.size()) >= count) continue;
      const int64_t removed = clears ? copies : 1;
      add_weight(row, -removed, &changes);
      if (!clears && below(2) == 0) add_weight(row.substr(0, row.rfind(':') + 1) + value(), removed, &changes);
    }
    for (uint32_t left = below(count + 1); left > 0; --left) add_weight(new_row(), below(9) == 0 ? 3 : 1, &changes);
    return changes;
  }

  std::string new_row() {
    const uint32_t hours = below(spread_) * 7;
    return absl::StrFormat(R"("id":%d,"k":%d,"n":%s,"t":"2025-%02d-%02dT%02d:00:00Z","x":%s)", below(1000),
                           below(8) / 7, below(20) == 0 ? "null" : absl::StrCat(below(spread_)), 1 + hours / 24 / 28,
                           1 + hours / 24 % 28, hours % 24, value());
  }

 private:
  std::string one_of(const Texts& choices) { return choices[below(choices.size())]; }

  std::string value() {
    const uint32_t kind = below(kinds_);
    if (below(5) == 0) return one_of({"null", "0"});
    if (kind < 2) return absl::StrCat(static_cast<int>(below(kind == 0 ? 4 : 1000)) - 1);
    return kind == 2 ? one_of({"1.5", "1.50", "2.0", "0.00"}) : one_of({"1e-1", "3e30", "-3e30", "-0e0"});
  }

  std::string without_frame() {
    return one_of({"row_number()", "rank()", "rank()", "dense_rank()", "dense_rank()", "lag(x)", "lag(x, 20, id)",
                   "lead(x)", "lead(x, 3, id)", "lag(x ignore nulls)", "lead(x, 2 ignore nulls)",
                   one_of({"percent_rank()", "cume_dist()", "ntile(5)"})});
  }

  std::string aggregate() {
    return one_of({"sum(x)", "sum(x)", "count(*)", "count(x)", "avg(x)", "min(x)", "max(x)", "max(x)", "arg_max(id, x)",
                   "stddev(x)", "median(x)", "count(distinct x)", "sum(distinct x)", "first_value(x)", "last_value(x)",
                   "first_value(x ignore nulls)", "last_value(x ignore nulls)", "nth_value(x, 30)", "list(x, 5)"}) +
           (below(6) == 0 ? " filter (where id % 9 = 0)" : "");
  }

  std::string frame(const std::string& order) {
    if (below(2) == 0)
      return one_of({"", "rows unbounded preceding", "rows between unbounded preceding and unbounded following"});
    const std::string unit = one_of({"rows", "groups", order == "n, id" ? "rows" : "range"});
    const Texts offsets = unit == "range" && order[0] == 't' ? Texts{"7h", "7d", "calendar(1, 0, 0, '')"}
                                                             : Texts{"0", "1", "2", "7", "40", "150"};
    const auto bound = [&](uint32_t place) {
      if (place == 2) return std::string("current row");
      return (place % 4 == 0 ? "unbounded" : one_of(offsets)) + (place < 2 ? " preceding" : " following");
    };
    const uint32_t start = below(4), first_end = std::max(start, 1U), end = first_end + below(5 - first_end);
    const std::string start_text = bound(start);
    return absl::StrCat(unit, " between ", start_text, " and ", bound(end));
  }

  std::mt19937 dice_;
  const uint32_t spread_, kinds_;  // The numbers of different places in the order, and of kinds of values.
};

TEST(WeightedOver, ChangesGiveTheResultsOfTheCurrentRows) {
  static uint32_t seed = 0;  // --gtest_repeat runs further seeds.
  int spills = 0;
  for (int count = 0; count < 150; ++count, ++seed) {
    RandomCase random(seed);
    const std::string items = random.items();
    TestScratch disk(seed % 4 == 0 ? 32U << 10U : UINT64_MAX);
    WindowTask task(items, &disk.scratch);
    Weights rows;
    for (int epoch = 1; epoch <= 40; ++epoch) {
      const Weights changes = random.changes(rows, rows.size() < 100 ? 300 : random.below(8) == 0 ? 12 : 1);
      for (const auto& [row, weight] : changes) add_weight(row, weight, &rows);
      task.apply(changes);
      if (random.below(20) == 0) task.restart();
      if (epoch % 10 != 0) continue;
      WindowTask whole(items);
      whole.apply(rows);
      ASSERT_TRUE(task.results == whole.results) << "seed " << seed << ", epoch " << epoch << ": " << items;
    }
    spills += disk.scratch.has_spilled_state() ? 1 : 0;
  }
  EXPECT_GT(spills, 0);
}

// The first row's spelling stands for all others, long after that row has left the frame.
TEST(WeightedOver, ADeletionRepeatsTheSpellingOfADistinctValue) {
  const auto row = [](int n) { return absl::StrCat(R"("id":1,"k":0,"n":)", n, R"(,"x":)", n == 0 ? "1.5" : "1.50"); };
  for (const std::string unit : {"rows", "range"}) {
    const std::string items = "r = sum(distinct x) over (order by n " + unit + " 3 preceding)";
    Weights rows;
    for (int n = 0; n < 100; ++n) rows[row(n)] = 1;
    WindowTask task(items), whole(items);
    task.apply(rows);
    task.apply({{row(99), -1}});
    rows.erase(row(99));
    whole.apply(rows);
    EXPECT_TRUE(task.results == whole.results) << items;
  }
}

std::string plain_row(int n, int x) { return absl::StrCat(R"("id":)", x, R"(,"k":0,"n":)", n, R"(,"x":)", x); }

// Two rows have so many copies that an epoch which evaluates either of them takes a second step.
Weights rows_with_barriers() {
  constexpr int64_t kCopies = 140'000;
  Weights rows = {{plain_row(-100, 50), kCopies}, {plain_row(1100, 50), kCopies}};
  for (int n = 0; n < 2000; n += 4)
    if (n < 1000 || n > 1200) rows[plain_row(n, n % 7)] = 1;
  return rows;
}

TEST(WeightedOver, AChangeReadsOnlyTheRowsNearIt) {
  const Weights last_row = {{plain_row(3000, 1), 1}}, middle_row = {{plain_row(501, 1), 1}},
                zero = {{plain_row(502, 0), 1}}, peer = {{plain_row(500, 9), 1}},
                moved_row = {{plain_row(400, 1), -1}, {plain_row(601, 1), 1}};
  const std::vector<std::pair<Texts, std::vector<Weights>>> cases = {
      {{"sum(x) over (order by n)", "max(x) over (order by n)", "first_value(x) over (order by n)",
        "last_value(x) over (order by n)", "dense_rank() over (order by n)"},
       {{{plain_row(500, 0), 1}}, last_row}},
      {{"sum(x) over (order by n rows unbounded preceding)", "min(x) over ()", "lead(x) over (order by n)"},
       {zero, last_row, moved_row}},
      {{"row_number() over (order by n)", "rank() over (order by n)", "avg(x) over (order by n)"},
       {last_row, moved_row}},
      {{"sum(x) over (order by n range between 7 preceding and 7 following)", "lag(x, 2) over (order by n)"},
       {middle_row, peer, last_row, moved_row}},
      {{"lag(x) over (order by n)", "max(x) over (order by n rows 3 preceding)"}, {middle_row, last_row, moved_row}}};
  for (const auto& [calls, epochs] : cases) {
    std::string items;
    for (size_t i = 0; i < calls.size(); ++i) absl::StrAppend(&items, i > 0 ? ", r" : "r", i, " = ", calls[i]);
    WindowTask task(items);
    EXPECT_GT(task.apply(rows_with_barriers()), 2) << items;
    Weights all;
    for (const Weights& changes : epochs) {
      EXPECT_EQ(task.apply(changes), 1) << items << ": " << changes.begin()->first;
      for (const auto& [row, weight] : changes) all[row] = -weight;
    }
    EXPECT_EQ(task.apply(all), 1) << items;
  }
}

// One row in the middle of the frames has so many copies that an epoch which evaluates it takes a second step.
TEST(WeightedOver, ANewLastRowDoesNotEvaluateItsFrame) {
  const std::string frame = " over (order by n range between 2000 preceding and 100 preceding)";
  const std::string items = "a = sum(x)" + frame + ", b = max(x)" + frame + ", c = first_value(x)" + frame;
  WindowTask task(items);
  Weights rows = {{plain_row(1000, 5), 140'000}};
  for (int n = 0; n < 2200; n += 4) rows[plain_row(n, n % 7)] += 1;
  EXPECT_GT(task.apply(rows), 1);
  for (int n = 2200; n < 2400; n += 4) {
    rows[plain_row(n, n % 9)] = 1;
    EXPECT_EQ(task.apply({{plain_row(n, n % 9), 1}}), 1) << n;
  }
  WindowTask whole(items);
  whole.apply(rows);
  EXPECT_TRUE(task.results == whole.results);
}
}  // namespace
}  // namespace rs::over_operator_test
