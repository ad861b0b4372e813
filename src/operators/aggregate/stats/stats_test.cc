// stats, top and dedup, from their words to the lines that a sink would get.
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "engine/log/entries.h"
#include "engine/task/chunk_router.h"
#include "engine/test_emitter.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/planning/run_rows.h"
#include "operators/registry.h"
#include "rows/expr/caret.h"

namespace rs::stats {
namespace {
using Records = std::vector<std::string>;

struct RowJob {
  std::string verb, arguments = {};
  std::vector<std::string> by = {};
  bool json = false, live = false;
  const Rules* rules = &current_rules();
};

// Plans one stage on JSON records. The task's chain turns its result into lines.
StatusOr<TaskSpec> planned_task(const RowJob& job) {
  RowBuilder rows;
  rows.rules = job.rules;
  rows.read_source({}, {}, {});
  std::vector<RowColumn> keys;
  for (const std::string& name : job.by) keys.push_back(rows.find(name).value());
  rows.set_keys(keys);
  std::vector<std::string> argv = {job.verb};
  if (!job.arguments.empty()) argv.push_back(job.arguments);
  RS_ASSIGN_OR_RETURN(
      planned, find_verb(job.verb)->plan_rows({.argv = argv, .arguments = job.arguments, .as_typed = true}, &rows));
  const VerbPtr verb = planned.verb;
  RS_RETURN_IF_ERROR(verb->check());
  const rows::Slot line = job.json ? rows.json() : rows.line();
  TaskSpec task;
  task.fold = verb;
  task.chain = {run_rows_verb({.program = rows.take_program({&line, 1}), .line = line})};
  return task;
}

// A stateful task and the combiners before it.
class RowTask final : private Emitter {
 public:
  explicit RowTask(const RowJob& job) : task_(planned_task(job).value()), live_(job.live), chain_(task_, this) {
    restart();
  }

  StatusOr<std::string> payload(const Records& records, uint64_t split = 0) const {
    const std::unique_ptr<Combiner> combiner = task_.fold->make_combiner();
    combiner->begin(epoch_, {.split = split});
    const std::string text = absl::StrJoin(records, "\n") + "\n";
    const Run all{0, static_cast<uint32_t>(text.size())};
    if (!records.empty()) RS_RETURN_IF_ERROR(combiner->add({text, {&all, 1}}, nobody));
    std::vector<std::string> payloads(1);
    combiner->flush(std::vector<uint32_t>(kKeyGroups, 0), &payloads);
    return payloads[0];
  }

  // The splits arrive in reverse order.
  StatusOr<Records> epoch(const std::vector<Records>& splits, bool is_final) {
    for (size_t split = splits.size(); split-- > 0;) {
      RS_ASSIGN_OR_RETURN(entries, payload(splits[split], split));
      if (!entries.empty()) work_->chunk(0, make_chunk(epoch_, {}, PayloadKind::kEntries, entries, 0));
    }
    work_->seal();
    ClosedEpoch closed;
    closed.epoch = std::exchange(epoch_, epoch_.next());
    closed.final = is_final;
    RS_ASSIGN_OR_RETURN(done, work_->run(closed, nullptr));
    RS_CHECK(done, "an aggregate needs one call for an epoch");
    return std::exchange(lines_, {});
  }

  // Continues from a snapshot.
  void restart() {
    std::unique_ptr<StatefulOperator> next = task_.fold->make_stateful({.emit_changes = live_, .chain = &chain_});
    const auto restore = [&](KeyGroup, std::string_view payload) {
      RS_CHECK(next->state()->fold(payload).ok(), "a snapshot can be read");
    };
    if (work_) work_->state()->snapshot(restore);
    if (live_) next->state()->track_changes(true);
    work_ = std::move(next);
  }
  StatefulOperator& work() { return *work_; }

 private:
  Status emit(const Batch& batch) override {
    for (const Run& run : batch.runs) {
      const std::string text(batch.text.substr(run.begin, run.end - run.begin - 1));
      for (const absl::string_view line : absl::StrSplit(text, '\n')) lines_.emplace_back(line);
    }
    return Ok();
  }

  const TaskSpec task_;
  const bool live_;
  Chain chain_;
  std::unique_ptr<StatefulOperator> work_;
  Epoch epoch_{1};
  Records lines_;
};

Records in_order(Records lines) {
  std::ranges::sort(lines);
  return lines;
}

Records result_of(const RowJob& job, const Records& records) { return RowTask(job).epoch({records}, true).value(); }

Records with_x(const std::vector<std::string>& values) {
  Records records;
  for (const std::string& value : values) records.push_back("{\"x\":" + value + "}");
  return records;
}

std::string total_of(const std::string& aggregates, const std::vector<std::string>& values) {
  const Records lines = result_of({"stats", aggregates}, with_x(values));
  RS_CHECK(lines.size() == 1, "without a key there is one row");
  return lines[0];
}

Records mixed_records(std::mt19937_64& random, size_t count) {
  const std::vector<std::string> numbers = {"0",     "-7",       "1.5",  "1.50",
                                            "1e-50", "-2.5e300", "null", "9223372036854775807"};
  const std::vector<std::string> keys = {"7",    "\"7\"",     "null",
                                         "\"\"", "\"a\\tb\"", "\"a key that is too long for a slot\""};
  Records records;
  for (size_t i = 0; i < count; ++i)
    records.push_back(absl::StrCat("{\"k\":", keys[random() % keys.size()],
                                   ",\"x\":", numbers[random() % numbers.size()], ",\"n\":", random() % 5000, "}"));
  return records;
}

constexpr const char* kAllAggregates =
    "count(), count(x), count_if(n > 9), sum(x), avg(x), min(x), max(x), stddev(x), count_distinct(n), "
    "approx_distinct(n), quantile(n, 0.9), median(x), arg_min(n, x), arg_max(n, x)";

TEST(Stats, AggregatesSkipNulls) {
  EXPECT_EQ(total_of("count(), count(x), count_if(x > 1), sum(x), avg(x), min(x), max(x), stddev(x), count(distinct x)",
                     {"1", "3", "null", "2"}),
            "4\t3\t2\t6\t2.0\t1\t3\t1.0\t3");
}

TEST(Stats, EmptyInputHasOneRowWithoutAKey) {
  EXPECT_EQ(total_of("count(), sum(x), max(x), median(x), approx_distinct(x)", {}), "0\t\t\t\t0");
  EXPECT_EQ(result_of({.verb = "stats", .arguments = "count()", .live = true}, {}), Records{"0"});
  EXPECT_EQ(result_of({"stats", "count()", {"k"}}, {}), Records{});
}

TEST(Stats, ResultsAreNamedAndMayBeExpressions) {
  const RowJob job{
      "stats", "count(), sum(x), big = count_if(x > 1), rate = big / count(), k || '!' as loud", {"k"}, true};
  EXPECT_EQ(result_of(job, {R"({"k":"a","x":1})", R"({"k":"a","x":2})"}),
            Records{R"({"k":"a","count":2,"sum_x":3,"big":1,"rate":0.5,"loud":"a!"})"});
}

TEST(Stats, MistakesHaveAPlace) {
  const std::pair<const char*, size_t> mistakes[] = {{"x", 0},
                                                     {"count(), x", 9},
                                                     {"sum(x, x)", 0},
                                                     {"sum('x')", 4},
                                                     {"sum(3)", 4},
                                                     {"sum(*)", 4},
                                                     {"sum(max(x))", 4},
                                                     {"quantile(x)", 0},
                                                     {"quantile(x, 95)", 12},
                                                     {"quantile(x, x)", 12},
                                                     {"sum(x), sum(x)", 8},
                                                     {"sum(distinct x)", 0},
                                                     {"count(), p95(x)", 9}};
  for (const auto& [text, offset] : mistakes) {
    const std::optional<rows::PlacedError> error = rows::placed_error(planned_task({"stats", text}).status());
    ASSERT_TRUE(error) << text;
    EXPECT_EQ(error->offset, offset) << text;
  }
}

TEST(Stats, KeysGroupByTextAndKeepTheirType) {
  const Records records = {R"({"k":7})",  R"({"k":"7"})",  R"({"k":8})",      R"({"k":null})",         R"({})",
                           R"({"k":""})", R"({"k":true})", R"({"k":"\"\""})", R"({"k":" a\t\"b\"\n"})"};
  EXPECT_EQ(in_order(result_of({"stats", "n = count()", {"k"}, true}, records)),
            in_order({R"({"k":"7","n":2})", R"({"k":8,"n":1})", R"({"k":null,"n":2})", R"({"k":"","n":1})",
                      R"({"k":true,"n":1})", R"({"k":"\"\"","n":1})", R"({"k":" a\t\"b\"\n","n":1})"}));
  EXPECT_EQ(result_of({"stats", "n = count()", {"a", "b", "c"}, true}, {R"({"a":"\t","c":"\""})"}),
            Records{R"({"a":"\t","b":null,"c":"\"","n":1})"});
}

TEST(Stats, ExtremesOrderByValue) {
  EXPECT_EQ(total_of("min(x), max(x)", {R"("2026-03-01T10:30:00Z")", R"("2026-03-01T11:00:00+02:00")"}),
            "2026-03-01T11:00:00+02:00\t2026-03-01T10:30:00Z");
  EXPECT_EQ(total_of("min(x), max(x)", {R"("pear")", R"("apple")"}), "apple\tpear");
  EXPECT_EQ(total_of("min(x), max(x)", {"1.5", "1.50", "1e-50", "1"}), "1e-50\t1.50");
  EXPECT_EQ(result_of({"stats", "arg_max(k, x), arg_min(k, x)"},
                      {R"({"k":"c","x":2})", R"({"k":"b","x":2})", R"({"x":9})", R"({"k":"z","x":1})"}),
            Records{"b\tz"});
}

TEST(Stats, StddevKeepsItsPrecision) {
  EXPECT_EQ(total_of("stddev(x), variance(x), var_pop(x * 3)",
                     {"1000000000000000000.5", "1000000000000000001.5", "1000000000000000002.5"}),
            "1.0\t1.0\t6.0");
  EXPECT_EQ(total_of("stddev(x), stddev_pop(x)", {"5"}), "\t0.0");
}

TEST(Stats, DurationsAddUpButDoNotMixWithNumbers) {
  EXPECT_EQ(total_of("sum(x), quantile(x, 1)", {R"("30m")", R"("1h")", "0"}), "1h30m\t1h");
  EXPECT_EQ(error_id(RowTask({"stats", "sum(x)"}).epoch({with_x({R"("1s")", "5"})}, true).status()),
            ErrorId::kValueType);
  EXPECT_EQ(error_id(RowTask({"stats", "sum(x)"}).payload(with_x({R"("many")"})).status()), ErrorId::kNotANumber);
}

TEST(Stats, QuantilesAreWithinOnePercent) {
  std::mt19937_64 random(1);
  for (const bool integers : {false, true}) {
    std::vector<double> values = {0};
    while (values.size() < 1000) {
      const double value = std::exp(static_cast<double>(random() % 20000) / 1000 - 8) * (random() % 4 == 0 ? -1 : 1);
      values.push_back(std::stod(absl::StrCat(integers ? std::round(value) : value)));
    }
    std::vector<std::string> texts;
    for (const double value : values) texts.push_back(absl::StrCat(value));
    std::ranges::sort(values);
    for (const int permille : {0, 1, 100, 250, 500, 777, 950, 999, 1000}) {
      const double expected = values[std::max(permille, 1) - 1];
      const double found = std::stod(total_of(absl::StrCat("quantile(x, ", permille / 1000.0, ")"), texts));
      EXPECT_LE(std::abs(found - expected), std::abs(expected) / 100) << permille;
    }
  }
  EXPECT_EQ(total_of("median(x), quantile(x, 0.5)", {"1", "203", "3001", "5000"}), "1602.0\t203")
      << "few values are exact";
}

TEST(Stats, DistinctValuesAreSpreadOverSmallEntries) {
  std::vector<std::string> values;
  for (int i = 0; i < 60000; ++i) values.push_back(absl::StrCat(i % 30000));
  RowTask task({"stats", "count_distinct(x), approx_distinct(x)"});
  const std::string payload = task.payload(with_x(values)).value();
  for (std::string_view rest = payload; !rest.empty(); rest.remove_prefix(aggregate::sized_entry_bytes(rest)))
    ASSERT_LE(aggregate::sized_entry_bytes(rest), 2 * PartWriter::kEntryBytes);
  const std::vector<std::string> cells = absl::StrSplit(task.epoch({with_x(values)}, true).value().at(0), '\t');
  EXPECT_EQ(cells.at(0), "30000");
  EXPECT_NEAR(std::stod(cells.at(1)), 30000, 900);
  values.resize(512);
  EXPECT_EQ(total_of("approx_distinct(x)", values), "512");
}

TEST(Stats, LiveInputEmitsTheChangedKeys) {
  RowTask task({.verb = "stats", .arguments = "count()", .by = {"x"}, .live = true});
  EXPECT_EQ(in_order(task.epoch({with_x({"1", "2"})}, false).value()), (Records{"1\t1", "2\t1"}));
  task.restart();
  EXPECT_EQ(task.epoch({with_x({"2"}), with_x({"2"})}, false).value(), Records{"2\t3"});
  EXPECT_EQ(task.epoch({}, true).value(), Records{});
}

TEST(SimpleAggregates, KeepTheirRules) {
  const Records records = {R"({"k":"","x":1.50})", R"({"x":2})", R"({"k":"a"})", R"({"k":"a","x":"-"})"};
  RowTask sum({"sum", "x", {"k"}});
  EXPECT_EQ(sum.epoch({records}, false).value(), Records{});
  sum.restart();
  EXPECT_EQ(sum.epoch({}, true).value(), Records{"\t3.50"});
  EXPECT_EQ(sum.work().state()->missing_numbers(), 2u);
  EXPECT_EQ(result_of({"avg", "x"}, with_x({"1", "1", "2"})), Records{"1.333333"});
  EXPECT_EQ(result_of({"count"}, {}), Records{"0"});
  EXPECT_EQ(result_of({"max", "x"}, {}), Records{});

  RowTask distinct({.verb = "distinct", .arguments = "x", .live = true});
  EXPECT_EQ(distinct.epoch({with_x({"1", "1"})}, false).value(), Records{"1"});
  EXPECT_EQ(distinct.epoch({with_x({"1", "2"})}, false).value(), Records{"2"});
}

TEST(TopRows, RankByColumnsWithNullsLast) {
  const Records records = {R"({"a":1,"b":2})", R"({"b":0})", R"({"a":10,"b":2})", R"({"a":1,"b":1})"};
  EXPECT_EQ(result_of({"top", "9 a, b asc"}, records), (Records{records[2], records[3], records[0], records[1]}));
  EXPECT_EQ(result_of({"top", "1 a asc"}, records), Records{records[3]});
  EXPECT_EQ(result_of({"top", "2 a ties"}, records), (Records{records[2], records[3], records[0]}));
  EXPECT_EQ(in_order(result_of({"top", "1 a", {"b"}}, records)), in_order({records[1], records[2], records[3]}));
}

TEST(Dedup, KeepsTheFirstRowsInTheOrderOfTheInput) {
  const auto row = [](int key, int serial) { return absl::StrCat("{\"k\":", key, ",\"n\":", serial, "}"); };
  RowTask task({"dedup", "k"});
  EXPECT_EQ(task.epoch({{row(5, 0), row(3, 1), row(5, 2)}, {row(3, 3), row(4, 4)}}, false).value(),
            (Records{row(5, 0), row(3, 1), row(4, 4)}));
  ASSERT_EQ(task.work().changes().size(), 1u);
  EXPECT_EQ(task.work().changes()[0].bytes(), 9u) << "only the three keys are logged";
  task.restart();
  EXPECT_EQ(task.epoch({{row(4, 5), row(1, 6)}}, true).value(), Records{row(1, 6)});

  RowTask last({"dedup", "k keep=last"});
  EXPECT_EQ(last.epoch({{row(5, 0), row(3, 1), row(5, 2)}, {row(3, 3), row(4, 4)}}, false).value(), Records{});
  last.restart();
  EXPECT_EQ(last.epoch({{row(3, 5)}}, true).value(), (Records{row(5, 2), row(4, 4), row(3, 5)}));

  RowTask live({.verb = "dedup", .arguments = "k keep=last", .live = true});
  EXPECT_EQ(live.epoch({{row(1, 0), row(2, 1), row(1, 2)}}, false).value(), (Records{row(2, 1), row(1, 2)}));
  EXPECT_EQ(live.epoch({{row(2, 3)}}, false).value(), Records{row(2, 3)});
}

TEST(Groups, NeitherOrderNorMergesChangeTheResult) {
  std::mt19937_64 random(2);
  const Rules unbounded = {.bounds_combiners = false};  // Otherwise groups are listed in the order of their rows.
  const RowJob jobs[] = {{"stats", kAllAggregates, {"k"}, true},
                         {"stats", kAllAggregates},
                         {"top", "3 x ties", {"k"}},
                         {"top", "40 x asc, n"}};
  for (const RowJob& job : jobs) {
    for (const size_t count : {1, 30, 1500}) {
      Records records = mixed_records(random, count);
      const Records expected = result_of(job, records);
      RowTask task(job);
      RowTask sorting({job.verb, job.arguments, job.by, job.json, false, &unbounded});
      const std::string payload = sorting.payload(records).value(), in_order_of_rows = task.payload(records).value();
      EXPECT_TRUE(task.payload(records).value() == in_order_of_rows) << job.arguments;
      std::shuffle(records.begin(), records.end(), random);
      EXPECT_TRUE(sorting.payload(records).value() == payload) << job.arguments;
      for (int epoch = 0; epoch < 3; ++epoch) {
        std::vector<Records> splits(3);
        for (size_t i = epoch; i < count; i += 3) splits[random() % 3].push_back(records[i]);
        ASSERT_TRUE(task.epoch(splits, false).ok());
        task.restart();
      }
      EXPECT_EQ(task.epoch({}, true).value(), expected) << job.arguments;
    }
  }
}

TEST(Groups, AListEndsWithTheSameValueHoweverItsRowsAreDivided) {
  std::vector<std::string> values;
  for (const size_t bytes : {600'000, 1, 600'000, 1, 1}) values.push_back('"' + std::string(bytes, 'a') + '"');
  const Records records = with_x(values);
  for (auto cut = records.begin(); cut != records.end(); ++cut) {
    RowTask task({"stats", "length(string_agg(x, ''))"});
    ASSERT_TRUE(task.epoch({{records.begin(), cut}}, false).ok());
    task.restart();
    EXPECT_EQ(task.epoch({{cut, records.end()}}, true).value(), Records{"1200001"});
  }
}

TEST(Groups, ADamagedPayloadIsDataLossOrHasAResult) {
  std::mt19937_64 random(3);
  for (const RowJob& job :
       {RowJob{"stats", kAllAggregates, {"k"}}, RowJob{"stats", "last(x), list(k), string_agg(n, ',')"},
        RowJob{"top", "2 x"}, RowJob{"dedup", "k keep=last"}}) {
    const TaskSpec task = planned_task(job).value();
    const std::string payload = RowTask(job).payload(mixed_records(random, 8)).value();
    EXPECT_TRUE(absl::IsDataLoss(task.fold->make_state()->fold(payload.substr(0, payload.size() - 1))));
    for (int round = 0; round < 300; ++round) {
      std::string damaged = payload;
      damaged[random() % damaged.size()] = static_cast<char>(random());
      const std::unique_ptr<AggregateState> state = task.fold->make_state();
      const Status status = state->fold(damaged);
      ASSERT_TRUE(status.ok() || absl::IsDataLoss(status)) << status;
      if (status.ok()) state->finals([](std::string_view lines) { EXPECT_TRUE(lines.ends_with('\n')); });
    }
  }
}
}  // namespace
}  // namespace rs::stats
