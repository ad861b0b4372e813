#include "sql/bind/temporal_joins.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "connectors/changes.h"
#include "connectors/table/table.h"
#include "plan/job.h"
#include "plan/syntax/job_text.h"
#include "sql/algebra/rewrites.h"
#include "sql/algebra/unique_key.h"

namespace rs::sql {
namespace {
using RelationKind = Relation::Kind;

// True if each row leaves in the epoch in which its source is read.
bool is_prompt(const Relation& relation) {
  using enum Relation::Kind;
  if (!relation.is_live) return true;
  if (relation.kind == kScan) return !relation.has_windows;
  const bool passes = relation.kind == kProject || relation.kind == kFilter || relation.kind == kUnion ||
                      relation.kind == kUnnest || (relation.kind == kJoin && !relation.inputs[1]->is_live);
  return passes && std::ranges::all_of(relation.inputs, [](const RelationPtr& input) { return is_prompt(*input); });
}

Expr is_not_true(Expr condition) { return test_expr("is_null", {only_if(std::move(condition), integer_expr(1))}); }

// Returns the columns of the PRIMARY KEY that a log declares.
std::vector<Expr> declared_key(const Relation& log, const PlanBuilder& builder) {
  std::vector<Expr> key;
  if (log.kind != RelationKind::kScan) return key;
  for (const std::string& name : log.scan->source->declared_key)
    for (const auto& [id, path] : log.scan->paths)
      if (path.size() == 1 && same_name(path[0], name)) key.push_back(builder.column(id));
  return key;
}

// Each row of a log with a primary key replaces the one before it.
RelationPtr with_latest_rows(const RelationPtr& table, PlanBuilder* builder) {
  if (table->kind == RelationKind::kProject || table->kind == RelationKind::kFilter) {
    const RelationPtr input = with_latest_rows(table->input(), builder);
    return input == table->input() ? table : builder->with_inputs(*table, {input});
  }
  const std::vector<Expr> key = declared_key(*table, *builder);
  if (key.empty()) return table;
  return builder->make(
      {.kind = RelationKind::kDedup, .inputs = {table}, .partition = key, .keeps_all_keys = true, .is_reversed = true});
}

// An equality of a right value with a constant selects a key, as one with a left value does.
void take_constant_keys(const ColumnSet& right, JoinConditions* split) {
  std::erase_if(split->others, [&](const Expr& condition) {
    if (!condition.is_call("=")) return false;
    const size_t constant = uses_only(condition.arguments[0], {}) ? 0 : 1;
    const Expr& other = condition.arguments[1 - constant];
    if (!uses_only(condition.arguments[constant], {}) || !uses_any(other, right) || !uses_only(other, right))
      return false;
    split->keys.emplace_back(condition.arguments[constant], other);
    return true;
  });
}

// All versions of a table's rows.
struct Versions {
  RelationPtr rows;
  std::optional<Expr> time = {};
  std::vector<Expr> validity = {};  // A version that fails one of these only ends the one before it.
  bool has_deletions = false;
  bool has_key = false;  // Otherwise the equalities of the join say which versions replace each other.
  UniqueKey key = {};    // It is unset if a view has dropped the key.
  std::optional<Expr> deleted_at = {};
};

class VersionFinder {
 public:
  VersionFinder(uint32_t at, PlanBuilder* builder) : at_(at), builder_(*builder) {}

  // The filters of a table whose rows are replaced must see each version only after it has been chosen.
  Versions find(const RelationPtr& table) {
    std::vector<RelationPtr> steps;
    RelationPtr base = table;
    for (; base->kind == RelationKind::kProject || base->kind == RelationKind::kFilter; base = base->input())
      steps.push_back(base);
    found_ = {base};
    if (base->kind == RelationKind::kScan && base->has_changes)
      read_history(*base);
    else if (keeps_latest_rows(*base, steps))
      read_ranked_rows(*base);
    else if (const std::vector<Expr> key = declared_key(*base, builder_); !key.empty())
      found_ = {base, {}, {}, false, true, key_of_values(key)};
    if (found_.rows->has_changes || !is_prompt(*found_.rows))
      builder_.fail(at_, "the versions of this table are not known",
                    "join a log, a table with changes=, or a view that keeps the latest row of each key of a log; "
                    "for any other table, write AS OF proctime()");
    for (const RelationPtr& step : std::views::reverse(steps)) repeat(*step);
    return found_;
  }

 private:
  void read_history(const Relation& table) {
    Source source = *table.scan->source;
    const ChangeFormat format = change_format_of(source.pipeline.source.settings);
    if (!source.key || !source.pipeline.steps.empty() || format == ChangeFormat::kWeights)
      return builder_.fail(at_, "these changes do not say which row an update replaces",
                           "read a table that has a primary key with changes=on, upserts or debezium, and no stages");
    if (table::is_written(source.pipeline.source))
      return builder_.fail(at_, "a table that clients write keeps no earlier versions of its rows",
                           "write AS OF proctime(), or insert each version into a table without a primary key");
    const bool is_timed = builder_.rules->ends_versions_at_deletion;
    source.pipeline.source.settings["history"] = is_timed ? "timed" : "on";
    source.job = one_line(job_of(source.pipeline).value_or(JobSpec()));
    source.has_changes = false;
    source.key.reset();
    const auto scan = std::make_shared<Scan>(Scan{std::make_shared<const Source>(source), table.scan->paths});
    const Expr change = builder_.new_column("change", types::kBigint);
    scan->paths[change.column] = {kHistoryColumn};
    std::optional<Expr> deleted_at;
    if (is_timed) {
      deleted_at = builder_.new_column("deleted_at", types::kTimestamp);
      scan->paths[deleted_at->column] = {kDeletionTimeColumn};
    }
    found_ = {builder_.make({.at = table.at, .scan = scan}), {}, {}, true, true, key_of(table), deleted_at};
    add_validity(test_expr(">", {change, integer_expr(0)}));
  }
  UniqueKey key_of(const Relation& table) { return unique_key(builder_.make(table)); }

  // This is how Flink's users turn a log into a table: row_number() OVER (PARTITION BY key ORDER BY time DESC) = 1.
  static bool keeps_latest_rows(const Relation& over, const std::vector<RelationPtr>& steps) {
    if (over.kind != RelationKind::kOver || over.calls.size() != 1 || over.calls[0].function != "row_number" ||
        over.order.size() != 1 || !over.order[0].descending)
      return false;
    Expr number = column_expr(over.calls[0].id, types::kBigint);
    for (const RelationPtr& step : std::views::reverse(steps)) {
      for (const Expr& condition : conjuncts_of(all_of(step->conditions)))
        if ((condition.is_call("=") || condition.is_call("<=")) && condition.arguments[0] == number &&
            condition.arguments[1] == integer_expr(1))
          return true;
      const auto copy = std::ranges::find(step->outputs, number, &Output::value);
      if (copy != step->outputs.end()) number.column = copy->id;
    }
    return false;
  }

  void read_ranked_rows(const Relation& over) {
    std::vector<Output> outputs = {{over.calls[0].id, integer_expr(1)}};
    const Expr time = builder_.define(over.order[0].value, &outputs);
    found_ = {builder_.extend(over.input(), std::move(outputs)), time, {}, false, true, key_of_values(over.partition)};
  }

  void add_validity(Expr condition) {
    std::vector<Output> outputs;
    found_.validity.push_back(builder_.define(std::move(condition), &outputs, "valid"));
    found_.rows = builder_.extend(found_.rows, std::move(outputs));
  }

  // Applies a filter or a projection of the table to its versions.
  void repeat(Relation step) {
    if (step.kind == RelationKind::kFilter && found_.has_key) return add_validity(all_of(step.conditions));
    if (step.kind == RelationKind::kProject) {
      if (found_.key) found_.key = projected_key(*found_.key, step.outputs);
      std::vector<Expr> carried = found_.validity;
      if (found_.time) carried.push_back(*found_.time);
      if (found_.deleted_at) carried.push_back(*found_.deleted_at);
      for (const Output& output : step.outputs)
        if (!found_.time && builder_.facts(output.id).delay_micros) found_.time = builder_.column(output.id);
      for (const Expr& value : carried)
        if (std::ranges::count(step.outputs, value.column, &Output::id) == 0)
          step.outputs.push_back({value.column, value});
    }
    found_.rows = builder_.with_inputs(step, {found_.rows});
  }

  const uint32_t at_;
  PlanBuilder& builder_;
  Versions found_;
};

std::optional<Expr> only_timestamp(const Table& table) {
  std::vector<NamedColumn> columns = table.shown();
  std::erase_if(columns, [](const NamedColumn& column) { return !column.value.type.is_timestamp(); });
  return columns.size() == 1 ? std::optional(columns[0].value) : std::nullopt;
}

// Moves the equalities that are not about the key to the other conditions. Returns false if a column of it has none.
bool keep_equalities_of_key(ColumnSet key, JoinConditions* split) {
  std::erase_if(split->keys, [&](const std::pair<Expr, Expr>& sides) {
    const std::optional<ColumnId> id = identified_column(sides.second);
    if (id && key.erase(*id) > 0) return false;
    split->others.push_back(test_expr("=", {sides.first, sides.second}));
    return true;
  });
  return key.empty();
}

// Removes the conditions that use only these columns, and returns them.
std::vector<Expr> take_conditions_on(const ColumnSet& columns, std::vector<Expr>* conditions) {
  const auto taken =
      std::ranges::stable_partition(*conditions, [&](const Expr& each) { return !uses_only(each, columns); });
  std::vector<Expr> result(taken.begin(), taken.end());
  conditions->erase(taken.begin(), taken.end());
  return result;
}

// Completes `relation`, which has its inputs and times. In a left join, a row must have at most one match if any of the
// other conditions remain. The times of the right rows can be of any age, so no watermark is about them.
RelationPtr finish_join(Relation relation, const JoinedTables& join, JoinConditions split, Substitution* columns,
                        PlanBuilder* builder) {
  relation.kind = RelationKind::kTemporalJoin;
  relation.at = join.at;
  relation.join = join.kind;
  for (auto& [left, right] : split.keys) relation.conditions.push_back(test_expr("=", {left, right}));
  RelationPtr rows = builder->make(std::move(relation));
  if (join.kind == JoinKind::kInner) rows = builder->filter(rows, std::exchange(split.others, {}));
  std::vector<Output> outputs;
  for (const ColumnId id : columns_of(*join.right.relation)) {
    const Expr value = split.others.empty() ? builder->column(id) : only_if(all_of(split.others), builder->column(id));
    const Expr copy = (*columns)[id] = builder->define(value, &outputs, builder->facts(id).name);
    builder->facts(copy.column).delay_micros.reset();
    builder->facts(copy.column).is_beside_watermark = true;
  }
  return builder->extend(rows, std::move(outputs));
}

RelationPtr processing_time_join(const JoinedTables& join, JoinConditions split, Substitution* columns,
                                 PlanBuilder* builder) {
  const RelationPtr table = with_latest_rows(join.right.relation, builder);
  if (!table->is_live && !table->has_changes)
    return builder->join(join.kind, join.left, table, join.conditions, join.at);
  const RelationPtr right = builder->filter(table, take_conditions_on(columns_of(*table), &split.others));
  if (join.kind == JoinKind::kLeft && !split.keys.empty()) {
    if (const std::vector<Expr> own = take_conditions_on(columns_of(*join.left), &split.others); !own.empty())
      split.keys[0].first = only_if(all_of(own), split.keys[0].first);
  }
  JoinConditions copy = split;
  const UniqueKey key = unique_key(table);
  if (join.kind == JoinKind::kLeft && !split.others.empty() && !(key && keep_equalities_of_key(*key, &copy)))
    builder->fail(join.at,
                  "this LEFT JOIN compares its tables by more than equalities, and a row can have several matches",
                  "join on the whole primary key of the table, or move the other conditions to WHERE");
  return finish_join({.inputs = {join.left, right}, .as_of = AsOf::kNow}, join, std::move(split), columns, builder);
}
}  // namespace

RelationPtr system_time_join(const JoinedTables& join, const Expr& time, Substitution* columns, PlanBuilder* builder) {
  RS_CHECK(join.kind == JoinKind::kInner || join.kind == JoinKind::kLeft, "the parser has refused the other kinds");
  JoinConditions split = split_conditions(join.conditions, columns_of(*join.left), columns_of(*join.right.relation));
  if (builder->is_processing_time(time)) return processing_time_join(join, std::move(split), columns, builder);
  if (uses_only(time, {}))
    builder->fail(time.at, "AS OF takes a time of the rows on the left, or proctime()",
                  "write FOR SYSTEM_TIME AS OF o.ts");
  Versions versions = VersionFinder(join.at, builder).find(join.right.relation);
  if (!versions.time) versions.time = only_timestamp(join.right);
  if (!versions.time)
    builder->fail(join.at, "the table does not say from when each of its rows is valid",
                  "list its columns in CREATE TABLE, and name that one: (id, ts timestamp, WATERMARK FOR ts AS ts - "
                  "INTERVAL '5 seconds')");
  take_constant_keys(columns_of(*join.right.relation), &split);
  if (!versions.has_key && split.keys.empty() && !uses_only(all_of(split.others), {}))
    builder->fail(join.at, "without an equality, the join cannot tell which rows of the log replace each other",
                  "compare the key of the log with =, as in ON r.currency = o.currency");
  if (versions.has_key && !(versions.key && keep_equalities_of_key(*versions.key, &split)))
    builder->fail(join.at, "a temporal join needs an equality for each column of the table's key",
                  "add those to ON; to join on other columns, write AS OF proctime()");
  if (builder->failed()) return join.left;
  for (Expr& condition : take_conditions_on(columns_of(*join.right.relation), &split.others))
    versions.validity.push_back(std::move(condition));
  Relation relation{
      .inputs = {join.left, versions.rows}, .order = {{time}, {versions.time.value()}}, .as_of = AsOf::kTime};
  relation.must_append = true;
  relation.has_deletions = versions.has_deletions;
  if (!versions.validity.empty()) relation.partition = {is_not_true(all_of(versions.validity))};
  if (versions.deleted_at) relation.partition.push_back(*versions.deleted_at);
  return finish_join(std::move(relation), join, std::move(split), columns, builder);
}

RelationPtr live_asof_join(const JoinedTables& join, Substitution* columns, PlanBuilder* builder) {
  const RelationPtr &left = join.left, &right = join.right.relation;
  if (!builder->rules->bounds_live_joins || (!left->is_live && !right->is_live) || join.kind > JoinKind::kLeft)
    return nullptr;
  JoinConditions split = split_conditions(join.conditions, columns_of(*left), columns_of(*right));
  const std::optional<Inequality> times =
      split.others.size() == 1 ? inequality_of(split.others[0], columns_of(*left), columns_of(*right)) : std::nullopt;
  const bool has_changes = left->has_changes || right->has_changes;
  const auto is_time = [has_changes](const Expr& value) {
    const bool may_be_time = value.has_type(TypeKind::kAny) || (value.type.is_inferred && value.type.is_number());
    return is_dated(value.type) || (may_be_time && !has_changes);
  };
  if (!times || !times->looks_back || !is_time(times->left) || !is_time(times->right) ||
      (!right->has_changes && !is_prompt(*right)))
    return nullptr;
  split.others.clear();
  return finish_join({.inputs = {left, right},
                      .order = {{times->left}, {times->right}},
                      .as_of = times->is_strict ? AsOf::kBefore : AsOf::kTime},
                     join, std::move(split), columns, builder);
}
}  // namespace rs::sql
