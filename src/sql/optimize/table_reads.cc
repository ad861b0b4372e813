#include "sql/optimize/table_reads.h"

#include <algorithm>
#include <map>
#include <optional>

#include "sql/optimize/column_tests.h"

namespace rs::sql {
namespace {
struct ReadColumn {
  size_t read = 0, column = 0;
  bool is_private = true;    // Leaving rows of the table out affects nothing but the relation that was asked about.
  bool is_filtered = false;  // Some rows of the table may not reach that relation.
  bool is_joined = false;
  bool is_optional = false;  // It is on the right of a join that is no inner one, so a missing row may add results.
};

class ColumnTracer {
 public:
  ColumnTracer(const RelationPtr& root, const DatabaseUse& use) : use_(use), consumers_(count_consumers({root})) {
    for (const RelationPtr& relation : in_dependency_order({root}))
      if (relation->scan != nullptr) ++scans_[relation->scan->source.get()];
  }

  // Returns the column of a table from which the value is taken unchanged, if there is one.
  std::optional<ReadColumn> source_of(const Expr& written, const RelationPtr& relation) const {
    using enum Relation::Kind;
    const Expr& value = without_order_wrappers(written);
    if (!value.is_column()) return std::nullopt;
    std::optional<ReadColumn> found;
    const auto output = std::ranges::find(relation->outputs, value.column, &Output::id);
    if (relation->kind == kScan) {
      found = column_of_scan(*relation->scan, value.column);
    } else if (relation->kind == kProject || relation->kind == kAggregate) {
      if (output != relation->outputs.end()) found = source_of(output->value, relation->input());
    } else if (relation->kind == kJoin) {
      const bool is_left = columns_of(*relation->input()).contains(value.column);
      found = source_of(value, relation->inputs[is_left ? 0 : 1]);
      if (found && !is_left && relation->join != JoinKind::kInner) found->is_optional = true;
    } else if (relation->kind == kFilter || relation->kind == kSort || relation->kind == kLimit ||
               relation->kind == kTop) {
      found = source_of(value, relation->input());
    }
    if (!found) return found;
    const bool keeps_rows_apart = relation->kind <= kProject || relation->kind == kJoin;
    found->is_private &= keeps_rows_apart && consumers_.at(relation.get()) == 1;
    found->is_filtered |= relation->kind == kFilter;
    found->is_joined |= relation->kind == kJoin;
    return found;
  }

 private:
  std::optional<ReadColumn> column_of_scan(const Scan& scan, ColumnId id) const {
    const auto read = use_.read_of_source.find(scan.source.get());
    const auto path = scan.paths.find(id);
    if (read == use_.read_of_source.end() || path == scan.paths.end() || path->second.size() != 1) return std::nullopt;
    const std::vector<DataType>& columns = use_.options.tables->at(use_.reads.at(read->second).table).columns;
    const auto column = std::ranges::find(columns, path->second[0], &DataType::name);
    if (column == columns.end()) return std::nullopt;
    return ReadColumn{read->second, static_cast<size_t>(column - columns.begin()), scans_.at(scan.source.get()) == 1};
  }

  const DatabaseUse& use_;
  const std::map<const Relation*, int> consumers_;
  std::map<const Source*, int> scans_;
};

const DataType& type_of(const ReadColumn& column, const DatabaseUse& use) {
  return use.options.tables->at(use.reads.at(column.read).table).columns.at(column.column);
}

void find_end_of_order(RelationPtr top, const ColumnTracer& tracer, DatabaseUse* use) {
  if (top->limit.value_or(0) == 0 || top->has_ties || !top->partition.empty()) return;
  const uint64_t results = top->limit.value_or(0), rows = results + top->offset;
  if (top->kind == Relation::Kind::kLimit) top = top->input();
  const bool is_ordered = top->kind == Relation::Kind::kSort ||
                          (top->kind == Relation::Kind::kTop && top->partition.empty() && top->limit >= rows);
  if (!is_ordered || top->order.empty() || rows < results) return;
  const SortKey& key = top->order[0];
  const std::optional<ReadColumn> column = tracer.source_of(key.value, top->input());
  if (!column || !column->is_private || column->is_optional || (key.nulls_first && !key.descending)) return;
  use->reads.at(column->read).ends = {.ends = {{column->column, key.descending, key.descending && !key.nulls_first}},
                                      .rows = rows,
                                      .least_results = results};
}

// With a filter, the rows at an end may all fail it. Only a result that shows its one extreme can tell that.
void find_ends_of_extremes(const RelationPtr& root, const RelationPtr& group, const std::vector<Expr>& columns,
                           const ColumnTracer& tracer, DatabaseUse* use) {
  NeededEnds needed;
  std::optional<ReadColumn> column;
  for (const Call& call : group->calls) {
    if (!call.is_extreme()) return;
    column = tracer.source_of(call.arguments.at(0), group->input());
    if (!column || !column->is_private || column->is_joined) return;
    needed.ends.push_back({column->column, call.function == "max", true});
  }
  if (!column || !group->outputs.empty()) return;
  if (column->is_filtered) {
    const Substitution shown = root == group ? Substitution() : definitions_of(root->outputs);
    const auto found = std::ranges::find_if(columns, [&](const Expr& result) {
      const Expr value = substituted(result, shown);
      return (value.is_call("uncollate") ? value.arguments[0] : value) == column_expr(group->calls[0].id, {});
    });
    if (group->calls.size() > 1 || found == columns.end() || (root != group && root->input() != group)) return;
    needed.required_column = static_cast<size_t>(found - columns.begin());
  }
  use->reads.at(column->read).ends = std::move(needed);
}

bool passes_each_row_alone(const Relation& relation) {
  using enum Relation::Kind;
  return relation.kind == kScan ||
         ((relation.kind == kFilter || relation.kind == kProject || relation.kind == kUnnest) &&
          passes_each_row_alone(*relation.input()));
}

// Finds rows without state that have at least the values which `value` has in this relation, apart from null.
std::optional<JoinedValues> values_below(Expr value, const RelationPtr& relation) {
  using enum Relation::Kind;
  if (passes_each_row_alone(*relation)) return JoinedValues{.rows = relation, .value = std::move(value)};
  const Relation::Kind kind = relation->kind;
  if (kind == kProject || kind == kAggregate) {
    value = substituted(std::move(value), definitions_of(relation->outputs));
  } else if (kind != kJoin && kind != kFilter && kind != kSort && kind != kLimit && kind != kTop) {
    return std::nullopt;
  }
  const ColumnSet used = columns_of(value);
  for (const RelationPtr& input : used.empty() ? std::vector<RelationPtr>() : relation->inputs) {
    // An outer join adds nulls, of which an expression could make any value.
    const bool adds_nulls = input != relation->input() && relation->join != JoinKind::kInner;
    if (std::ranges::includes(columns_of(*input), used) && (!adds_nulls || without_order_wrappers(value).is_column()))
      return values_below(std::move(value), input);
  }
  return std::nullopt;
}
}  // namespace

void find_needed_ends(const RelationPtr& root, const std::vector<Expr>& columns, DatabaseUse* use) {
  RelationPtr top = root;
  while (top->kind == Relation::Kind::kProject) top = top->input();
  if (top->kind == Relation::Kind::kAggregate && use->reads.size() == 1)
    find_ends_of_extremes(root, top, columns, ColumnTracer(root, *use), use);
  if (top->kind == Relation::Kind::kLimit || top->kind == Relation::Kind::kTop)
    find_end_of_order(top, ColumnTracer(root, *use), use);
}

// A join uses only the right rows that match, and an inner or a semi join also only such left rows.
std::vector<JoinedValues> find_joined_values(const RelationPtr& root, const DatabaseUse& use) {
  std::vector<JoinedValues> all;
  const ColumnTracer tracer(root, use);
  const auto add = [&](const Expr& key, const RelationPtr& side, const Expr& other_key, const RelationPtr& other_side) {
    const std::optional<ReadColumn> column = tracer.source_of(key, side);
    if (!column || !column->is_private || use.options.tables->at(use.reads[column->read].table).schema != "public")
      return;
    std::optional<JoinedValues> found = values_below(other_key, other_side);
    if (!found) return;
    found->value = Expr(without_order_wrappers(found->value));
    // A text may equal a time in several spellings, which its index keeps apart.
    const DataType &one = type_of(*column, use), &other = found->value.type;
    if (one.kind != other.kind && !(one.is_number() && other.is_number())) return;
    all.push_back({column->read, column->column, found->rows, found->value});
  };
  for (const RelationPtr& join : in_dependency_order({root})) {
    if (join->kind != Relation::Kind::kJoin) continue;
    const RelationPtr &left = join->inputs[0], &right = join->inputs[1];
    for (const auto& [first, second] : split_conditions(join->conditions, columns_of(*left), columns_of(*right)).keys) {
      add(second, right, first, left);
      if (join->join == JoinKind::kInner || join->join == JoinKind::kSemi) add(first, left, second, right);
    }
  }
  return all;
}
}  // namespace rs::sql
