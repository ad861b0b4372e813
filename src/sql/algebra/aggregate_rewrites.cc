// Aggregates that `stats` has no accumulator for: those with ORDER BY, mode and the like, and some exact quantiles and
// aggregates with DISTINCT. Each kind is computed by an aggregate of its own, and the results are joined by their keys.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "sql/algebra/keys.h"
#include "sql/algebra/rewrites.h"

namespace rs::sql {
namespace {
bool is_quantile(const Call& call) { return call.function.starts_with("value_"); }

// What must be done to the rows before the aggregate.
enum class Preparation : uint8_t { kNothing, kNumberValues, kCountValues, kNumberEntries };

Preparation preparation_of(const Call& call) {
  if (call.function == kModeCall || call.function == kFrequenciesCall || call.function == kFrequencyCountCall)
    return Preparation::kCountValues;
  if (call.function == kFirstEntriesCall) return Preparation::kNumberEntries;
  return is_quantile(call) ? Preparation::kNumberValues : Preparation::kNothing;
}

bool is_prepared(const Call& call) { return preparation_of(call) != Preparation::kNothing; }

bool share_input(const Call& a, const Call& b) {
  if (a.is_distinct != b.is_distinct || preparation_of(a) != preparation_of(b) || a.order != b.order) return false;
  return (!a.is_distinct && !is_prepared(a)) || a.arguments.at(0) == b.arguments.at(0);
}

bool differ_in_fraction(const Call& a, const Call& b) {
  return is_quantile(a) && !a.is_distinct && a.arguments.at(1) != b.arguments.at(1);
}

void count_values_plainly(std::vector<Call>* calls) {
  for (Call& call : *calls) {
    if (call.function != kValueCount) continue;
    call.function = "count";
    call.arguments.pop_back();
  }
}

// An aggregate while its input is being prepared.
struct GroupedCalls {
  RelationPtr input;
  std::vector<Output> keys;
  std::vector<Call> calls;
};

// Null stays among the values, so that no group disappears.
void remove_duplicates(GroupedCalls* group, uint32_t at, PlanBuilder* builder) {
  std::vector<Output> distinct;
  for (Output& key : group->keys) key.value = builder->define(key.value, &distinct);
  const Expr argument = group->calls[0].arguments[0],
             value = builder->define(builder->keys().group_key(argument), &distinct);
  for (Call& call : group->calls) {
    for (SortKey& key : call.order) {
      if (key.value != builder->keys().collated(argument))
        builder->fail(key.value.at, "with DISTINCT, an aggregate can only be ordered by its argument", "");
      key.value = builder->keys().collated(value);
    }
    call.arguments[0] = value;
    call.is_distinct = false;
  }
  group->input = builder->aggregate(group->input, std::move(distinct), {}, at);
}

void number_values(GroupedCalls* group, uint32_t at, PlanBuilder* builder) {
  const Expr value = group->calls[0].arguments[0];
  const Expr number = builder->new_column("row_number", types::kBigint);
  const Expr count = builder->new_column("count", types::kBigint), one = integer_expr(1);
  const Frame all{.end = {rows::FrameBound::Kind::kUnboundedFollowing}};
  Relation over{.kind = Relation::Kind::kOver,
                .at = at,
                .inputs = {group->input},
                .calls = {{.id = number.column, .function = "row_number"},
                          {.id = count.column, .function = "count", .arguments = {value}, .frame = all}},
                .order = {{builder->keys().collated(value)}}};
  for (const Output& key : group->keys) over.partition.push_back(key.value);
  const auto apply = [](const char* function, std::vector<Expr> arguments) {
    return call_expr(function, types::kNumeric, std::move(arguments));
  };
  for (Call& call : group->calls) {
    if (!is_quantile(call)) continue;
    const Expr fraction = call.arguments.at(1), between = apply("*", {fraction, apply("-", {count, one})});
    const Expr place = call.function == kValueReaching
                           ? apply("greatest", {one, apply("ceil", {apply("*", {fraction, count})})})
                           : apply("+", {one, apply(call.function == kValueBelow ? "floor" : "ceil", {between})});
    call.arguments = {only_if(test_expr("=", {number, place}), value)};
    call.function = "first";
  }
  group->input = builder->make(std::move(over));
}

void count_values(GroupedCalls* group, uint32_t at, PlanBuilder* builder) {
  std::vector<Output> keys;
  for (Output& key : group->keys) key.value = builder->define(key.value, &keys);
  const Expr value = builder->define(builder->keys().group_key(group->calls[0].arguments[0]), &keys);
  const Expr count = builder->new_column("count", types::kBigint);
  group->input = builder->aggregate(group->input, std::move(keys), {{.id = count.column, .function = "count"}}, at);
  const SortKey by_value{builder->keys().collated(value)};
  for (Call& call : group->calls) {
    if (call.function == kModeCall) {
      call = {call.id, "arg_min", {value, entry_text(sort_entry(value, {{count, true}, by_value}), *builder)}};
    } else if (call.function == kFrequenciesCall) {
      const Expr pair = only_if(is_not_null(value), call_expr("list_value", types::kAny, {value, count}));
      call = {call.id, "list", {sort_entry(pair, {by_value}), call.arguments.at(1)}};
    } else {
      call = {call.id, "count", {value}};
    }
  }
}

void number_entries(GroupedCalls* group, uint32_t at, PlanBuilder* builder) {
  const Expr entry = group->calls[0].arguments[0], number = builder->new_column("row_number", types::kBigint);
  Relation over{.kind = Relation::Kind::kOver,
                .at = at,
                .inputs = {group->input},
                .calls = {{.id = number.column, .function = "row_number"}},
                .order = {{entry_text(entry, *builder)}}};
  for (const Output& key : group->keys) over.partition.push_back(key.value);
  int64_t most = 0;
  for (Call& call : group->calls) {
    most = std::max<int64_t>(most, std::stoll(call.arguments.at(1).text));
    call = {call.id, "list", {only_if(test_expr("<=", {number, call.arguments[1]}), entry), call.arguments[1]}};
  }
  // Every group keeps a row, and the optimizer can drop the others early.
  group->input = builder->filter(builder->make(std::move(over)), {test_expr("<=", {number, integer_expr(most)})});
}

// The verb's fraction is a decimal of nine digits, and another one could give another rank.
bool has_short_fraction(const Call& quantile) {
  constexpr int kMostFractionDigits = 9;
  const DataType& fraction = quantile.arguments.at(1).type;
  return !fraction.is_floating() && fraction.scale <= kMostFractionDigits;
}

// Leaves DISTINCT and the quantiles to the verb, which compares their values as it does those of min and max.
RelationPtr accumulated(GroupedCalls group, uint32_t at, PlanBuilder* builder) {
  const Keys keys = builder->keys();
  std::vector<Output> results;
  for (Call& call : group.calls) {
    if (call.is_distinct) call.arguments[0] = keys.group_key(call.arguments[0]);
    if (!is_quantile(call) || !has_collation(call.arguments[0].type)) continue;
    call.arguments[0] = keys.collated(call.arguments[0]);
    const Expr picked = builder->new_column(call.function, builder->facts(call.id).type);
    results.push_back({std::exchange(call.id, picked.column), keys.uncollated(picked)});
  }
  return builder->extend(builder->aggregate(group.input, std::move(group.keys), std::move(group.calls), at),
                         std::move(results));
}

RelationPtr aggregate_group(GroupedCalls group, bool accumulates, uint32_t at, PlanBuilder* builder) {
  if (group.calls.empty()) return builder->aggregate(group.input, std::move(group.keys), {}, at);
  if (group.calls[0].is_distinct) remove_duplicates(&group, at, builder);
  const Preparation preparation = preparation_of(group.calls[0]);
  const bool has_accumulators =
      preparation == Preparation::kNumberValues && accumulates && std::ranges::all_of(group.calls, has_short_fraction);
  count_values_plainly(&group.calls);
  if (has_accumulators) return accumulated(std::move(group), at, builder);
  if (preparation == Preparation::kNumberValues) number_values(&group, at, builder);
  if (preparation == Preparation::kCountValues) count_values(&group, at, builder);
  if (preparation == Preparation::kNumberEntries) number_entries(&group, at, builder);
  if (!group.calls[0].order.empty())
    group.input = builder->make(
        {.kind = Relation::Kind::kSort, .at = at, .inputs = {group.input}, .order = group.calls[0].order});
  for (Call& call : group.calls) call.order.clear();
  return builder->aggregate(group.input, std::move(group.keys), std::move(group.calls), at);
}

// The verb's own distinct count keeps an aggregate in one piece.
std::vector<Call> in_one_piece(std::vector<Call> calls, std::optional<TimeWindow::Kind> kind, uint32_t at,
                               PlanBuilder* builder) {
  for (Call& call : calls) {
    if (call.is_distinct && call.function == "count")
      call = {.id = call.id, .function = "count_distinct", .arguments = {builder->keys().group_key(call.arguments[0])}};
    if (kind == TimeWindow::Kind::kSession && (call.is_distinct || is_prepared(call) || !call.order.empty()))
      builder->fail(at,
                    "in sessions, exact quantiles, mode, histogram, max(x, n) and aggregates with DISTINCT or ORDER BY "
                    "are not supported",
                    "count(DISTINCT x) and approx_quantile(x, 0.5) work, and first(x) and list(x) follow the time");
  }
  return calls;
}

bool has_accumulator(const Call& call) {
  return call.order.empty() && (is_quantile(call) ? has_short_fraction(call) : !is_prepared(call));
}

bool needs_distinct_values(const Call& call) { return call.is_distinct && call.function != "count"; }

bool has_finite_accumulator(const Call& call) {
  return has_accumulator(call) && !needs_distinct_values(call) &&
         !(is_quantile(call) && has_collation(call.arguments[0].type));
}

bool has_live_changes(const Relation& input) { return input.is_live && input.has_changes; }

// True if the input may be live, and the verb can keep its values. It cannot in the windows of appended rows.
bool accumulates_live_values(const Relation& input, const std::vector<Output>& keys, const PlanBuilder& builder) {
  if (!builder.accumulates_live_values) return false;
  if (!input.has_windows || has_live_changes(input))
    return input.is_live || input.has_changes || builder.will_emit_changes;
  return input.is_live && std::ranges::none_of(keys, [](const Output& key) {
           return key.value.is_column() && (key.value.type.is_timestamp() || key.value.has_type(TypeKind::kAny));
         });
}

// True if one weighted aggregate should compute all calls. An update cannot extend it, but only rebuild it, so appended
// rows have separate aggregates. Live windows have no other way to compute quantiles.
bool fit_one_live_aggregate(const std::vector<Call>& calls, const RelationPtr& input) {
  const auto is_supported = [](const Call& call) {
    return has_accumulator(call) && !(needs_distinct_values(call) && call.function.starts_with("arg_"));
  };
  return has_live_changes(*input) && std::ranges::all_of(calls, is_supported) &&
         (input->has_windows || !reads_appended_rows({input}));
}
}  // namespace

Expr sort_entry(Expr value, const std::vector<SortKey>& order) {
  std::vector<Expr> arguments = {std::move(value)};
  for (const SortKey& key : order) {
    if (key.nulls_first) arguments.insert(arguments.end(), {boolean_expr(true), test_expr("is_null", {key.value})});
    arguments.insert(arguments.end(), {boolean_expr(key.descending), key.value});
  }
  return call_expr("sort_entry", {TypeKind::kJson}, std::move(arguments));
}

Expr entry_text(Expr entry, const PlanBuilder& builder) {
  return builder.keys().collated(call_expr("cast_text", types::kText, {std::move(entry)}));
}

RelationPtr grouped(const RelationPtr& input, const std::vector<Output>& keys, const std::vector<Call>& written,
                    uint32_t at, PlanBuilder* builder) {
  std::optional<TimeWindow::Kind> windows;
  for (const Output& key : keys)
    if (key.value.is_column() && !windows) windows = builder->facts(key.value.column).bounds;
  const bool accumulates = accumulates_live_values(*input, keys, *builder);
  // An update that adds a quantile must neither discard the values of another, nor use an older count.
  const bool splits_fractions = accumulates && input->is_live && !input->has_changes;
  std::vector<Call> calls = written;
  if (!accumulates || !input->is_live || !reads_appended_rows({input}) || input->has_windows)
    count_values_plainly(&calls);
  if (accumulates && fit_one_live_aggregate(calls, input))
    return accumulated({input, keys, in_one_piece(calls, windows, at, builder)}, at, builder);
  const auto needs_sorting = [](const Call& call) {
    return is_quantile(call) || call.function == kFirstEntriesCall || !call.order.empty();
  };
  if (windows && input->is_live && std::ranges::any_of(calls, needs_sorting))
    builder->fail(at, "in live windows, exact quantiles and max(x, n) are not supported",
                  "use approx_quantile(x, 0.5), or list(x ORDER BY x DESC)[1:n]");
  if (builder->accumulates_values && !input->is_live && !input->has_changes && !input->has_windows &&
      std::ranges::all_of(calls, has_finite_accumulator))
    return builder->aggregate(input, keys, in_one_piece(calls, windows, at, builder), at);
  std::vector<GroupedCalls> groups = {{input, keys, {}}};
  // On live input, each piece would keep and join all results again for every change.
  const bool has_pieces = std::ranges::any_of(calls, [&](const Call& call) { return !share_input(calls[0], call); });
  for (const Call& call :
       windows || (input->is_live && has_pieces) ? in_one_piece(calls, windows, at, builder) : calls) {
    auto group = std::ranges::find_if(groups, [&](const GroupedCalls& each) {
      return each.calls.empty() ||
             (share_input(each.calls[0], call) && !(splits_fractions && differ_in_fraction(each.calls[0], call)));
    });
    if (group == groups.end()) {
      group = groups.insert(group, {input, {}, {}});
      for (const Output& key : keys) builder->define(key.value, &group->keys);
    }
    group->calls.push_back(call);
  }
  RelationPtr result = aggregate_group(groups[0], accumulates, at, builder);
  for (size_t i = 1; i < groups.size() && !builder->failed(); ++i) {
    Substitution same_keys;
    for (size_t k = 0; k < keys.size(); ++k) same_keys[keys[k].id] = builder->column(groups[i].keys[k].id);
    result = builder->join(JoinKind::kInner, result, aggregate_group(groups[i], accumulates, at, builder),
                           builder->match_domain(same_keys), at);
  }
  RS_CHECK(result != nullptr, "there is at least one aggregate");
  return result;
}
}  // namespace rs::sql
