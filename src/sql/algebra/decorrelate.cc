#include "sql/algebra/decorrelate.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "sql/algebra/comparisons.h"
#include "sql/algebra/keys.h"
#include "sql/algebra/running_aggregate.h"
#include "sql/algebra/time_difference.h"

namespace rs::sql {
namespace {
bool depends_on(const Relation& relation, const ColumnSet& columns) {
  return std::ranges::any_of(relation.outer, [&](ColumnId id) { return columns.contains(id); });
}

bool own_values_use(Relation relation, const ColumnSet& columns) {
  bool uses = false;
  for_each_expr(&relation, [&](const Expr* value) { uses |= uses_any(*value, columns); });
  return uses;
}

// Over no rows, a count is 0 where a left join gives null.
Expr result_or_default(const Call& call, Expr result) {
  if (!call.function.starts_with("count") && call.function != "approx_distinct") return result;
  return call_expr("coalesce", types::kBigint, {std::move(result), integer_expr(0)});
}

// Succeeds if the subquery uses the outer columns only in its last filters, and there together with its own columns.
std::optional<Decorrelated> pull_up_conditions(const RelationPtr& inner, const ColumnSet& outer, bool allows_others,
                                               PlanBuilder* builder) {
  if (!depends_on(*inner, outer)) return Decorrelated{inner, {}};
  const bool is_filter = inner->kind == Relation::Kind::kFilter;
  // Only the copies of Binder::row_membership() pass. A list of the query, or what follows it, may fail on other rows.
  const bool is_unnest =
      inner->kind == Relation::Kind::kUnnest && derives_keys(*builder) && inner->outputs[0].value == both_booleans();
  if (!is_filter && ((inner->kind != Relation::Kind::kProject && !is_unnest) || own_values_use(*inner, outer)))
    return std::nullopt;
  std::optional<Decorrelated> found = pull_up_conditions(inner->input(), outer, allows_others, builder);
  if (!found) return std::nullopt;
  if (is_unnest) {
    found->relation = builder->with_inputs(*inner, {found->relation});
    return found;
  }
  if (is_filter) {
    const ColumnSet own = columns_of(*inner);
    ColumnSet both = outer;
    both.insert(own.begin(), own.end());
    JoinConditions split = split_conditions(inner->conditions, outer, own);
    std::vector<Expr> remaining;
    for (Expr& condition : split.others) {
      const bool is_correlated = uses_any(condition, outer);
      if (is_correlated && !(allows_others && uses_any(condition, own) && uses_only(condition, both)))
        return std::nullopt;
      (is_correlated ? found->others : remaining).push_back(std::move(condition));
    }
    found->keys.insert(found->keys.end(), split.keys.begin(), split.keys.end());
    found->relation = builder->filter(found->relation, std::move(remaining));
    return found;
  }
  std::vector<Output> outputs = inner->outputs;
  for (auto& [of_outer, of_inner] : found->keys) {
    // A column does not show that its text is compared by a collation, so the call stays in the key.
    Expr& value = of_inner.is_call("collate") ? of_inner.arguments[0] : of_inner;
    value = builder->define(value, &outputs);
  }
  Substitution passed;
  for (const ColumnId id : columns_of(all_of(found->others)))
    if (!outer.contains(id)) passed[id] = builder->define(builder->column(id), &outputs);
  for (Expr& condition : found->others) condition = substituted(condition, passed);
  found->relation = builder->project(found->relation, std::move(outputs));
  return found;
}

// Columns from further out count as those of `outer`, so that the subquery does not meet every combination of them with
// its own rows. That would gain nothing if it needed a domain, and `outer` were not restricted by such columns itself.
ColumnSet correlated_columns(const Relation& outer, const RelationPtr& inner, PlanBuilder* builder) {
  ColumnSet shared;
  const ColumnSet available = columns_of(outer);
  std::ranges::set_intersection(available, inner->outer, std::inserter(shared, shared.end()));
  if (shared == inner->outer || !derives_keys(*builder)) return shared;
  const bool is_aggregate = inner->kind == Relation::Kind::kAggregate;
  const RelationPtr& rows = is_aggregate ? inner->input() : inner;
  const bool takes_all = pull_up_conditions(rows, inner->outer, false, builder)
                             ? has_safe_outputs(*rows) && std::ranges::all_of(inner->calls, is_safe_call)
                             : !outer.outer.empty();
  return takes_all ? inner->outer : shared;
}

// Returns the input of an aggregate or a sort, if equalities and one inequality select its rows, and if sorting all of
// them is likely to cost less than forming the pairs.
std::optional<RowsInRange> rows_in_range(const RelationPtr& outer, const Relation& consumer, const ColumnSet& columns,
                                         PlanBuilder* builder) {
  constexpr double kPairsPerSortedRow = 8;
  if (!derives_keys(*builder) || !builder->may_wait_for_right(*outer) || !builder->may_wait_for_right(consumer) ||
      own_values_use(consumer, columns) || !std::ranges::all_of(consumer.calls, has_running_form) ||
      !has_safe_outputs(*consumer.input()))
    return std::nullopt;
  std::optional<Decorrelated> rows = pull_up_conditions(consumer.input(), columns, true, builder);
  if (!rows || rows->others.size() != 1) return std::nullopt;
  const std::optional<Inequality> bound = inequality_of(rows->others[0], columns, columns_of(*rows->relation));
  if (!bound || !are_alike(bound->left, bound->right)) return std::nullopt;
  if (!rows->keys.empty() && !(is_safe_operand(bound->left) && is_safe_operand(bound->right))) return std::nullopt;
  rows->others.clear();
  const double pairs = builder->join(JoinKind::kInner, outer, rows->relation, rows->conditions(), consumer.at)->rows;
  const double sorted = rows->relation->rows;
  if (outer->rows * kPairsPerSortedRow < sorted && pairs <= sorted * kPairsPerSortedRow) return std::nullopt;
  return RowsInRange{rows->relation, rows->keys, *bound};
}

// Joins the leaves of a subquery with the distinct values of the outer columns, and makes each operator above them work
// on each of those values separately.
class DomainPusher {
 public:
  DomainPusher(const RelationPtr& outer, ColumnSet columns, uint32_t at, PlanBuilder* builder)
      : builder_(*builder),
        outer_(outer),
        columns_(std::move(columns)),
        at_(at),
        domain_(builder->domain(outer, columns_, at)) {}

  Domain push(const RelationPtr& relation) {
    if (!builder_.failed() && depends_on(*relation, columns_)) {
      if (!done_.contains(relation.get())) done_.emplace(relation.get(), push_into(*relation));
      return done_.at(relation.get());
    }
    Domain copy = copy_of_domain();
    return {builder_.join(JoinKind::kInner, relation, copy.relation, {}, at_), copy.columns};
  }

 private:
  Domain copy_of_domain() {
    std::vector<Output> outputs;
    Substitution columns = copied(domain_.columns, &outputs);
    return {builder_.project(domain_.relation, std::move(outputs)), std::move(columns)};
  }

  Substitution copied(Substitution columns, std::vector<Output>* outputs) {
    for (auto& [id, value] : columns) value = builder_.define(value, outputs);
    return columns;
  }

  std::vector<Expr> same_values(const Substitution& first, const Substitution& second) const {
    std::vector<Expr> conditions;
    for (const auto& [id, value] : first)
      conditions.push_back(
          test_expr("=", {builder_.keys().identity_key(value), builder_.keys().identity_key(second.at(id))}));
    return conditions;
  }

  Domain push_into(Relation relation) {
    using enum Relation::Kind;
    if (relation.kind == kJoin) return push_into_join(std::move(relation));
    if (relation.kind == kUnion) return push_into_union(relation);
    if (relation.kind == kTemporalJoin) {
      builder_.fail(relation.at, "a temporal join cannot use the columns of an enclosing query",
                    "compare those columns in WHERE, after the join");
      return push(relation.input());
    }
    const bool has_one_row = relation.kind == kAggregate && relation.outputs.empty();
    if (const auto rows = has_one_row ? rows_in_range(outer_, relation, columns_, &builder_) : std::nullopt)
      return aggregate_range(*rows, relation);
    if (relation.kind == kLimit && relation.input()->kind == kSort) {
      const RelationPtr sort = relation.input();
      const bool takes_first = relation.limit == 1 && relation.offset == 0;
      if (const auto rows = takes_first ? rows_in_range(outer_, *sort, columns_, &builder_) : std::nullopt)
        return first_row_in_range(domain_, *rows, sort->order, sort->at, &builder_);
      relation.order = sort->order;
      relation.inputs = sort->inputs;
    }
    auto [input, columns] = push(relation.input());
    relation.inputs = {input};
    const Substitution& copies = columns;
    for_each_expr(&relation, [&copies](Expr* value) { *value = substituted(*value, copies); });
    if (relation.kind == kOver || relation.kind == kLimit)
      for (const auto& [id, value] : columns) relation.partition.push_back(value);
    if (relation.kind == kLimit) return {builder_.slice(relation, relation.offset, relation.limit), columns};
    if (relation.kind == kProject || relation.kind == kAggregate) columns = copied(columns, &relation.outputs);
    return has_one_row ? with_empty_groups(std::move(relation), columns) : Domain{builder_.make(relation), columns};
  }

  Domain aggregate_range(const RowsInRange& rows, const Relation& aggregate) {
    Substitution results;
    const Domain all = running_aggregate(domain_, rows, aggregate.calls, aggregate.at, &results, &builder_);
    std::vector<Output> outputs;
    for (const Call& call : aggregate.calls) outputs.push_back({call.id, result_or_default(call, results.at(call.id))});
    Substitution columns = copied(all.columns, &outputs);
    return {builder_.project(all.relation, std::move(outputs)), std::move(columns)};
  }

  Domain with_empty_groups(Relation aggregate, const Substitution& keys) {
    std::vector<Output> outputs;
    for (Call& call : aggregate.calls) {
      const Expr result = builder_.new_column(builder_.facts(call.id).name, builder_.facts(call.id).type);
      outputs.push_back({std::exchange(call.id, result.column), result_or_default(call, result)});
    }
    const Domain all = copy_of_domain();
    Substitution columns = copied(all.columns, &outputs);
    const RelationPtr joined = builder_.join(JoinKind::kLeft, all.relation, builder_.make(std::move(aggregate)),
                                             same_values(all.columns, keys), at_);
    return {builder_.project(joined, std::move(outputs)), std::move(columns)};
  }

  Domain push_into_join(Relation join) {
    const bool right_depends = depends_on(*join.inputs[1], columns_);
    const bool only_right = right_depends && join.join == JoinKind::kInner && !depends_on(*join.inputs[0], columns_);
    const Domain first = push(join.inputs[only_right]);
    join.inputs[only_right] = first.relation;
    for (Expr& condition : join.conditions) condition = substituted(condition, first.columns);
    if (right_depends && !only_right) {
      const Domain second = push(join.inputs[1]);
      join.inputs[1] = second.relation;
      for (Expr& condition : same_values(first.columns, second.columns))
        join.conditions.push_back(std::move(condition));
    }
    return {builder_.make(std::move(join)), first.columns};
  }

  Domain push_into_union(const Relation& both) {
    std::vector<Output> unused;
    const Substitution columns = copied(domain_.columns, &unused);
    std::vector<RelationPtr> inputs;
    for (const RelationPtr& input : both.inputs) {
      const Domain pushed = push(input);
      std::vector<Output> outputs;
      for (const ColumnId id : columns_of(both)) outputs.push_back({id, builder_.column(id)});
      for (const auto& [id, value] : columns) outputs.push_back({value.column, pushed.columns.at(id)});
      inputs.push_back(builder_.project(pushed.relation, std::move(outputs)));
    }
    return {builder_.with_inputs(both, std::move(inputs)), columns};
  }

  PlanBuilder& builder_;
  const RelationPtr outer_;
  const ColumnSet columns_;
  const uint32_t at_;
  const Domain domain_;
  std::map<const Relation*, Domain> done_;
};
}  // namespace

std::vector<Expr> Decorrelated::conditions() const {
  std::vector<Expr> all;
  for (const auto& [of_outer, of_inner] : keys) all.push_back(test_expr("=", {of_outer, of_inner}));
  all.insert(all.end(), others.begin(), others.end());
  return all;
}

Decorrelated decorrelate(const RelationPtr& outer, const RelationPtr& inner, uint32_t at, PlanBuilder* builder) {
  const ColumnSet columns = correlated_columns(*outer, inner, builder);
  if (std::optional<Decorrelated> simple = pull_up_conditions(inner, columns, false, builder))
    return *std::move(simple);
  const Domain pushed = DomainPusher(outer, columns, at, builder).push(inner);
  Decorrelated result{pushed.relation, {}};
  for (const Expr& condition : builder->match_domain(pushed.columns))
    result.keys.emplace_back(condition.arguments[0], condition.arguments[1]);
  return result;
}

Decorrelated decorrelate_for_semi_join(const RelationPtr& outer, const RelationPtr& inner, uint32_t at,
                                       PlanBuilder* builder) {
  if (builder->may_wait_for_right(*outer) && builder->may_wait_for_right(*inner)) {
    std::optional<Decorrelated> simple =
        pull_up_conditions(inner, correlated_columns(*outer, inner, builder), true, builder);
    if (simple &&
        (!simple->keys.empty() || simple->others.empty() || (derives_keys(*builder) && has_safe_outputs(*inner))))
      return *std::move(simple);
  }
  if (outer->is_live && inner->is_live && builder->rules->bounds_live_joins) {  // The verb can then forget its rows.
    std::optional<Decorrelated> simple =
        pull_up_conditions(inner, correlated_columns(*outer, inner, builder), true, builder);
    if (simple &&
        (builder->settings_at(at).ttl_micros || !time_differences(simple->others, columns_of(*outer)).empty()))
      return *std::move(simple);
  }
  return decorrelate(outer, inner, at, builder);
}

RelationPtr attach_aggregate(const RelationPtr& outer, const RelationPtr& aggregate, Substitution* results,
                             PlanBuilder* builder) {
  RS_CHECK(aggregate->kind == Relation::Kind::kAggregate && aggregate->outputs.empty(), "it has exactly one row");
  const ColumnSet columns = correlated_columns(*outer, aggregate, builder);
  if (columns.empty()) return builder->join(JoinKind::kInner, outer, aggregate, {}, aggregate->at);
  if (rows_in_range(outer, *aggregate, columns, builder)) {
    const Decorrelated all = decorrelate(outer, aggregate, aggregate->at, builder);
    return builder->join(JoinKind::kLeft, outer, all.relation, all.conditions(), aggregate->at);
  }
  // The arguments move into the input, because they may use outer columns too.
  std::vector<Call> calls = aggregate->calls;
  std::vector<Output> arguments, keys;
  for (Call& call : calls) {
    for (Expr& argument : call.arguments)
      if (!argument.is_literal()) argument = builder->define(argument, &arguments);
    (*results)[call.id] = result_or_default(call, builder->column(call.id));
  }
  Decorrelated rows = decorrelate(outer, builder->project(aggregate->input(), arguments), aggregate->at, builder);
  for (auto& [of_outer, of_inner] : rows.keys) of_inner = builder->define_match_key(of_inner, &keys);
  return builder->join(JoinKind::kLeft, outer,
                       builder->aggregate(rows.relation, std::move(keys), std::move(calls), aggregate->at),
                       rows.conditions(), aggregate->at);
}
}  // namespace rs::sql
