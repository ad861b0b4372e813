// Runs every row of the table in groups, windows, frames and on weighted rows.
#include "operators/aggregate/stats/aggregate_table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/rules.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "operators/aggregate/stats/aggregate_type.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/over/over.h"
#include "operators/planning/run_rows.h"
#include "operators/registry.h"
#include "rows/value/convert.h"

namespace rs::aggregate_table_test {
namespace {
using Texts = std::vector<std::string>;
using Results = std::map<int64_t, std::string>;  // Typed values, by the number of the last row of their frame.
using Second = AggregateArguments::Second;
using TypeKind = DataType::Kind;
constexpr int64_t kFrameRows = 4;

// Plans the stages on JSON records, and runs the stateful one. The result has the columns i and r.
class TypedTask final : private Emitter {
 public:
  TypedTask(const std::string& type, const Texts& stages, bool has_weights = false) {
    RowBuilder rows;
    rows.read_source({}, {}, {.types = declared_row("x:" + type)});
    if (has_weights) rows.set_weight(rows.find("w").value().slot);
    for (const std::string& stage : stages) {
      const Texts argv = absl::StrSplit(stage, absl::MaxSplits(' ', 1));
      const VerbDescriptor* const verb = over_verb_of(argv) != nullptr ? over_verb_of(argv) : find_verb(argv[0]);
      const VerbCall call{
          .argv = argv, .arguments = argv[1], .as_typed = true, .context = {.emits_changes = has_weights}};
      if (VerbPtr planned = verb->plan_rows(call, &rows).value().verb) task_.fold = std::move(planned);
    }
    std::vector<RowColumn> columns = {rows.find("r").value()};
    declared = columns[0].declared;
    if (has_weights) columns.push_back({.slot = rows.weight().value()});
    if (!has_weights) columns.push_back(rows.find("i").value());
    const rows::Slot line = rows.write(rows::Write::Kind::kTyped, columns);
    task_.chain = {run_rows_verb({.program = rows.take_program({&line, 1}), .line = line})};
    chain_.emplace(task_, static_cast<Emitter*>(this));
    work_ = task_.fold->make_stateful({.emit_changes = has_weights, .chain = &*chain_});
  }

  // Returns r by i, or by the weight. Each split has a combiner of its own, so that their states are merged.
  Results epoch(const std::vector<Texts>& splits, bool is_final) {
    ClosedEpoch closed;
    closed.epoch = epoch_ = epoch_.next();
    closed.final = is_final;
    if (is_final) closed.progress.left = closed.progress.right = kEndOfTime;
    for (size_t split = 0; split < splits.size(); ++split) {
      const std::unique_ptr<Combiner> combiner = task_.fold->make_combiner();
      combiner->begin(epoch_, {.split = split});
      const std::string text = absl::StrJoin(splits[split], "\n") + "\n";
      const Run all{0, static_cast<uint32_t>(text.size())};
      EXPECT_EQ(combiner->add({text, {&all, 1}}, *this), Ok());
      Texts payloads(1);
      combiner->flush(std::vector<uint32_t>(kKeyGroups, 0), &payloads);
      if (!payloads[0].empty()) work_->chunk(0, make_chunk(epoch_, {}, PayloadKind::kEntries, payloads[0], 0));
    }
    work_->seal();
    io::Wake wake;
    for (bool done = false; !done;) done = work_->run(closed, &wake).value();
    return std::exchange(results_, {});
  }

  DeclaredType declared;  // Of r.

 private:
  Status emit(const Batch& batch) override {
    rows::Arena arena;
    for (const Run& run : batch.runs) {
      const std::string text(batch.text.substr(run.begin, run.end - run.begin - 1));
      for (const absl::string_view line : absl::StrSplit(text, '\n')) {
        const Texts cells = absl::StrSplit(line, '\t');
        results_[rows::read_typed(cells.at(1), &arena).value().integer] = cells[0];
      }
    }
    return Ok();
  }

  TaskSpec task_;
  std::optional<Chain> chain_;
  std::unique_ptr<StatefulOperator> work_;
  Epoch epoch_;
  Results results_;
};

struct TypedColumn {
  std::string type;
  Texts values;  // In JSON. Some repeat within a frame, and one frame has only nulls.

  int64_t size() const { return std::ssize(values); }
  std::string record(int64_t row, int64_t i, int weight = 1) const {
    return absl::StrCat(R"({"t":)", 1'700'000'000 + row, R"(,"i":)", i, R"(,"w":)", weight, R"(,"o":)", row * 7 % 5,
                        R"(,"x":)", values.at(static_cast<size_t>(row)), "}");
  }
  std::vector<Texts> halves() const {
    std::vector<Texts> splits(2);
    for (int64_t row = 0; row < size(); ++row) splits[row < 2 ? 0 : 1].push_back(record(row, row));
    return splits;
  }
};

TypedColumn column_of(const std::string& type, const std::string& a, const std::string& b, const std::string& c) {
  return {type, {b, a, "null", c, c, a, b, "null", "null", "null", "null", c, a}};
}

Results in_groups(const TypedColumn& column, const std::string& call, DeclaredType* declared) {
  std::vector<Texts> splits(2);
  for (int64_t i = 0; i < column.size(); ++i)
    for (int64_t row = std::max<int64_t>(0, i - kFrameRows + 1); row <= i; ++row)
      splits[row < i - 1 ? 0 : 1].push_back(column.record(row, i));
  TypedTask task(column.type, {"by i", "stats r = " + call});
  *declared = task.declared;
  return task.epoch(splits, true);
}

Results in_windows(const TypedColumn& column, const std::string& call, DeclaredType* declared) {
  TypedTask task(column.type, {absl::StrCat("window ", kFrameRows, "s every 1s on t"), "stats r = " + call,
                               "set i = epoch_ms(window_end) // 1000 - 1700000001"});
  *declared = task.declared;
  Results results = task.epoch(column.halves(), true);
  results.erase(results.lower_bound(column.size()), results.end());
  return results;
}

Results in_frames(const TypedColumn& column, const std::string& call, DeclaredType* declared) {
  TypedTask task(column.type, {absl::StrCat("set r = ", call, " over (order by t rows between ", kFrameRows - 1,
                                            " preceding and current row)")});
  *declared = task.declared;
  return task.epoch(column.halves(), true);
}

Results on_weights(const TypedColumn& column, const std::string& call, DeclaredType* declared) {
  TypedTask task(column.type, {"stats r = " + call}, true);
  *declared = task.declared;
  Results results;
  for (int64_t i = 0; i < column.size(); ++i) {
    Texts records = {column.record(i, 0)};
    if (i >= kFrameRows) records.push_back(column.record(i - kFrameRows, 0, -1));
    const Results changes = task.epoch({records}, false);
    results[i] = changes.contains(1) ? changes.at(1) : results.at(i - 1);
  }
  return results;
}

// Numbers are compared by value, because a quantile may be 3.0 in a group and 3 in a frame.
Texts comparable(const Results& results) {
  Texts texts;
  rows::Arena arena;
  for (const auto& [i, typed] : results) {
    const rows::Value value = rows::read_typed(typed, &arena).value();
    texts.push_back(value.is_number() ? absl::StrFormat("%d: %.17g", i, rows::to_double(value)) : typed);
  }
  return texts;
}

bool has_type(const rows::Value& value, const DataType& type) {
  if (value.is_null()) return true;
  if (type.is_floating()) return value.is_number();
  if (type.is_number())
    return value.type == rows::Type::kInteger || (value.type == rows::Type::kDecimal && value.scale <= type.scale);
  if (type.is_interval()) return value.type != rows::Type::kCell && !value.is_number() && rows::as_duration(value);
  if (type.kind == TypeKind::kList) return value.type == rows::Type::kJson && value.text().starts_with('[');
  return type.kind == TypeKind::kText && value.type == rows::Type::kText;
}

std::string call_of(std::string_view name, const AggregateFunction& function, const TypedColumn& column) {
  const bool is_condition = function.kind == Aggregation::Kind::kCountIf;
  const char* const rest = function.takes(Second::kOrder)               ? ", o"
                           : function.takes(Second::kFraction)          ? ", 0.3"
                           : function.takes(Second::kLimit)             ? ", 3"
                           : function.takes(Second::kSeparatorAndLimit) ? ", ';', 3"
                                                                        : "";
  return absl::StrCat(std::string(name), "(x", is_condition ? " = " + column.values[0] : "", rest, ")");
}

void check_all_ways(std::string_view name, const AggregateFunction& function, const TypedColumn& column) {
  const std::string call = call_of(name, function, column);
  SCOPED_TRACE(call + " of " + column.type);
  DeclaredType declared, other;
  const Results expected = in_groups(column, call, &declared);
  ASSERT_EQ(std::ssize(expected), column.size());
  const auto check = [&](const char* way, const Results& results) {
    EXPECT_EQ(comparable(results), comparable(expected)) << way;
    EXPECT_EQ(other ? data_type_text(*other) : "", declared ? data_type_text(*declared) : "") << way;
  };
  if (function.method.for_frames == nullptr) return check("weights", on_weights(column, call, &other));
  check("windows", in_windows(column, call, &other));
  const bool sees_nulls = function.method.follows_order && function.gives(AggregateMethod::Result::kOneValue);
  check("frames", in_frames(column, sees_nulls ? call + " ignore nulls" : call, &other));
  ASSERT_EQ(function.method.for_weights == nullptr, sees_nulls);
  // A list of changing rows is sorted, which test/verbs/cases/changes.test checks.
  if (!function.method.follows_order) check("weights", on_weights(column, call, &other));

  // The quantiles of decimals are computed in doubles, so SQL has to convert them to their type.
  const DataType argument = parse_data_type(column.type).value(), type = aggregate_result_type(name, {&argument, 1});
  const bool is_converted = function.gives(AggregateMethod::Result::kQuantile) && type.kind == TypeKind::kDecimal;
  ASSERT_TRUE(declared != nullptr || function.kind == Aggregation::Kind::kCountIf);
  rows::Arena arena;
  for (const auto& [i, typed] : expected) {
    const rows::Value value = rows::read_typed(typed, &arena).value();
    EXPECT_TRUE(is_converted || has_type(value, type)) << typed << " is no " << data_type_text(type);
    EXPECT_TRUE(!declared || has_type(value, *declared)) << typed << " is no " << data_type_text(*declared);
  }
}

TEST(AggregateTable, GroupsWindowsFramesAndWeightsAgree) {
  const TypedColumn columns[] = {column_of("integer", "-7", "3", "12"),
                                 column_of("bigint", "5000000000", "0", "-1"),
                                 column_of("decimal(6,2)", "1.25", "-0.75", "100.01"),
                                 column_of("double", "1.5e-50", "2.5", "-1.25e10"),
                                 column_of("duration", R"("1h")", R"("90s")", R"("250ms")"),
                                 column_of("text", R"("pear")", R"("apple")", R"("fig")")};
  for (const AggregateFunction& function : aggregate_table()) {
    const char* const unconverted = function.kind == Aggregation::Kind::kCovariance ? "number" : "";
    const std::string_view conversion = function.arguments.conversion ? function.arguments.conversion : unconverted;
    for (const TypedColumn& column : columns) {
      const bool is_refused = (column.type == "text" && (conversion == "summand" || conversion == "number")) ||
                              (column.type == "duration" && conversion == "number");
      for (const std::string_view name : function.names)
        if (!name.empty() && !is_refused && (name == function.names[0] || &column == columns))
          check_all_ways(name, function, column);
    }
  }
}

TEST(AggregateTable, TheRowsWithoutANameAgreeToo) {
  const TypedColumn column = column_of("integer", "-7", "3", "12");
  DeclaredType declared;
  const Results counts = in_groups(column, "count()", &declared);
  EXPECT_EQ(in_windows(column, "count()", &declared), counts);
  EXPECT_EQ(in_frames(column, "count()", &declared), counts);
  EXPECT_EQ(on_weights(column, "count()", &declared), counts);

  const Texts records = {column.record(0, 0), column.record(1, 0), column.record(3, 0)};
  const Results mean = TypedTask("integer", {"avg x", "select r = avg_x, i = 1"}).epoch({records}, true);
  EXPECT_EQ(mean.at(1), "d:2.666667");
  TypedTask weighted("integer", {"avg x", "select r = avg_x"}, true);
  weighted.epoch({records, {column.record(4, 0)}}, false);
  EXPECT_EQ(weighted.epoch({{column.record(4, 0, -1)}}, false).at(1), mean.at(1));
}

TEST(AggregateTable, HasTheNamesThatTheParserKnowsAndEveryKind) {
  std::multiset<std::string_view> names;
  for (const AggregateFunction& function : aggregate_table())
    names.insert(function.names.begin(), function.names.end());
  names.erase("");
  EXPECT_EQ(names, std::multiset(rows::aggregate_names().begin(), rows::aggregate_names().end()));
  const auto greatest = std::ranges::max(aggregate_table(), {}, &AggregateFunction::kind).kind;
  EXPECT_EQ(greatest, Aggregation::kNewestKind);
  for (int number = 0; number <= static_cast<int>(greatest); ++number)
    EXPECT_EQ(static_cast<int>(aggregate_of(static_cast<Aggregation::Kind>(number)).kind), number);
}

TEST(AggregateTable, TheNumbersOfFramesAreThoseOfReleasedPlans) {
  uint8_t number = 6;
  for (const char* name : {"first", "last", "list", "string_agg", "count", "count_if", "sum", "avg", "stddev",
                           "stddev_pop", "variance", "var_pop", "min", "max", "quantile", "median"})
    EXPECT_EQ(aggregate_named(name)->frame_kind, number++) << name;
}

TEST(AggregateTable, ResultTypesFollowFromTheArgument) {
  struct Case {
    const char *function, *argument, *in_sql, *for_sink;
  };
  constexpr Case kCases[] = {
      {"count", "text?", "bigint", "bigint"},
      {"sum", "integer", "bigint", "bigint"},
      {"sum", "bigint", "hugeint", "bigint?"},
      {"sum", "bigint?", "bigint?", "bigint?"},
      {"sum", "decimal(10,2)", "decimal(38,2)", "decimal(38,2)"},
      {"sum", "numeric", "numeric", "numeric?"},
      {"sum", "float", "double", "double"},
      {"sum", "text?", "any", ""},
      {"avg", "decimal(10,2)", "double", "double"},
      {"avg", "duration?", "duration?", "duration?"},
      {"stddev", "integer", "double", "double"},
      {"stddev", "text", "double?", ""},
      {"max", "version", "version", "version"},
      {"quantile_disc", "bigint", "bigint", "bigint?"},
      {"median", "integer", "double", "double"},
      {"median", "decimal(10,2)", "decimal(10,2)", "double"},
      {"median", "date", "timestamp", ""},
      {"list", "bigint?", "list(bigint?)", "list(bigint?)"},
      {"string_agg", "date", "text", "text"},
  };
  Rules released = current_rules();
  released.has_final_types = false;
  for (const Case& each : kCases) {
    SCOPED_TRACE(absl::StrCat(each.function, " of ", each.argument));
    const auto argument = std::make_shared<const DataType>(parse_data_type(each.argument).value());
    EXPECT_EQ(data_type_text(aggregate_result_type(each.function, {argument.get(), 1})), each.in_sql);
    const AggregateFunction& function = *aggregate_named(each.function);
    const DeclaredType declared = stats::declared_result(function, argument, current_rules());
    EXPECT_EQ(declared ? data_type_text(*declared) : "", each.for_sink);
    const bool was_declared = function.kind == Aggregation::Kind::kMax || function.kind == Aggregation::Kind::kList;
    EXPECT_EQ(stats::declared_result(function, argument, released) != nullptr, was_declared);
  }
}

// An extreme reuses its work for a text that repeats. The same bytes in another collation are another value.
TEST(AggregateTable, ARepeatedTextKeepsItsOwnCollation) {
  rows::Value by_bytes = rows::Value::of_text("10");
  by_bytes.scale = static_cast<uint8_t>(rows::Collation::kBytes);
  const rows::Columns slots({{rows::Value::of_text("10"), rows::Value::of_text("10"), by_bytes}});
  const std::vector<uint32_t> selected = {0, 1, 2}, groups = {0, 0, 1};
  rows::Arena arena;
  const std::unique_ptr<stats::Aggregate> greatest = stats::make_extreme({.kind = Aggregation::Kind::kMax});
  greatest->grow(2);
  greatest->add({slots, selected, groups, &arena});
  EXPECT_EQ(greatest->result(0, &arena).value().collation(), rows::Collation::kByValue);
  std::string expected, result;
  rows::put_typed(by_bytes, &expected);
  rows::put_typed(greatest->result(1, &arena).value(), &result);
  EXPECT_EQ(result, expected);
}
}  // namespace
}  // namespace rs::aggregate_table_test
