#include "sql/optimize/event_order.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "base/rules.h"
#include "sql/algebra/time_difference.h"
#include "sql/bind/binder.h"
#include "sql/optimize/conditions.h"

namespace rs::sql {
namespace {
// The conditions of a CASE only choose among values.
bool derives_from(const Expr& value, const ColumnSet& columns) {
  if (value.is_column()) return columns.contains(value.column);
  for (size_t i = 0; i < value.arguments.size(); ++i) {
    const bool is_condition = value.is_call("case") && i % 2 == 0 && i + 1 < value.arguments.size();
    if (!is_condition && derives_from(value.arguments[i], columns)) return true;
  }
  return false;
}

bool may_be_unix_time(const Expr& value) {
  return value.has_type(TypeKind::kAny) || (value.type.is_inferred && value.type.is_number());
}

bool declares_event_time(const TimeWindow& window) {
  return window.options.contains("delay") || window.options.contains("idle") || window.options.contains("late");
}

void add_other_times(const Relation& relation, const PlanBuilder& builder, ColumnSet* others) {
  for (const Output& output : relation.outputs)
    if (builder.facts(output.id).is_beside_watermark || derives_from(output.value, *others)) others->insert(output.id);
  for (const Call& call : relation.calls) {
    if (call.arguments.empty()) continue;
    const Expr& value = call.arguments[0];
    const bool is_of_other_row =
        relation.kind == Relation::Kind::kOver && value.is_column() && builder.facts(value.column).delay_micros;
    if (is_of_other_row || derives_from(value, *others)) others->insert(call.id);
  }
  if (relation.kind == Relation::Kind::kTimeWindow && !relation.order.empty() &&
      !declares_event_time(relation.window) && derives_from(relation.order[0].value, *others))
    others->insert({relation.window.start, relation.window.end});
}

// True if the value is null whenever all of these columns are. A CASE is assumed to deal with that.
bool shares_nulls(const Expr& value, const ColumnSet& columns) {
  if (value.is_column()) return columns.contains(value.column);
  const auto is_null = [&columns](const Expr& argument) { return shares_nulls(argument, columns); };
  if (value.is_call("coalesce") || value.is_call("greatest") || value.is_call("least"))
    return std::ranges::all_of(value.arguments, is_null);
  return !value.is_call("case") && std::ranges::any_of(value.arguments, is_null);
}

// Each set holds the columns that one relation makes null together, unless a condition has removed those rows.
using NullColumns = std::set<ColumnSet>;

NullColumns null_columns_after(const Relation& relation, NullColumns of_inputs) {
  const bool filters = relation.kind == Relation::Kind::kFilter || relation.join == JoinKind::kInner;
  NullColumns sets;
  for (ColumnSet columns : of_inputs) {
    const auto rejects = [&columns](const Expr& condition) { return rejects_nulls(condition, columns); };
    if (filters && std::ranges::any_of(conjuncts_of(all_of(relation.conditions)), rejects)) continue;
    for (const Output& output : relation.outputs)
      if (shares_nulls(output.value, columns)) columns.insert(output.id);
    for (const Call& call : relation.calls)
      if (!call.arguments.empty() && shares_nulls(call.arguments[0], columns)) columns.insert(call.id);
    sets.insert(std::move(columns));
  }
  return sets;
}

ColumnSet unmatched_columns(const Relation& relation) {
  return relation.is_join() && relation.join == JoinKind::kLeft ? columns_of(*relation.inputs[1]) : ColumnSet();
}

// True if the value is null in the rows in which some relation makes its `null_columns` null.
bool can_be_null(const Expr& value, const RelationPtr& rows, ColumnSet (*null_columns)(const Relation&)) {
  std::map<const Relation*, NullColumns> known;
  for (const RelationPtr& relation : in_dependency_order({rows})) {
    NullColumns sets;
    for (const RelationPtr& input : relation->inputs)
      sets.insert(known.at(input.get()).begin(), known.at(input.get()).end());
    if (ColumnSet own = null_columns(*relation); !own.empty()) sets.insert(std::move(own));
    known.emplace(relation.get(), null_columns_after(*relation, std::move(sets)));
  }
  return std::ranges::any_of(known.at(rows.get()), [&](const ColumnSet& each) { return shares_nulls(value, each); });
}
}  // namespace

bool is_other_time(const Expr& time, const RelationPtr& rows, const PlanBuilder& builder) {
  if (!builder.rules->has_one_event_time || !rows->is_live || !builder.has_live_source) return false;
  // One half of a full join has no time in any row, so its partitions would never advance.
  if (builder.rules->bounds_live_joins && can_be_null(time, rows, null_outputs)) return true;
  ColumnSet others;
  for (const RelationPtr& relation : in_dependency_order({rows})) add_other_times(*relation, builder, &others);
  return derives_from(time, others);
}

bool has_other_time(const Relation& windows, const PlanBuilder& builder) {
  RS_CHECK(windows.kind == Relation::Kind::kTimeWindow, "the relation adds the bounds of windows");
  return !windows.order.empty() && !declares_event_time(windows.window) &&
         is_other_time(windows.order[0].value, windows.input(), builder);
}

bool only_appends(const RelationPtr& rows, const PlanBuilder& builder) {
  using enum Relation::Kind;
  const Relation& relation = *rows;
  if (!relation.is_live) return true;
  if (relation.has_changes || relation.is_reversed || uses_now(all_of(relation.conditions))) return false;
  if (relation.kind == kScan) return true;
  const auto appends = [&builder](const RelationPtr& input) { return only_appends(input, builder); };
  if (!(relation.as_of == AsOf::kNow ? appends(relation.input()) : std::ranges::all_of(relation.inputs, appends)))
    return false;
  const auto is_bound = [&builder](const Expr& key) { return key.is_column() && builder.facts(key.column).bounds; };
  switch (relation.kind) {
    case kAggregate:
      return relation.calls.empty() || std::ranges::any_of(relation.outputs, is_bound, &Output::value);
    case kTop:
      return std::ranges::any_of(relation.partition, is_bound);
    case kOver:
      return follows_event_order(relation, builder);
    case kTimeWindow:
      return !relation.window.options.contains("late") && !relation.window.options.contains("emit") &&
             !has_other_time(relation, builder);
    case kTemporalJoin:
      return relation.order.empty() || !is_other_time(relation.order[0].value, relation.input(), builder);
    case kJoin:
      return !emits_unmatched(type_of_verb(relation.join)) || !relation.inputs[1]->is_live ||
             has_span_of_time(relation, builder);
    default:
      return true;
  }
}

bool has_span_of_time(const Relation& join, const PlanBuilder& builder) {
  return join.inputs[0]->is_live && join.inputs[1]->is_live &&
         std::ranges::any_of(time_differences(join.conditions, columns_of(*join.inputs[0])),
                             [&](const TimeDifference& each) {
                               return !is_other_time(each.left, join.inputs[0], builder) &&
                                      !is_other_time(each.right, join.inputs[1], builder);
                             });
}

bool follows_event_order(const Relation& over, const PlanBuilder& builder) {
  RS_CHECK(over.kind == Relation::Kind::kOver, "the relation has window functions");
  if (!over.order.empty()) {
    const Expr& first = over.order[0].value;
    const bool needs_time = !builder.rules->ranks_numbers_as_values || builder.appending_windows.contains(over.at);
    const bool is_like_time =
        first.has_type(TypeKind::kDate) || first.type.is_timestamp() || (needs_time && may_be_unix_time(first));
    // Without a declared watermark, a file need not be in any order.
    const bool may_be_time =
        (is_like_time && builder.has_live_source) || (first.is_column() && builder.facts(first.column).delay_micros);
    if (over.order[0].descending || !may_be_time) return false;
    if (is_other_time(first, over.input(), builder)) return false;
    if (builder.rules->has_one_event_time && can_be_null(first, over.input(), unmatched_columns)) return false;
  }
  return std::ranges::none_of(over.calls, [&over](const Call& call) {
    const bool has_frame = !is_ranking_or_offset(call.function) || call.function.ends_with("_value");
    return call.function == "percent_rank" || call.function == "cume_dist" || call.function == "ntile" ||
           (has_frame &&
            (call.frame ? call.frame->end.kind == rows::FrameBound::Kind::kUnboundedFollowing : over.order.empty()));
  });
}

std::vector<AssumedTime> assumed_times(const std::vector<RelationPtr>& roots, const PlanBuilder& builder) {
  const auto is_bound = [&builder](const Expr& key) { return key.is_column() && builder.facts(key.column).bounds; };
  std::vector<AssumedTime> found;
  for (const RelationPtr& over : in_dependency_order(roots)) {
    if (over->kind != Relation::Kind::kOver || !over->is_live || over->order.empty()) continue;
    const Expr& first = over->order[0].value;
    if (!may_be_unix_time(first) || (first.is_column() && builder.facts(first.column).delay_micros)) continue;
    if (!builder.rules->ranks_numbers_as_values || std::ranges::any_of(over->partition, is_bound) ||
        !only_appends(over, builder))
      continue;
    found.push_back({over->at, first.is_column() ? "`" + builder.facts(first.column).name + "`" : "the value"});
  }
  return found;
}
}  // namespace rs::sql
