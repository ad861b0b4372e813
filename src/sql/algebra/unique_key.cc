#include "sql/algebra/unique_key.h"

#include <algorithm>
#include <map>

namespace rs::sql {
namespace {
UniqueKey key_of_scan(const Scan& scan) {
  if (!scan.source->key) return std::nullopt;
  ColumnSet key;
  for (const std::string& name : *scan.source->key) {
    const auto found = std::ranges::find(scan.paths, std::vector{name}, [](const auto& each) { return each.second; });
    if (found == scan.paths.end()) return std::nullopt;
    key.insert(found->first);
  }
  return key;
}

// A row has at most one match if the equalities name the whole key of the other input.
UniqueKey key_of_join(const Relation& join, const UniqueKey& left, const UniqueKey& right) {
  if (join.join >= JoinKind::kSemi) return left;
  if (!left || !right) return std::nullopt;
  ColumnSet free_left = *left, free_right = *right;
  for (const auto& [a, b] :
       split_conditions(join.conditions, columns_of(*join.inputs[0]), columns_of(*join.inputs[1])).keys) {
    if (const std::optional<ColumnId> id = identified_column(a)) free_left.erase(*id);
    if (const std::optional<ColumnId> id = identified_column(b)) free_right.erase(*id);
  }
  if (free_right.empty()) return left;
  if (free_left.empty() && join.join == JoinKind::kInner) return right;
  free_right.insert(left->begin(), left->end());
  return free_right;
}

UniqueKey key_of_first_rows(const Relation& top, const UniqueKey& input) {
  const UniqueKey key = top.kind == Relation::Kind::kDedup || (top.limit == 1 && !top.has_ties)
                            ? key_of_values(top.partition)
                            : std::nullopt;
  return key ? key : input;
}

// Appends the pairs of columns that inner joins have made equal in all these rows.
void add_equal_columns(const Relation& rows, std::vector<std::pair<ColumnId, ColumnId>>* pairs) {
  using enum Relation::Kind;
  if (rows.kind != kJoin && rows.kind != kFilter && rows.kind != kOver) return;
  add_equal_columns(*rows.input(), pairs);
  if (rows.kind != kJoin || rows.join != JoinKind::kInner) return;
  add_equal_columns(*rows.inputs[1], pairs);
  const auto is_plain = [](const Expr& value) { return value.is_column() || value.is_call("collate"); };
  for (const Expr& condition : rows.conditions) {
    if (!condition.is_call("=") || !std::ranges::all_of(condition.arguments, is_plain)) continue;
    const std::optional<ColumnId> a = identified_column(condition.arguments[0]),
                                  b = identified_column(condition.arguments[1]);
    if (a && b) pairs->insert(pairs->end(), {{*a, *b}, {*b, *a}});
  }
}

// Replaces each column of the key that the projection drops by the nearest equal one that it keeps.
ColumnSet with_kept_columns(const ColumnSet& key, const Relation& projection) {
  const auto is_kept = [&projection](ColumnId id) { return projected_key({id}, projection.outputs).has_value(); };
  if (std::ranges::all_of(key, is_kept)) return key;
  std::vector<std::pair<ColumnId, ColumnId>> pairs;
  add_equal_columns(*projection.input(), &pairs);
  ColumnSet kept;
  for (const ColumnId id : key) {
    std::vector<ColumnId> equal = {id};
    for (size_t i = 0; i < equal.size(); ++i)
      for (const auto& [from, to] : pairs)
        if (from == equal[i] && std::ranges::count(equal, to) == 0) equal.push_back(to);
    const auto found = std::ranges::find_if(equal, is_kept);
    kept.insert(found != equal.end() ? *found : id);
  }
  return kept;
}
}  // namespace

std::optional<ColumnId> identified_column(const Expr& value) {
  if (value.is_column()) return value.column;
  const bool converts =
      value.is_call("conform") || value.is_call("constrain") || value.is_call("cast_to") || value.is_call("collate");
  const bool keeps_values =
      converts || (value.arguments.size() == 1 &&
                   (value.text.starts_with("cast_") || value.text.starts_with("canonical") ||
                    value.is_call("coalesce") || value.is_call("untrimmed") || value.is_call("spelling_key")));
  if (keeps_values) return identified_column(value.arguments[0]);
  return value.is_call("||") && value.arguments[0].is_literal() ? identified_column(value.arguments[1]) : std::nullopt;
}

UniqueKey key_of_values(const std::vector<Expr>& values) {
  ColumnSet key;
  for (const Expr& value : values) {
    const std::optional<ColumnId> id = identified_column(value);
    if (!id) return std::nullopt;
    key.insert(*id);
  }
  return key;
}

UniqueKey projected_key(const ColumnSet& key, const std::vector<Output>& outputs) {
  ColumnSet copies;
  for (const ColumnId id : key) {
    const auto copy = std::ranges::find(outputs, id, [](const Output& each) { return identified_column(each.value); });
    if (copy == outputs.end()) return std::nullopt;
    copies.insert(copy->id);
  }
  return copies;
}

UniqueKey unique_key(const RelationPtr& root, KeyCopies copies) {
  using enum Relation::Kind;
  std::map<RelationPtr, UniqueKey> keys;
  for (const RelationPtr& relation : in_dependency_order({root})) {
    const UniqueKey input = relation->kind == kScan ? key_of_scan(*relation->scan) : keys.at(relation->input());
    const bool repeats_rows = relation->kind == kUnion || relation->kind == kUnnest || relation->kind == kTimeWindow;
    UniqueKey& key = keys[relation] = repeats_rows ? std::nullopt : input;
    if (relation->kind == kAggregate) key = columns_of(Relation{.kind = kProject, .outputs = relation->outputs});
    if (relation->kind == kProject && input)
      key = projected_key(copies == KeyCopies::kOnlyItself ? *input : with_kept_columns(*input, *relation),
                          relation->outputs);
    if (relation->kind == kJoin || relation->as_of == AsOf::kNow)
      key = key_of_join(*relation, input, keys.at(relation->inputs[1]));
    // The first row of a key comes again after its time to live.
    if (relation->kind == kTop || (relation->kind == kDedup && relation->is_reversed))
      key = key_of_first_rows(*relation, input);
  }
  return keys.at(root);
}
}  // namespace rs::sql
