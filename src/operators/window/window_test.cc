// Windows and expiry, from their words to the lines that a sink would get.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "engine/spill/test_scratch.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "operators/over/over.h"
#include "operators/planning/row_builder.h"
#include "operators/planning/run_rows.h"
#include "operators/registry.h"
#include "operators/window/timed_spec.h"
#include "rows/expr/caret.h"
#include "rows/value/times.h"

namespace rs::window {
namespace {
using Texts = std::vector<std::string>;
constexpr int64_t kSecond = rows::kSecondMicros;

StatusOr<PlannedVerb> plan_stage(const std::string& stage, RowBuilder* rows) {
  const size_t space = std::min(stage.find(' '), stage.size());
  const std::string arguments = stage.substr(std::min(space + 1, stage.size()));
  Texts argv = {stage.substr(0, space)};
  if (!arguments.empty()) argv.push_back(arguments);
  const VerbDescriptor* const verb = stage.find(" over (") != stage.npos ? over_verb_of(argv) : find_verb(argv[0]);
  return verb->plan_rows({.argv = argv, .arguments = arguments, .as_typed = true, .context = {.lacks_end = true}},
                         rows);
}

// The stages get JSON records, and exactly one of them is stateful.
TaskSpec timed_task(const Texts& stages) {
  RowBuilder rows;
  rows.read_source({}, {}, {});
  TaskSpec task;
  for (const std::string& stage : stages) {
    if (stage == "--emit changes") {
      TimedSpec early = *options_of<TimedSpec>(*task.fold);
      early.emits_early = true;
      task.fold = timed_verb(std::move(early));
    } else if (const VerbPtr verb = plan_stage(stage, &rows).value().verb) {
      task.fold = verb;
    }
  }
  const rows::Slot line = rows.line();
  task.chain = {run_rows_verb({.program = rows.take_program({&line, 1}), .line = line})};
  return task;
}

// A stateful task with its log, and the combiners before it.
class TimedTask final : private Emitter {
 public:
  explicit TimedTask(const Texts& stages, Scratch* scratch = nullptr, bool live = true)
      : task_(timed_task(stages)), chain_(task_, this), context_{live, &chain_, SIZE_MAX, scratch} {
    restart();
  }

  Texts epoch(const std::vector<Texts>& splits, const TimeProgress& progress) {
    ClosedEpoch closed;
    closed.epoch = epoch_ = epoch_.next();
    closed.final = progress.left == kEndOfTime;
    closed.progress = progress;
    for (size_t split = splits.size(); split-- > 0;)
      if (!splits[split].empty()) work_->chunk(0, combined(splits[split], split));
    work_->seal();
    io::Wake wake;
    for (steps = 1; !work_->run(closed, &wake).value();) ++steps;
    log_.push_back({{}, progress});
    for (const Chunk& chunk : work_->changes()) log_.back().payloads.push_back(*chunk.payload);
    return std::exchange(lines_, {});
  }

  void snapshot() {
    if (log_.empty()) return;
    Commit commit{{}, log_.back().progress};
    const auto keep = [&](KeyGroup, std::string_view payload) { commit.payloads.emplace_back(payload); };
    for (bool done = false; !done;) done = state().snapshot_step(keep).value();
    log_ = {commit};
  }

  void restart() {
    work_ = task_.fold->make_stateful(context_);
    for (const auto& [payloads, progress] : log_) {
      for (const std::string& payload : payloads) RS_CHECK(state().fold(payload).ok(), "the log can be read");
      RS_CHECK(state().restore_progress(progress).ok(), "the disk works");
    }
  }
  AggregateState& state() { return *work_->state(); }
  size_t steps = 0;  // Of the last epoch.

 private:
  struct Commit {
    Texts payloads;
    TimeProgress progress;
  };

  Chunk combined(const Texts& records, uint64_t split) {
    const std::unique_ptr<Combiner> combiner = task_.fold->make_combiner();
    combiner->begin(epoch_, {.split = split});
    const std::string text = absl::StrJoin(records, "\n") + "\n";
    const Run all{0, static_cast<uint32_t>(text.size())};
    RS_CHECK(combiner->add({text, {&all, 1}}, *this).ok(), "the test's records are well formed");
    Texts payloads(1);
    combiner->flush(std::vector<uint32_t>(kKeyGroups, 0), &payloads);
    return make_chunk(epoch_, {}, PayloadKind::kEntries, payloads[0], 0);
  }

  Status emit(const Batch& batch) override {
    for (const Run& run : batch.runs) {
      const std::string text(batch.text.substr(run.begin, run.end - run.begin - 1));
      for (const absl::string_view line : absl::StrSplit(text, '\n')) lines_.emplace_back(line);
    }
    return Ok();
  }

  const TaskSpec task_;
  Chain chain_;
  const StatefulContext context_;
  std::unique_ptr<StatefulOperator> work_;
  std::vector<Commit> log_;
  Epoch epoch_;
  Texts lines_;
};

struct Event {
  int64_t key = 0, second = 0, value = 0;
  std::string record() const { return absl::StrCat("{\"k\":", key, ",\"t\":", second, ",\"v\":", value, "}"); }
};

// A step of zero stands for sessions, whose gap is the size.
struct WindowRule {
  int64_t size = 0, step = 0;
  Texts stages() const {
    return {step == 0 ? absl::StrCat("window session ", size, "s on t")
                      : absl::StrCat("window ", size, "s every ", step, "s on t"),
            "by k", "stats n=count(), s=sum(v), d=count_distinct(v)",
            "select a = epoch_ms(window_start) // 1000, b = epoch_ms(window_end) // 1000, k, n, s, d"};
  }
};

// The rows of the windows that end in (after, until], computed directly.
Texts expected_windows(WindowRule rule, std::vector<Event> events, int64_t after, int64_t until) {
  std::map<std::tuple<int64_t, int64_t, int64_t>, std::vector<int64_t>> windows;  // By end, key and start.
  std::ranges::sort(events, {}, [](const Event& event) { return std::pair(event.key, event.second); });
  for (size_t begin = 0, end = 0; begin < events.size(); begin = end) {
    const auto [key, second, value] = events[begin];
    end = begin + 1;
    if (rule.step > 0) {
      for (int64_t start = rows::floor_to(second, rule.step); start + rule.size > second; start -= rule.step)
        windows[{start + rule.size, key, start}].push_back(value);
      continue;
    }
    while (end < events.size() && events[end].key == key && events[end].second < events[end - 1].second + rule.size)
      ++end;
    for (size_t i = begin; i < end; ++i)
      windows[{events[end - 1].second + rule.size, key, second}].push_back(events[i].value);
  }
  Texts lines;
  for (const auto& [window, values] : windows) {
    const auto [end, key, start] = window;
    int64_t sum = 0;
    for (const int64_t value : values) sum += value;
    if (end > after && end <= until)
      lines.push_back(absl::StrJoin(
          {start, end, key, std::ssize(values), sum, std::ssize(std::set<int64_t>(values.begin(), values.end()))},
          "\t"));
  }
  return lines;
}

TEST(Windows, AreEmittedOnceAndInOrderThroughSpillsSnapshotsAndRestarts) {
  uint64_t spilled = 0;
  for (uint64_t seed = 0; seed < 120; ++seed) {
    std::mt19937_64 random(seed);
    const auto below = [&](uint64_t limit) { return static_cast<int64_t>(random() % limit); };
    const int64_t step = below(5);
    const WindowRule rule{std::max<int64_t>(step, 1) + below(3) * below(seed % 3 == 0 ? 30 : 4), step};
    TestScratch disk(seed % 2 == 0 ? 2000 : UINT64_MAX);
    TimedTask task(rule.stages(), &disk.scratch);
    std::vector<Event> events;
    int64_t watermark = -60;
    for (int epoch = 0; epoch <= 20; ++epoch) {
      std::vector<Texts> splits(3);
      for (int64_t rows = below(30); rows > 0; --rows) {
        events.push_back({below(4), watermark + below(40), below(9)});
        splits[random() % 3].push_back(events.back().record());
      }
      if (epoch < static_cast<int>(seed % 5) * 5) {  // There is no watermark yet.
        ASSERT_EQ(task.epoch(splits, {}), Texts());
        if (epoch % 3 == 0) task.snapshot();
        if (epoch % 4 == 0) task.restart();
        continue;
      }
      const int64_t before =
          std::exchange(watermark, watermark + below(3) * below(12) + (below(20) == 0 ? 1'000'000'000 : 0));
      ASSERT_EQ(task.epoch(splits, {epoch == 20 ? kEndOfTime : watermark * kSecond}),
                expected_windows(rule, events, before, epoch == 20 ? INT64_MAX : watermark))
          << "seed " << seed << ", epoch " << epoch;
      if (below(5) == 0) task.snapshot();
      if (below(4) == 0) task.restart();
    }
    EXPECT_EQ(task.state().keys(), 0u);
    spilled += disk.scratch.written_bytes();
  }
  EXPECT_GT(spilled, 0u);
}

// Runs 12 epochs of rows that are out of order but not late, with spills, snapshots and restarts. After each one it
// calls check(lines, events so far in input order, index of the first new one, watermark before, watermark after).
// Returns the bytes that have spilled.
template <class Check>
uint64_t run_random_epochs(const Texts& stages, uint64_t seed, Check check) {
  std::mt19937_64 random(seed);
  const auto below = [&](uint64_t limit) { return static_cast<int64_t>(random() % limit); };
  TestScratch disk(seed % 2 == 0 ? 2000 : UINT64_MAX);
  TimedTask task(stages, &disk.scratch);
  std::vector<Event> events;
  int64_t watermark = -30;
  for (int epoch = 1; epoch <= 12 && !testing::Test::HasFailure(); ++epoch) {
    SCOPED_TRACE(absl::StrCat("seed ", seed, ", epoch ", epoch));
    const size_t known = events.size();
    std::vector<Texts> splits(3);
    for (Texts& split : splits) {
      for (int64_t rows = below(2) * below(8); rows > 0; --rows) {
        events.push_back({below(4), watermark + below(15), below(99)});
        split.push_back(events.back().record());
      }
    }
    const int64_t before = std::exchange(watermark, epoch == 12 ? INT64_MAX : watermark + below(3) * below(12));
    check(task.epoch(splits, {epoch == 12 ? kEndOfTime : watermark * kSecond}), events, known, before, watermark);
    if (below(3) == 0 && epoch < 12) task.snapshot();
    if (below(3) == 0) task.restart();
  }
  return disk.scratch.written_bytes();
}

template <class Check>
void run_random_jobs(const Texts& stages, Check check) {
  uint64_t spilled = 0;
  for (uint64_t seed = 0; seed < 40; ++seed) spilled += run_random_epochs(stages, seed, check);
  EXPECT_GT(spilled, 0u);
}

// The values in windows of 10 s every 5 s, by their end and key, in the order of time and then of the input.
using HoppingValues = std::map<std::pair<int64_t, int64_t>, std::vector<int64_t>>;
HoppingValues hopping_values(std::vector<Event> events) {
  std::ranges::stable_sort(events, {}, &Event::second);
  HoppingValues windows;
  for (const auto [key, second, value] : events)
    for (const int64_t ahead : {5, 10}) windows[{rows::floor_to(second, 5) + ahead, key}].push_back(value);
  return windows;
}

TEST(Windows, FirstLastAndListsFollowTimeAndThenTheInput) {
  const Texts stages = {"window 10s every 5s on t", "by k", "stats a=first(v), z=last(v), s=string_agg(v, '-', 3)",
                        "select e = epoch_ms(window_end) // 1000, k, a, z, s"};
  const auto check = [](const Texts& lines, const std::vector<Event>& events, size_t, int64_t before, int64_t after) {
    Texts expected;
    for (const auto& [window, all] : hopping_values(events))
      if (window.first > before && window.first <= after)
        expected.push_back(
            absl::StrCat(window.first, "\t", window.second, "\t", all.front(), "\t", all.back(), "\t",
                         absl::StrJoin(all.begin(), all.begin() + std::min<ptrdiff_t>(3, std::ssize(all)), "-")));
    EXPECT_EQ(lines, expected);
  };
  run_random_jobs(stages, check);
}

TEST(Windows, EarlyResultsAreThoseOfTheOpenWindowsThatAnEpochHasChanged) {
  const Texts stages = {"window 10s every 5s on t", "by k", "stats s=string_agg(v, '-')", "--emit changes",
                        "select e = epoch_ms(window_end) // 1000, k, s"};
  run_random_jobs(
      stages, [](const Texts& lines, const std::vector<Event>& events, size_t known, int64_t before, int64_t after) {
        const HoppingValues changed = hopping_values({events.begin() + static_cast<ptrdiff_t>(known), events.end()});
        Texts expected;
        for (const auto& [window, all] : hopping_values(events))
          if (window.first > before && (window.first <= after || changed.contains(window)))
            expected.push_back(absl::StrCat(window.first, "\t", window.second, "\t", absl::StrJoin(all, "-")));
        EXPECT_EQ(lines, expected);
      });
}

TEST(Windows, AKeyIsFilledForALimitedTimeAndUntilTheLastWindowWithRows) {
  const Texts stages = {"window 10s every 5s on t fill=previous for=15s", "by k", "stats s=string_agg(v, '-')",
                        "select e = epoch_ms(window_end) // 1000, k, s"};
  run_random_jobs(
      stages, [](const Texts& lines, const std::vector<Event>& events, size_t, int64_t before, int64_t after) {
        const HoppingValues with_rows = hopping_values(events);
        HoppingValues filled;
        for (const auto& [window, all] : with_rows)
          for (const int64_t ahead : {0, 5, 10, 15}) filled[{window.first + ahead, window.second}] = all;
        if (after == INT64_MAX && !with_rows.empty()) after = with_rows.rbegin()->first.first;
        Texts expected;
        for (const auto& [window, all] : filled)
          if (window.first > before && window.first <= after)
            expected.push_back(absl::StrCat(window.first, "\t", window.second, "\t", absl::StrJoin(all, "-")));
        EXPECT_EQ(lines, expected);
      });
}

TEST(Windows, OfRowsAreCountedInTheOrderOfTimeOnceTheWatermarkHasPassed) {
  const Texts stages = {"window 3 rows on t", "by k", "stats s=string_agg(v, '-')"};
  run_random_jobs(stages, [](const Texts& lines, std::vector<Event> events, size_t, int64_t before, int64_t after) {
    std::ranges::stable_sort(events, {}, &Event::second);
    std::map<int64_t, std::vector<int64_t>> values;
    Texts expected;
    const auto expect = [&](int64_t key) {
      const std::vector<int64_t>& all = values[key];
      const int64_t start = (std::ssize(all) - 1) / 3 * 3;
      expected.push_back(
          absl::StrCat(start, "\t", all.size(), "\t", key, "\t", absl::StrJoin(all.begin() + start, all.end(), "-")));
    };
    for (const auto [key, second, value] : events) {
      values[key].push_back(value);
      if (values[key].size() % 3 == 0 && second >= before && second < after) expect(key);
    }
    for (const auto& [key, all] : values)
      if (after == INT64_MAX && all.size() % 3 != 0) expect(key);
    EXPECT_EQ(lines, expected);
  });
}

TEST(Windows, ManyTinyOnesStayWithinTheBudgetAndLeaveInSteps) {
  constexpr int64_t kWindows = 60'000, kBudget = 256 << 10;
  for (const char* window : {"window 1s on t", "window session 1s on t"}) {
    TestScratch disk(kBudget);
    TimedTask task({window, "count"}, &disk.scratch);
    for (int64_t epoch = 0; epoch < 20; ++epoch) {
      Texts records;
      for (int64_t i = epoch; i < kWindows; i += 20) records.push_back(Event{0, 1'700'000'000 + i}.record());
      ASSERT_EQ(task.epoch({records}, {}), Texts());
      ASSERT_LE(task.state().bytes(), size_t{kBudget});
    }
    const Texts lines = task.epoch({}, {kEndOfTime});
    EXPECT_EQ(std::ssize(lines), kWindows);
    EXPECT_TRUE(std::ranges::is_sorted(lines));
    EXPECT_GT(task.steps, 1u);
  }
}

TEST(Windows, TheDistinctValuesOfOneMayExceedTheBudget) {
  constexpr int64_t kValues = 30'000, kBudget = 64 << 10;
  TestScratch disk(kBudget);
  TimedTask task({"window 10s every 5s on t", "stats n=count(), d=count_distinct(v)", "select n, d"}, &disk.scratch);
  for (int64_t epoch = 0; epoch < 20; ++epoch) {
    Texts records;
    for (int64_t i = epoch; i < 2 * kValues; i += 20)
      records.push_back(Event{0, 1'700'000'000 + i / kValues * 5, i / 3}.record());
    ASSERT_EQ(task.epoch({records}, {}), Texts());
  }
  EXPECT_EQ(task.epoch({}, {kEndOfTime}), (Texts{"30000\t10000", "60000\t20000", "30000\t10000"}));
}

// A task with little memory, which takes snapshots and restarts, must emit what one without a limit does.
void expect_same_with_little_memory(const Texts& stages, bool has_event_time, int64_t epoch_rows = 4000) {
  constexpr int64_t kBudget = 256 << 10, kEpochs = 12;
  SCOPED_TRACE(absl::StrJoin(stages, " | "));
  TestScratch disk(kBudget);
  TimedTask limited(stages, &disk.scratch);
  TimedTask unlimited(stages);
  std::mt19937_64 random(1);
  size_t lines = 0;
  for (int64_t epoch = 1; epoch <= kEpochs; ++epoch) {
    const int64_t second = 1'700'000'000 + epoch + (epoch > 9 ? 100 : 0);
    Texts records;
    for (int64_t i = 0; i < epoch_rows; ++i) {
      const auto value = static_cast<int64_t>(i % 3 == 0 ? random() % 9000 : epoch * epoch_rows + i);
      records.push_back(Event{i % 50 == 0 ? 2 + i % 7 : i % 2, second, value}.record());
    }
    const TimeProgress progress{.left = epoch == kEpochs ? kEndOfTime
                                        : has_event_time ? second * kSecond
                                                         : kNoWatermark,
                                .epoch_micros = second * kSecond};
    Texts got = limited.epoch({records}, progress), wanted = unlimited.epoch({records}, progress);
    std::ranges::sort(got);
    std::ranges::sort(wanted);
    ASSERT_EQ(got, wanted) << "epoch " << epoch;
    lines += got.size();
    if (epoch % 3 == 1) limited.snapshot();
    if (epoch % 3 == 2 && epoch > 2) limited.restart();
    EXPECT_LT(limited.state().bytes(), 4 * kBudget);
  }
  EXPECT_GT(lines, 0U);
}

TEST(Windows, TheValuesOfOneStoredGroupMayExceedTheBudget) {
  const std::string stats = "stats n=count(), d=count_distinct(v)";
  expect_same_with_little_memory({"window session 10s on t", "by k", stats}, true);
  expect_same_with_little_memory({"window 15000 rows", "by k", stats}, false);
  expect_same_with_little_memory({"window 1m on t", "by k", stats, "--emit changes"}, true);
  expect_same_with_little_memory({"expire 10s", "by k", stats}, false);
}

TEST(WindowFunctions, TheFramesOfOneKeyMayExceedTheBudget) {
  const auto expect_same = [](const std::string& call, int64_t epoch_rows) {
    expect_same_with_little_memory({"by k", "set w = " + call, "select k, v, w"}, false, epoch_rows);
  };
  for (const std::string frame : {" over (rows 1500 preceding)", " over (rows unbounded preceding)"})
    for (const char* const call : {"count(distinct v)", "sum(distinct v)", "median(v)"}) expect_same(call + frame, 400);
  expect_same("min(if(v < 9000 and v % 999 != 0, null, v)) over (rows 9000 preceding)", 3000);
  expect_same("lag(v, 12000) over ()", 3000);
}

TimeProgress at_second(int64_t second) { return {.epoch_micros = second * kSecond}; }
Texts with_keys(std::initializer_list<int64_t> keys) {
  Texts records;
  for (const int64_t key : keys) records.push_back(Event{key, 0, std::ssize(records)}.record());
  return records;
}

TEST(Windows, WithoutATimeFollowTheEpochs) {
  TimedTask fixed({"window 10s", "count", "select second(window_end), count"});
  TimedTask sessions({"window session 10s", "count", "select second(window_start), second(window_end), count"});
  for (TimedTask* task : {&fixed, &sessions}) {
    EXPECT_EQ(task->epoch({with_keys({1, 2})}, at_second(1)), Texts());
    EXPECT_EQ(task->epoch({with_keys({1})}, at_second(9)), Texts());
    task->restart();
  }
  EXPECT_EQ(fixed.epoch({with_keys({1})}, at_second(10)), Texts{"10\t3"});
  fixed.restart();
  EXPECT_EQ(fixed.epoch({}, {.left = kEndOfTime, .epoch_micros = 11 * kSecond}), Texts{"20\t1"});
  EXPECT_EQ(sessions.epoch({}, at_second(18)), Texts());
  EXPECT_EQ(sessions.epoch({with_keys({1})}, at_second(19)), Texts{"1\t19\t3"});
}

TEST(Expire, AKeyStartsFromZeroAfterAPause) {
  for (const bool snapshots : {false, true}) {
    TimedTask task({"expire 10s", "by k", "count"});
    EXPECT_EQ(task.epoch({with_keys({1, 2, 1})}, at_second(0)), (Texts{"1\t2", "2\t1"}));
    EXPECT_EQ(task.epoch({with_keys({1})}, at_second(9)), Texts{"1\t3"});
    if (snapshots) task.snapshot();
    task.restart();
    EXPECT_EQ(task.epoch({with_keys({1, 2})}, at_second(10)), (Texts{"1\t4", "2\t1"}));
    task.restart();
    EXPECT_EQ(task.epoch({with_keys({2})}, at_second(11)), Texts{"2\t2"});
    EXPECT_EQ(task.epoch({}, at_second(20)), Texts());
    EXPECT_EQ(task.state().keys(), 1u);
    task.restart();
    EXPECT_EQ(task.state().keys(), 1u);
  }
}

TEST(Expire, DedupPassesAForgottenKeyAgainInTheOrderOfTheInput) {
  TimedTask task({"expire 10s", "dedup k", "select k, v"});
  EXPECT_EQ(task.epoch({with_keys({3, 1, 3}), with_keys({2, 1})}, at_second(0)), (Texts{"3,0", "1,1", "2,0"}));
  EXPECT_EQ(task.epoch({with_keys({1})}, at_second(5)), Texts());
  task.restart();
  EXPECT_EQ(task.epoch({with_keys({1, 2})}, at_second(12)), Texts{"2,1"});
}

TEST(Expire, FinalValuesDoNotDependOnHowLongTheJobTakes) {
  TimedTask task({"expire 1s", "by k", "count"}, nullptr, false);
  EXPECT_EQ(task.epoch({with_keys({1})}, at_second(0)), Texts());
  EXPECT_EQ(task.epoch({with_keys({1})}, {.left = kEndOfTime, .epoch_micros = 99 * kSecond}), Texts{"1\t2"});
}

TEST(WindowWords, AreAcceptedWithValidWindowsOrRefusedWithACaret) {
  const Texts words = {"session",    "every",
                       "on",         "t",
                       "(t + 1h)",   "(",
                       "'",          "1m",
                       "7s",         "1us",
                       "3650d",      "1mo",
                       "2y",         "0",
                       "0s",         "5",
                       "-1m",        "minutes",
                       "delay=1s",   "idle=off",
                       "delay=",     "zone=",
                       "zone=UTC",   "zone=CET",
                       "zone='",     "99999999999999999999mo",
                       "\xff",       "by",
                       "offset=-7s", "offset=1mo",
                       "offset=",    "fill=zero",
                       "for=1d",     "rows"};
  std::mt19937_64 random(7);
  size_t accepted = 0;
  for (int round = 0; round < 5000; ++round) {
    std::string stage = round % 8 == 0 ? "expire" : round % 2 == 0 ? "window" : "window 1h";
    for (uint64_t count = random() % 5; count > 0; --count) stage += " " + words[random() % words.size()];
    RowBuilder rows;
    rows.read_source({}, {}, {});
    if (const Status status = plan_stage(stage, &rows).status(); !status.ok()) {
      const rows::PlacedError error = rows::placed_error(status).value_or(rows::PlacedError{.offset = SIZE_MAX});
      ASSERT_LE(error.offset, stage.size()) << stage << ": " << status;
      continue;
    }
    ++accepted;
    ASSERT_TRUE(plan_stage("count", &rows).value().verb->check().ok()) << stage;
    ASSERT_FALSE(rows.window() || rows.expiry_micros()) << stage;
  }
  EXPECT_GT(accepted, 500u);
}
}  // namespace
}  // namespace rs::window
