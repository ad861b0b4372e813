// The sinks of results that change: their keys, and the order of a display.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "plan/job.h"
#include "sql/algebra/keys.h"
#include "sql/emit/emitter.h"

namespace rs::sql {
namespace {
// No two rows agree in all these columns. It is unset if no such columns are known.
using UniqueKey = std::optional<ColumnSet>;

// Returns the column whose different values stay different in `value`. The sink checks the rare cast that merges two.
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

UniqueKey projected_key(const ColumnSet& key, const std::vector<Output>& outputs) {
  ColumnSet copies;
  for (const ColumnId id : key) {
    const auto copy = std::ranges::find(outputs, id, [](const Output& each) { return identified_column(each.value); });
    if (copy == outputs.end()) return std::nullopt;
    copies.insert(copy->id);
  }
  return copies;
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
  RS_CHECK(top.kind == Relation::Kind::kTop, "the relation ranks its rows");
  if (top.limit != 1 || top.has_ties) return input;
  ColumnSet key;
  for (const Expr& value : top.partition) {
    const std::optional<ColumnId> id = identified_column(value);
    if (!id) return input;
    key.insert(*id);
  }
  return key;
}

UniqueKey unique_key(const RelationPtr& root) {
  using enum Relation::Kind;
  std::map<RelationPtr, UniqueKey> keys;
  for (const RelationPtr& relation : in_dependency_order({root})) {
    const UniqueKey input = relation->kind == kScan ? key_of_scan(*relation->scan) : keys.at(relation->input());
    const bool repeats_rows = relation->kind == kUnion || relation->kind == kUnnest || relation->kind == kTimeWindow;
    UniqueKey& key = keys[relation] = repeats_rows ? std::nullopt : input;
    if (relation->kind == kAggregate) key = columns_of(Relation{.kind = kProject, .outputs = relation->outputs});
    if (relation->kind == kProject && input) key = projected_key(*input, relation->outputs);
    if (relation->kind == kJoin) key = key_of_join(*relation, input, keys.at(relation->inputs[1]));
    if (relation->kind == kTop) key = key_of_first_rows(*relation, input);
  }
  return keys.at(root);
}

// Returns nothing if the verbs must find the key.
std::string key_columns(const Sink& sink) {
  std::vector<std::string> names;
  for (const ColumnId id : unique_key(sink.relation).value_or(ColumnSet())) {
    const auto column = std::ranges::find(sink.columns, id, [](const auto& each) { return each.second; });
    if (column == sink.columns.end() || column->first.find(',') != std::string::npos) return "";
    names.push_back(column->first);
  }
  return absl::StrJoin(names, ",");
}
}  // namespace

SinkSpec Emitter::sink_of_changes(const Sink& sink) {
  SinkSpec spec = sink.spec;
  const bool has_key = spec.settings.contains("key");
  if (spec.settings.contains("changes") && (has_key || spec.settings.at("changes") == "weights")) return spec;
  if (spec.is_view() || (spec.connector().takes_deletions && !spec.settings.contains("mode"))) {
    if (!spec.is_view()) spec.settings.try_emplace("changes", "upserts");
    if (const std::string key = key_columns(sink); !key.empty()) spec.settings.try_emplace("key", key);
    return spec;
  }
  if (sink.text().empty() && output_ == StandardOutput::kTerminal) {
    spec.settings["changes"] = "weights";
    return spec;
  }
  if (output_ != StandardOutput::kUpdates)
    builder_.fail(
        sink.at,
        make_error(
            ErrorId::kNeedsRetractions, "this result changes as input arrives, but its sink cannot take a row back",
            {{"next", absl::StrCat("write COPY (...) TO '", sink.text().empty() ? "csv:-" : sink.text(),
                                   " changes=weights', copy it to postgres: or kafka:, or group by a window on event "
                                   "time (the WATERMARK column, or another one with delay => INTERVAL '...')")}}));
  return spec;
}

std::vector<DisplayKey> Emitter::display_order() const {
  const Sink& sink = sinks_.back();
  if (!changes(*sink.relation)) return {};
  std::vector<Expr> shown;
  for (const auto& [name, id] : sink.columns) shown.push_back(builder_.column(id));
  const Relation* ordered = sink.relation.get();
  for (; ordered->kind == Relation::Kind::kProject || ordered->kind == Relation::Kind::kFilter;
       ordered = ordered->input().get()) {
    const Substitution definitions = definitions_of(ordered->outputs);
    for (Expr& value : shown) value = value.is_column() ? substituted(value, definitions) : Expr();
  }
  std::vector<DisplayKey> keys;
  for (const SortKey& key : ordered->partition.empty() ? ordered->order : std::vector<SortKey>()) {
    const auto column =
        std::ranges::find_if(shown, [&](const Expr& value) { return builder_.keys().collated(value) == key.value; });
    if (column == shown.end()) break;
    keys.push_back({static_cast<size_t>(column - shown.begin()), key.descending});
  }
  return keys;
}
}  // namespace rs::sql
