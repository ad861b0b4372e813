// WITH RECURSIVE. The step may filter and project the rows of the last round, and join them with other tables.
#include <algorithm>
#include <utility>

#include "base/rules.h"
#include "sql/bind/binder.h"
#include "sql/bind/casts.h"
#include "sql/bind/functions.h"

namespace rs::sql {
namespace {
// The step as one filter and one projection of the last round, joined with one table that does not depend on it.
class RecursiveStep {
 public:
  RecursiveStep(RelationPtr last_round, uint32_t at, PlanBuilder* builder)
      : last_round_(std::move(last_round)), at_(at), builder_(*builder) {}

  bool is_recursive(const RelationPtr& relation) const {
    return std::ranges::count(in_dependency_order({relation}), last_round_) > 0;
  }

  void flatten(const RelationPtr& relation) {
    using enum Relation::Kind;
    if (!builder_.spend(relation->height, relation->at)) return;
    if (!is_recursive(relation)) return add_table(relation);
    if (relation == last_round_ && !std::exchange(is_used_, true)) return;
    const bool is_join =
        relation->kind == kJoin &&
        (relation->join == JoinKind::kInner ||
         (relation->join == JoinKind::kLeft && relation->conditions.empty() && has_one_row(*relation->inputs[1])));
    if (!is_join && relation->kind == kJoin && relation->join == JoinKind::kLeft && !is_recursive(relation->inputs[1]))
      return flatten_left_join(*relation);
    if (!is_join && relation->kind != kFilter && relation->kind != kProject)
      return builder_.fail(
          relation->at, "the step of WITH RECURSIVE is not supported in this form",
          "read the last round once, with WHERE, inner joins and left joins; apply other joins, subqueries, UNNEST, "
          "aggregates, window functions and random() to the other tables before, or to the result afterwards");
    for (const RelationPtr& input : relation->inputs) flatten(input);
    for (const Expr& condition : conjuncts_of(all_of(relation->conditions)))
      conditions.push_back(substituted(condition, definitions));
    for (const auto& [id, value] : relation->outputs) {
      definitions[id] = substituted(value, definitions);
      if (!builder_.spend(size_of(definitions[id]), relation->at)) return;
    }
  }

  // Applies the conditions that do not need the last round to the table, and removes them.
  void filter_table(std::vector<Expr>* all) {
    const auto needs_round = [columns = columns_of(*table)](const Expr& each) { return !uses_only(each, columns); };
    const auto own = std::ranges::stable_partition(*all, needs_round);
    table = builder_.filter(table, {own.begin(), own.end()});
    all->erase(own.begin(), own.end());
  }

  RelationPtr table;
  std::optional<Expr> left_join;  // Its condition, if the last round is joined with the table in that way.
  std::vector<Expr> conditions;
  Substitution definitions;

 private:
  void add_table(const RelationPtr& next) {
    if (left_join) return refuse_further_table(at_);
    table = table == nullptr ? next : builder_.join(JoinKind::kInner, table, next, {}, at_);
  }

  // A left join whose condition needs only the other tables can be made before the rounds.
  void flatten_left_join(const Relation& join) {
    flatten(join.inputs[0]);
    if (!builder_.rules->has_postgres_dialect) fail_without_types(join.at, "a left join in WITH RECURSIVE", &builder_);
    if (builder_.failed()) return;
    std::vector<Expr> on = conjuncts_of(substituted(all_of(join.conditions), definitions));
    if (table == nullptr) {
      table = join.inputs[1];
      filter_table(&on);
      left_join = all_of(std::move(on));
    } else if (left_join || uses_any(all_of(on), columns_of(*last_round_))) {
      refuse_further_table(join.at);
    } else {
      table = builder_.join(JoinKind::kLeft, table, join.inputs[1], std::move(on), join.at);
    }
  }

  void refuse_further_table(uint32_t at) {
    builder_.fail(at, "in WITH RECURSIVE, a left join on the last round's columns is not supported beside other tables",
                  "join the other tables with each other in a subquery, or with the result afterwards");
  }

  static bool has_one_row(const Relation& relation) {
    if (relation.kind == Relation::Kind::kProject) return has_one_row(*relation.input());
    return relation.kind == Relation::Kind::kAggregate && relation.outputs.empty();
  }

  const RelationPtr last_round_;
  const uint32_t at_;
  PlanBuilder& builder_;
  bool is_used_ = false;
};

// As in DuckDB, the start rows decide the type. Lists and structs stay as they are.
Expr in_type_of_start(Expr value, const DataType& start, uint32_t at, PlanBuilder* builder) {
  const DataType& own = value.type;
  const bool differs = own.kind != start.kind || own.scale != start.scale;
  if (!differs || start.kind == TypeKind::kAny || start.is_nested() || (own.is_integer() && start.is_integer()))
    return value;
  DataType target{.kind = start.is_integer() ? TypeKind::kInt64 : start.kind, .scale = start.scale};
  if (start.precision > 0) target.precision = kDecimalTypeDigits;
  return cast_to_type(std::move(value), target, at, builder);
}

// Later rounds may have longer numbers and other spellings than the start rows.
DataType type_of_rounds(DataType start) {
  if (start.kind == TypeKind::kNull) return types::kAny;
  if (start.is_integer() && start.kind < TypeKind::kInt32) start.kind = TypeKind::kInt32;
  if (start.precision > 0) start.precision = kDecimalTypeDigits;
  if (start.is_nested() && std::ranges::count(start.children, TypeKind::kNull, &DataType::kind) > 0) return types::kAny;
  return start;
}

// The start rows and the rows of the table become one input. Each has nulls in the columns of the other.
RelationPtr with_table(const RelationPtr& start, const RelationPtr& table, const Expr& is_start, uint32_t at,
                       PlanBuilder* builder) {
  std::vector<Output> first = {{is_start.column, boolean_expr(true)}},
                      second = {{is_start.column, boolean_expr(false)}};
  for (const ColumnId id : columns_of(*start)) second.push_back({id});
  for (const ColumnId id : columns_of(*table)) first.push_back({id});
  return builder->unite(builder->extend(start, std::move(first)), builder->extend(table, std::move(second)), at);
}

DataType type_of_all_rounds(DataType start, const DataType& step) {
  start.is_inferred |= step.is_inferred;
  start.spelling = std::max(start.spelling, step.spelling);
  if (start.is_integer() && step.is_integer() && start.kind != step.kind) start.kind = TypeKind::kInt64;
  return start;
}
}  // namespace

std::optional<Table> Binder::recursion(const NamedQuery& named, Block* outer) {
  const Query& whole = *named.query;
  const uint32_t at = named.name.at;
  const bool is_union = whole.kind == Query::Kind::kUnion && !whole.matches_by_name && whole.with.empty();
  if (!is_union) return std::nullopt;
  const std::string enclosing = std::exchange(recursive_name_, named.name.text);
  const Table start = renamed(query(*whole.left, outer), named.columns);
  recursive_name_ = enclosing;
  const auto in_rounds = [&](Expr value) {
    return whole.keeps_duplicates ? value : builder_.keys().group_key(std::move(value));
  };
  const auto scan = std::make_shared<Scan>(Scan{std::make_shared<const Source>()});
  Table last;
  std::vector<Output> first_values;
  for (const NamedColumn& column : fixed_columns(start, at)) {
    last.columns.push_back({"", column.path, builder_.new_column(column.name(), type_of_rounds(column.value.type))});
    first_values.push_back({last.columns.back().value.column, in_rounds(column.value)});
    scan->paths[first_values.back().id] = column.path;
  }
  last.relation = builder_.make({.at = at, .scan = scan});
  definitions_.push_back({named.name.text, last});
  const Table next = query(*whole.right, outer);
  definitions_.pop_back();
  RecursiveStep step(last.relation, at, &builder_);
  if (!builder_.failed() && !step.is_recursive(next.relation)) return std::nullopt;
  const std::vector<NamedColumn> values = fixed_columns(next, at);
  if (!builder_.rules->has_column_types) fail_without_types(at, "WITH RECURSIVE", &builder_);
  if (values.size() != last.columns.size())
    builder_.fail(whole.at, "the step has another number of columns than the start rows",
                  "list the same columns in both");
  if (whole.order || whole.limit || whole.offset)
    builder_.fail(whole.at, "ORDER BY and LIMIT are not supported within WITH RECURSIVE",
                  "end it with WHERE, and order its result");
  if (!start.relation->outer.empty() || !next.relation->outer.empty())
    builder_.fail(at, "WITH RECURSIVE cannot use the columns of an enclosing query",
                  "start from all of its rows, and join the result");
  step.flatten(next.relation);
  if (builder_.failed()) return start;

  Relation rounds{.kind = Relation::Kind::kRecursion,
                  .at = at,
                  .partition = {boolean_expr(true)},
                  .join = step.left_join ? JoinKind::kLeft : JoinKind::kInner,
                  .limit = most_rounds_,
                  .has_table = step.table != nullptr,
                  .is_distinct = !whole.keeps_duplicates};
  rounds.inputs = {builder_.project(start.relation, std::move(first_values))};
  if (rounds.has_table) {
    if (step.left_join)
      step.conditions.insert(step.conditions.begin(), *step.left_join);
    else
      step.filter_table(&step.conditions);
    rounds.partition = {builder_.new_column("is_start", types::kBoolean)};
    rounds.inputs = {with_table(rounds.input(), step.table, rounds.partition[0], at, &builder_)};
  }
  rounds.conditions = std::move(step.conditions);
  for (size_t i = 0; i < values.size(); ++i) {
    Expr& column = last.columns[i].value;
    const Expr value = in_type_of_start(substituted(values[i].value, step.definitions), column.type, at, &builder_);
    rounds.partition.push_back(column);
    column = builder_.new_column(last.columns[i].name(), type_of_all_rounds(column.type, value.type));
    rounds.outputs.push_back({column.column, in_rounds(value)});
  }
  last.relation = builder_.make(std::move(rounds));
  return last;
}
}  // namespace rs::sql
