// The calls of aggregates.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/rules.h"
#include "operators/aggregate/stats/aggregate_type.h"
#include "operators/aggregate/stats/specs.h"
#include "rows/expr/syntax.h"
#include "sql/algebra/keys.h"
#include "sql/algebra/rewrites.h"
#include "sql/bind/binder.h"
#include "sql/bind/calendar_days.h"
#include "sql/bind/casts.h"
#include "sql/bind/clock_lengths.h"
#include "sql/bind/functions.h"
#include "sql/bind/library_functions.h"
#include "sql/bind/result_types.h"
#include "sql/postgres/differences.h"
#include "sql/released/untyped_functions.h"

namespace rs::sql {
namespace {
constexpr std::pair<std::string_view, std::string_view> kAggregateAliases[] = {
    {"any_value", "first"},
    {"arbitrary", "first"},
    {"array_agg", "list"},
    {"group_concat", "string_agg"},
    {"listagg", "string_agg"},
    {"bool_and", "min"},
    {"every", "min"},
    {"bool_or", "max"},
    {"countif", "count_if"},
    {"mean", "avg"},
    {"argmin", "arg_min"},
    {"min_by", "arg_min"},
    {"argmax", "arg_max"},
    {"max_by", "arg_max"},
    {"approx_count_distinct", "approx_distinct"},
    {"quantile", "quantile_disc"},
    {"percentile_disc", "quantile_disc"},
    {"percentile_cont", "quantile_cont"}};

std::string verb_function(const std::string& name) {
  const auto* alias = std::ranges::find(kAggregateAliases, std::string_view(name), [](auto& row) { return row.first; });
  return alias == std::end(kAggregateAliases) ? name : std::string(alias->second);
}

bool takes_fraction(const std::string& function) {
  return function.find("quantile") != function.npos || function.starts_with("value_");
}

bool takes_order(const std::string& function, const Rules& rules) {
  if (is_ranking_or_offset(function) || function.starts_with("arg_")) return rules.orders_window_arguments;
  return function == "list" || function == "string_agg" || function == "first" || function == "last";
}

// The ORDER BY among the arguments of arg_min() or arg_max() becomes a part of what it compares.
void break_ties_by_order(Call* call, const PlanBuilder& builder) {
  std::vector<SortKey> order = std::exchange(call->order, {});
  if (order.empty() || call->arguments.size() < 2) return;
  Expr& rank = call->arguments[1];
  order.insert(order.begin(), {rank, call->function == "arg_max"});
  rank = entry_text(sort_entry(only_if(is_not_null(rank), boolean_expr(true)), order), builder);
  call->function = "arg_min";
}

// As in DuckDB, quantile(x, q ORDER BY x DESC) counts from the greatest value.
bool counts_from_top(const Call& call, const rows::CallClauses& clauses, const Rules& rules) {
  return rules.orders_window_arguments && call.function.starts_with("quantile_") &&
         clauses.argument_order.size() == 1 && clauses.argument_order[0].descending;
}

// True for mode, histogram, and the extremes with a number of values.
bool ranks_values(const Call& call) {
  const std::string& name = call.function;
  if (name == "mode" || name == "histogram") return true;
  const size_t usual = call.is_extreme() ? 1 : name.starts_with("arg_") ? 2 : SIZE_MAX;
  return call.arguments.size() > usual && call.arguments.size() == usual + 1 && integer_of(call.arguments.back());
}

// The verbs cut a long list. In SQL, that is an error. `count` is the number of values that the list should have.
Expr whole_list(const std::string& name, const Expr& list, const Expr& count, const Rules& rules) {
  constexpr int64_t kMostBytes = 500'000;  // A list that the verbs have cut by its size is longer than this.
  const auto limit = [&](Expr value, Expr size, int64_t most, const char* unit) {
    const Expr problem = text_expr(absl::StrCat(unit, " are more than the ", most, " that ", name, " can hold"));
    return call_expr("limited", list.type, {std::move(value), std::move(size), integer_expr(most), problem});
  };
  const auto number = [](const char* function, std::vector<Expr> arguments) {
    return call_expr(function, types::kBigint, std::move(arguments));
  };
  Expr bytes = number("strlen", {list});
  // The verbs count up to 4 bytes for the type of each value, and 2 for an escaped character. Their room beyond twice
  // kMostBytes covers the types of Aggregation::kMostValues values, and JSON has a comma for each further one.
  if (name == "string_agg" && most_list_values(rules) > Aggregation::kMostValues) {
    const Expr further = number("-", {count, integer_expr(Aggregation::kMostValues)});
    bytes = number("+", {bytes, number("*", {number("greatest", {further, integer_expr(0)}), integer_expr(2)})});
  }
  return limit(limit(list, count, most_list_values(rules), "values"), std::move(bytes), kMostBytes, "bytes");
}

// Cuts a decimal to `places`, towards zero, as DuckDB does with an interpolated quantile.
Expr truncated(const Expr& value, int places) {
  const std::string unit = places == 0 ? "1" : "0." + std::string(static_cast<size_t>(places - 1), '0') + "1";
  const Expr rest = call_expr("%", types::kAny, {value, literal_expr(DataType::decimal(places + 1, places), unit)});
  return call_expr("-", value.type, {value, rest});
}

Expr descending_quantile(Call call, const std::function<Expr(Call)>& add, uint32_t at, PlanBuilder* builder) {
  const Expr value = call.arguments[0];
  if (call.function == "quantile_disc" || value.has_type(TypeKind::kText)) {
    call.arguments[0] = entry_text(sort_entry(value, {{builder->keys().collated(value), true}}), *builder);
    const Expr entry = call_expr("cast_json", {TypeKind::kJson}, {add(std::move(call))});
    return builder->keys().element(
        in_form_of_type(call_expr("list_extract", value.type, {entry, integer_expr(2)}), false));
  }
  Expr& fraction = call.arguments[1];
  if (double share = 0; fraction.type.is_number() && absl::SimpleAtod(fraction.text, &share) && share <= 1) {
    const int places = fraction.type.is_floating() ? 15 : fraction.type.scale;
    fraction = bind_literal(
        {.text = absl::StrFormat("%.*f", places, 1 - share), .type = rows::Type::kDecimal, .at = at}, builder);
  }
  return add(std::move(call));
}

// If the call is the mean of dates or timestamps, makes it the sum of their microseconds, and returns the mean's type.
std::optional<DataType> averaged_time(Call* call, uint32_t at, PlanBuilder* builder) {
  if (call->function != "avg" || call->arguments.size() != 1) return std::nullopt;
  const DataType type = call->arguments[0].type;
  if (!type.is_timestamp() && type.kind != TypeKind::kDate) return std::nullopt;
  const Expr micros = bind_function("epoch_us", call->arguments, at, builder);
  call->function = "sum";
  call->arguments = {cast_to_type(micros, DataType::decimal(kDecimalTypeDigits, 0), at, builder)};
  return type.has_zone() ? types::kTimestampUtc : types::kTimestamp;
}

// The sum is exact, since a double lacks the digits for microseconds.
Expr mean_time(Call sum, const DataType& type, const std::function<Expr(Call)>& add, uint32_t at,
               PlanBuilder* builder) {
  Call count = sum;
  count.function = "count";
  const Expr mean = call_expr("numeric_quotient", types::kNumeric, {add(std::move(sum)), add(std::move(count))});
  Expr time = bind_function("epoch_us", {cast_to_type(mean, types::kBigint, at, builder)}, at, builder);
  return type.has_zone() ? bind_function("timezone", {text_expr("UTC"), std::move(time)}, at, builder) : time;
}
}  // namespace

bool is_window_call(const Syntax& tree) { return is_call_of(tree, rows::kOverCall); }

bool is_aggregate_call(const Syntax& tree) {
  if (tree.kind != Syntax::Kind::kCall || is_window_call(tree)) return false;
  const Syntax& function = *rows::clauses_of(tree).function;
  return function.kind == Syntax::Kind::kCall &&
         (rows::is_aggregate_name(verb_function(function.text)) || function.text == "mode" || function.text == "mad" ||
          function.text == "histogram");
}

DataType aggregate_type(const Call& call, uint32_t at, PlanBuilder* builder) {
  const std::string& name = call.function;
  const bool takes_two = takes_fraction(name) || name.starts_with("arg_") || name == "string_agg";
  const bool has_limit = call.arguments.size() == size_t{2} + takes_two && (name == "list" || name == "string_agg");
  if (call.arguments.size() != size_t{1} + takes_two && !has_limit && !(name == "count" && call.arguments.empty())) {
    builder->fail(at, "`" + name + (takes_two ? "` takes two arguments" : "` takes one argument"),
                  call.is_extreme() ? "for the values of one row, use least() or greatest()" : "");
    return types::kAny;
  }
  if (!builder->rules->has_column_types) return released::aggregate_type(name, call.arguments);
  std::vector<DataType> arguments;
  for (const Expr& argument : call.arguments) arguments.push_back(argument.type);
  const bool adds_times = call.adds_values() && arguments[0].kind == TypeKind::kTime;
  if (adds_times && builder->rules->samples_times_of_day) arguments[0].kind = TypeKind::kDuration;
  DataType type = aggregate_result_type(name, arguments);
  const bool is_exact =
      type.is_floating() && !arguments.empty() && arguments[0].spelling != DataType::Spelling::kCanonical;
  if (is_exact || type.is_nested() || (type.is_number() && type.is_inferred))
    type.spelling = DataType::Spelling::kVarious;
  return type;
}

// The result has the name and the arguments that the verbs expect.
Call Binder::call_with_arguments(const rows::CallClauses& clauses, Block* block) {
  const Syntax& function = *clauses.function;
  Call call{.function = verb_function(function.text), .is_distinct = function.distinct};
  if (call.function.starts_with("value_"))
    builder_.fail(function.at, "`" + call.function + "` is an aggregate of the verb stats",
                  "in SQL, quantile(x, 0.5) and quantile_cont(x, 0.5) are exact");
  const bool counts_rows =
      call.function == "count" && function.arguments.size() == 1 && function.arguments[0].kind == Syntax::Kind::kStar;
  for (const Syntax& argument : function.arguments) {
    if (is_call_of(argument, "row") && call.function == "count" && call.is_distinct) {
      std::vector<Expr> values;
      for (const Syntax& member : argument.arguments) values.push_back(value(member, block));
      call.arguments.push_back(builder_.keys().row_key(std::move(values)));
    } else if (!counts_rows) {
      const Expr given = value(argument, block);
      call.arguments.push_back(call.adds_values() ? given : with_calendar_days(given, &builder_));
    }
  }
  call.order = order_of(clauses.argument_order, block, call.is_distinct);
  if (function.text == "mode" && call.arguments.empty() && call.order.size() == 1)
    call.arguments = {value(*clauses.argument_order[0].value, block)};
  if (function.text.starts_with("percentile_") && call.order.size() == 1) {
    if (call.order[0].descending)
      builder_.fail(function.at, "a descending percentile is not supported", "order by -x, and negate the result");
    call.arguments.insert(call.arguments.begin(), value(*clauses.argument_order[0].value, block));
  }
  if (!takes_order(call.function, *builder_.rules)) call.order.clear();
  if (builder_.rules->aggregates_keep_nulls) call.ignores_nulls = clauses.ignores_nulls || function.text == "any_value";
  if (clauses.filter != nullptr) call.filter = {regrouped(condition(*clauses.filter, block), *block)};
  if (call.function == "count_distinct")
    call = {.function = "count", .arguments = call.arguments, .is_distinct = true, .filter = call.filter};
  if (call.arguments.empty()) return call;
  unwrap_lengths(call.function, &call.arguments, &builder_);
  if (call.function == "string_agg" && call.arguments.size() == 1) call.arguments.push_back(text_expr(","));
  const bool tests_values = function.text.starts_with("bool_") || function.text == "every";
  if (tests_values) call.arguments[0] = test_expr("cast_boolean", {call.arguments[0]});
  if (call.function == "sum" && call.arguments[0].has_type(TypeKind::kBoolean))
    call.arguments[0] = call_expr("cast_integer", types::kBigint, {call.arguments[0]});
  if (call.adds_values() && call.arguments[0].has_type(TypeKind::kFloat))
    call.arguments[0] = recast(call.arguments[0], types::kDouble, builder_);
  if (call.function == "string_agg") call.arguments[0] = recast(call.arguments[0], types::kText, builder_);
  // Months differ in length, so these refuse an interval that has some.
  if (call.adds_values() && call.arguments[0].has_type(TypeKind::kInterval))
    call.arguments[0] =
        call_expr("cast_duration", types::kDuration, {call_expr("cast_text", types::kText, {call.arguments[0]})});
  if (call.function == "list" || call.function == "string_agg")
    call.arguments[0] = builder_.keys().missing_as_null(call.arguments[0]);
  if (call.function == "approx_distinct" && builder_.rules->has_column_types)
    call.arguments[0] = builder_.keys().group_key(call.arguments[0]);
  if (call.is_extreme() || call.function.starts_with("arg_")) {
    const size_t place = std::min<size_t>(call.function.starts_with("arg_") ? 1 : 0, call.arguments.size() - 1);
    call.arguments[place] = ordered_value(call.arguments[place]);
    call.is_distinct &= call.arguments.size() > place + 1;
    break_ties_by_order(&call, builder_);
  }
  const bool takes_constant = call.function == "string_agg" || takes_fraction(call.function);
  if (takes_constant && call.arguments.size() == 2 && !call.arguments[1].is_literal())
    builder_.fail(call.arguments[1].at, "the second argument of `" + function.text + "` must be a literal", "");
  return call;
}

std::vector<SortKey> Binder::order_of(const std::vector<rows::OrderKey>& keys, Block* block, bool is_distinct) {
  std::vector<SortKey> order;
  for (const rows::OrderKey& key : keys) {
    const Expr written = value(*key.value, block);
    Expr bound = ordered_value(is_distinct ? written : written_sort_key(written, &builder_));
    if (!uses_only(bound, {})) order.push_back({std::move(bound), key.descending, key.nulls_first});
  }
  return order;
}

// The median absolute deviation is the median of each value's distance from the median of its group.
void Binder::measure_from_median(Call* call, uint32_t at, Block* block) {
  const auto has_sets = [](const Syntax& key) {
    return is_call_of(key, "rollup") || is_call_of(key, "cube") || is_call_of(key, "grouping sets");
  };
  if (call->is_distinct || std::ranges::any_of(block->select->group_by, has_sets))
    builder_.fail(at, "`mad` is not supported with DISTINCT or with grouping sets",
                  "write one query for each grouping");
  Expr value = cast_to_type(call->arguments[0], types::kDouble, at, &builder_);
  for (const Expr& condition : call->filter) value = only_if(condition, value);
  const Expr middle = builder_.new_column("median", types::kDouble);
  Relation over{.kind = Relation::Kind::kOver,
                .at = at,
                .inputs = {block->table.relation},
                .calls = {{.id = middle.column, .function = "median", .arguments = {value}}}};
  for (const GroupKey& key : block->keys) over.partition.push_back(builder_.keys().group_key(key.value));
  block->table.relation = builder_.make(std::move(over));
  *call = {.function = "median", .arguments = {wrapped("abs", call_expr("-", types::kDouble, {value, middle}))}};
}

// Adds what the call needs to *calls, and returns its value in terms of their results.
Expr Binder::aggregate_call(const Syntax& tree, std::vector<Call>* calls, Block* block) {
  Call call = call_with_arguments(rows::clauses_of(tree), block);
  if (call.is_distinct && call.arguments.empty()) builder_.fail(tree.at, "DISTINCT needs a value", "name a column");
  if (call.function == "mad" && call.arguments.size() == 1) measure_from_median(&call, tree.at, block);
  const std::optional<DataType> time = averaged_time(&call, tree.at, &builder_);
  if (!ranks_values(call)) aggregate_type(call, tree.at, &builder_);
  if (builder_.failed()) return {};
  const Expr arguments = all_of(call.arguments);
  if (block->outer != nullptr && !uses_only(arguments, {}) && !uses_any(arguments, columns_of(*block->table.relation)))
    builder_.fail(tree.at, "an aggregate of only the enclosing query's columns is not supported",
                  "compute it in that query");
  const auto add = [&](Call each) { return filtered_call(std::move(each), *block->table.relation, calls, tree.at); };
  if (time) return mean_time(std::move(call), *time, add, tree.at, &builder_);
  if (counts_from_top(call, rows::clauses_of(tree), *builder_.rules))
    return descending_quantile(std::move(call), add, tree.at, &builder_);
  const auto in_scripts = [&](Call each) { return keeping_nulls(std::move(each), add, tree.at, &builder_); };
  return written_aggregate(std::move(call), in_scripts, tree.at, &builder_);
}

Expr keeping_nulls(Call call, const std::function<Expr(Call)>& add, uint32_t at, PlanBuilder* builder) {
  const bool keeps_nulls = !std::exchange(call.ignores_nulls, false) && builder->rules->aggregates_keep_nulls;
  if (keeps_nulls && call.picks_by_order()) {
    call.is_distinct = false;
    Call has_value = call;
    has_value.arguments = {is_not_null(call.arguments[0])};
    const Expr value = add(std::move(call));
    return only_if(add(std::move(has_value)), value);
  }
  if (!keeps_nulls || call.function != "list") return add(std::move(call));
  const DataType type = aggregate_type(call, at, builder);
  const Expr value = call.arguments[0];
  // Distinct values are sorted afterwards, because the aggregate sees only their JSON.
  const std::vector<SortKey> order = call.is_distinct ? std::exchange(call.order, {}) : std::vector<SortKey>();
  for (const SortKey& key : order)
    if (builder->keys().missing_as_null(key.value) != builder->keys().collated(value))
      builder->fail(key.value.at, "with DISTINCT, an aggregate can only be ordered by its argument", "");
  call.arguments[0] =
      call_expr("as_element", {TypeKind::kJson}, {call.is_distinct ? builder->keys().group_key(value) : value});
  Expr list = add(std::move(call));
  list.type = type;
  if (order.empty()) return list;
  const SortKey& key = order[0];
  if (value.type.collation == DataType::Collation::kVersions)
    list = call_expr("collate", type, {list, text_expr("versions")});
  const Expr nulls = text_expr(key.nulls_first ? "nulls first" : "nulls last");
  return bind_function("list_sort", {list, text_expr(key.descending ? "desc" : "asc"), nulls}, at, builder);
}

Expr Binder::filtered_call(Call call, const Relation& rows, std::vector<Call>* calls, uint32_t at) {
  const DataType type = ranks_values(call) ? types::kAny : aggregate_type(call, at, &builder_);
  for (const Expr& condition : std::exchange(call.filter, {})) {
    if (call.arguments.empty()) call.arguments = {integer_expr(1)};
    Expr& counted = call.function.starts_with("arg_") ? call.arguments[1] : call.arguments[0];
    const Expr key = builder_.keys().collated(counted);
    counted = only_if(condition, counted);
    for (SortKey& order : call.order)
      if (call.is_distinct && order.value == key) order.value = builder_.keys().collated(counted);
  }
  const std::string name = call.function;
  if (ranks_values(call)) return ranking_call(std::move(call), calls, at);
  if (!call.order.empty() && builder_.rules->has_column_types &&
      (rows.is_live || rows.has_changes || builder_.will_emit_changes))
    return ordered_call(std::move(call), type, calls, at);
  if (name == "median" || name.starts_with("quantile_")) return quantile_call(std::move(call), type, calls, at);
  if (name == "list" || name == "string_agg") return list_call(std::move(call), calls, at);
  const Expr result = add_call(std::move(call), type, calls);
  return finished_aggregate(name, result, &builder_);
}

Expr finished_aggregate(const std::string& function, Expr result, PlanBuilder* builder) {
  if (function == "min" || function == "max") return builder->keys().uncollated(std::move(result));
  const bool interpolates = function == "median" || function == "quantile_cont" || function == "approx_quantile";
  if (!interpolates || !result.type.is_final() || result.type.is_numeric() || result.type.is_interval()) return result;
  const DataType type = result.type;
  return type.is_floating() ? call_expr("cast_float", type, {std::move(result)})
                            : conversion_expr("cast_to", std::move(result), type);
}

Expr Binder::add_call(Call call, DataType type, std::vector<Call>* calls) {
  for (auto [known, end] = call_ids_.equal_range(call.arguments); known != end; ++known) {
    const auto other = std::ranges::lower_bound(*calls, known->second, {}, &Call::id);
    if (other != calls->end() && other->id == known->second && other->function == call.function &&
        other->is_distinct == call.is_distinct && other->order == call.order && other->filter == call.filter &&
        other->frame == call.frame && other->ignores_nulls == call.ignores_nulls)
      return builder_.column(other->id);
  }
  call.id = builder_.new_column(call.function, type).column;
  call_ids_.emplace(call.arguments, call.id);
  calls->push_back(std::move(call));
  return builder_.column(calls->back().id);
}

// The quantiles of the verbs are approximate, so these are picked from the sorted values.
Expr Binder::quantile_call(Call call, const DataType& result_type, std::vector<Call>* calls, uint32_t at) {
  if (call.function == "median") call.arguments.push_back(literal_expr(DataType::decimal(2, 1), "0.5"));
  const Expr fraction = call.arguments[1];
  double number = -1;
  if (!fraction.type.is_number() || !absl::SimpleAtod(fraction.text, &number) || number > 1)
    builder_.fail(fraction.at, "expected a number from 0 to 1", "write quantile_cont(x, 0.95)");
  const DataType type = call.arguments[0].type;
  const auto pick = [&](std::string_view function) {
    return add_call({.function = std::string(function), .arguments = call.arguments, .is_distinct = call.is_distinct},
                    type, calls);
  };
  const bool is_discrete = type.kind == TypeKind::kText ||
                           (type.is_final() && result_type.kind == TypeKind::kAny && builder_.rules->has_column_types);
  if (call.function == "quantile_disc" || is_discrete) return pick(kValueReaching);
  const auto apply = [&](const char* function, std::vector<Expr> arguments) {
    return bind_function(function, std::move(arguments), at, &builder_);
  };
  const Expr below = pick(kValueBelow), above = pick(kValueAbove);
  Call counted{.function = "count", .arguments = {call.arguments[0]}, .is_distinct = call.is_distinct};
  if (builder_.rules->accumulates_live_values) {
    counted.function = kValueCount;
    counted.arguments = call.arguments;
  }
  const Expr count = add_call(std::move(counted), types::kBigint, calls);
  const Expr place = apply("*", {fraction, apply("-", {count, integer_expr(1)})});
  const Expr share = apply("-", {place, apply("floor", {place})}),
             weight = call_expr("cast_float", types::kDouble, {share});
  if (result_type.is_final()) {
    const Expr distance = call_expr("-", types::kAny, {above, below});
    const Expr step = call_expr("*", types::kAny, {distance, result_type.kind == TypeKind::kDecimal ? share : weight});
    Expr value = call_expr("+", result_type, {below, step});
    if (result_type.kind == TypeKind::kDecimal && !result_type.is_numeric())
      value = truncated(value, result_type.scale);
    if (result_type.is_floating() && builder_.rules->keeps_exact_floats) {  // A step from an infinity would give NaN.
      const Expr is_stuck = all_of({test_expr("not", {apply("isfinite", {below})}), apply("isfinite", {above})});
      value = call_expr("case", result_type, {any_of({test_expr("=", {below, above}), is_stuck}), below, value});
    }
    return finished_aggregate("median", std::move(value), &builder_);
  }
  const Expr distance =
      type.kind == TypeKind::kDate ? call_expr("-", types::kDuration, {above, below}) : apply("-", {above, below});
  return apply("+", {below, apply("*", {distance, weight})});
}

Expr Binder::list_call(Call call, std::vector<Call>* calls, uint32_t at) {
  const std::string name = call.function;
  const DataType type = aggregate_type(call, at, &builder_);
  if (call.arguments.size() > (name == "list" ? 1 : 2)) builder_.fail(at, "`" + name + "` has too many arguments", "");
  Call count = call;
  count.function = "count";
  count.arguments.resize(1);
  const uint32_t most = most_list_values(*builder_.rules);
  const bool has_json = call.arguments[0].has_type(TypeKind::kJson);
  call.arguments.push_back(integer_expr(most));
  const Expr list = add_call(std::move(call), type, calls), wanted = add_call(std::move(count), types::kBigint, calls);
  Expr whole = whole_list(name, list, wanted, *builder_.rules);
  if (name != "list" || has_json || most == Aggregation::kMostValues) return whole;
  // The verbs keep a date both as a number and as a text, so they may have cut a list that is short as JSON.
  return call_expr("limited", list.type,
                   {std::move(whole), wanted, call_expr("len", types::kBigint, {list}),
                    text_expr("values of this size are more than list can hold")});
}

// A frame, and rows that arrive or change, cannot be sorted before the aggregate, so each value carries its place.
Expr Binder::ordered_call(Call call, const DataType& type, std::vector<Call>* calls, uint32_t at) {
  const Expr value = call.arguments[0];
  for (const SortKey& key : call.order)
    if (call.is_distinct && key.value != builder_.keys().collated(value))
      builder_.fail(key.value.at, "with DISTINCT, an aggregate can only be ordered by its argument", "");
  const Expr entry = sort_entry(call.is_distinct ? builder_.keys().group_key(value) : value, call.order);
  if (call.picks_by_order())
    return add_call({.function = call.function == "first" ? "arg_min" : "arg_max",
                     .arguments = {value, entry_text(entry, builder_)},
                     .filter = call.filter,
                     .frame = call.frame},
                    type, calls);
  const Expr entries = list_call({.function = "list",
                                  .arguments = {entry},
                                  .is_distinct = call.is_distinct,
                                  .filter = call.filter,
                                  .frame = call.frame},
                                 calls, at);
  const Expr values = call_expr("entry_values", call.function == "list" ? type : types::kAny, {entries});
  return call.function == "list" ? values : call_expr("array_to_string", type, {values, call.arguments.at(1)});
}

Expr Binder::ranking_call(Call call, std::vector<Call>* calls, uint32_t at) {
  const std::string name = call.function;
  const bool counts = name == "mode" || name == "histogram";
  if (!builder_.rules->has_column_types) fail_without_types(at, "this form of `" + name + "`", &builder_);
  if (counts && call.arguments.size() != 1)
    builder_.fail(at, "`" + name + "` takes one argument", "for bins, write histogram(width_bucket(x, 0, 100, 10))");
  if (call.is_distinct)
    builder_.fail(at, "DISTINCT is not supported in this call", "select the distinct rows in a subquery");
  if (builder_.failed()) return {};
  const Expr value = builder_.keys().missing_as_null(call.arguments[0]),
             most = integer_expr(most_list_values(*builder_.rules));
  const DataType type = value.type;
  if (name == "mode")
    return add_call({.function = std::string(kModeCall), .arguments = {value}}, builder_.keys().group_key(value).type,
                    calls);
  if (counts) {
    if (type.is_nested()) builder_.fail(at, "the keys of a map cannot be lists or structs", "cast them to text");
    const Expr entries =
        add_call({.function = std::string(kFrequenciesCall), .arguments = {value, most}}, types::kAny, calls);
    const Expr count =
        add_call({.function = std::string(kFrequencyCountCall), .arguments = {value}}, types::kBigint, calls);
    return map_of_pairs(call_expr("entry_values", types::kAny, {whole_list(name, entries, count, *builder_.rules)}),
                        type, types::kBigint);
  }
  const int64_t count = integer_of(call.arguments.back()).value_or(0);
  if (count < 1 || std::cmp_greater(count, most_list_values(*builder_.rules)))
    builder_.fail(call.arguments.back().at, "expected a number of values from 1 to " + most.text,
                  "for the values of one row, use least() or greatest()");
  const Expr& key = call.arguments[call.arguments.size() - 2];
  const bool has_order_form = value.is_call("collate") && builder_.keys().has_order_form(type);
  const Expr shown = has_order_form ? builder_.keys().uncollated(value) : value;
  const Expr entry = only_if(is_not_null(key), sort_entry(shown, {{key, name.ends_with("max")}}));
  const Expr entries = add_call({.function = std::string(kFirstEntriesCall), .arguments = {entry, integer_expr(count)}},
                                types::kAny, calls);
  return call_expr("entry_values", list_type(type), {whole_list(name, entries, integer_expr(count), *builder_.rules)});
}
}  // namespace rs::sql
