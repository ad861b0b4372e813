#include "plan/bind/unique_key.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "operators/join/dedup_within.h"
#include "operators/program_traits.h"
#include "plan/syntax/spelling.h"
#include "rows/expr/syntax.h"

namespace rs {
namespace {
void set_unique_key(std::vector<std::string> names, Edge* edge) {
  edge->unique_key = std::move(names);
  edge->key_recurs = false;
  edge->key_lost_at.clear();
}

void lose_unique_key(const StageSpec& stage, Edge* edge) {
  if (edge->unique_key && !edge->unique_key->empty()) edge->key_lost_at = stage.text;
  edge->unique_key.reset();
}

// The result of an aggregate begins with its key. Plain lines have no columns, so they get no key.
void follow_aggregate(const RowBuilder& after, Edge* edge) {
  const size_t keys = after.is_plain() ? 0 : std::min(after.facts.keys, after.columns().size());
  std::vector<std::string> names;
  names.reserve(keys);
  for (size_t i = 0; i < keys; ++i) names.push_back(after.columns()[i].name);
  set_unique_key(std::move(names), edge);
  if (after.is_plain()) edge->unique_key.reset();
}

// With `within`, a key has a row for each period. Without any columns, the rows keep the key that they have.
void follow_dedup(const StageSpec& stage, const RowBuilder& before, Edge* edge) {
  if (has_within_clause(stage.arguments)) return;
  std::vector<std::string> names;
  for (const RowColumn& column : before.keys()) names.push_back(column.name);
  size_t end = 0;
  RowBuilder rows = before;
  for (const rows::ListItem& item : rows::parse_list(stage.arguments, &end).value_or(std::vector<rows::ListItem>())) {
    if (item.name == "keep") continue;
    const StatusOr<RowColumn> column = rows.compile_item(item, stage.arguments);
    if (!column.ok()) return lose_unique_key(stage, edge);
    names.push_back(column->name);
  }
  if (names.empty() && !before.window()) return;
  if (names.empty() || !std::ranges::all_of(names, [&](const auto& name) { return is_result_column(before, name); }))
    return lose_unique_key(stage, edge);
  if (before.inherited_window()) return;
  if (before.window()) names.insert(names.begin(), {"window_start", "window_end"});
  set_unique_key(std::move(names), edge);
}

// True if the stage gives this name to anything but the column that has it already.
bool assigns_name(const StageSpec& stage, const std::string& name) {
  const auto assigns = [&](const rows::ListItem& item) {
    return item.name == name && (item.value.kind != rows::Syntax::Kind::kColumn || item.value.text != name);
  };
  size_t end = 0;  // Options may follow the list.
  return std::ranges::any_of(items_of(call_of(stage), &end).value_or(std::vector<rows::ListItem>()), assigns);
}

// A member of a record has no slot until a stage names it, so it is followed by its name.
void follow_projection(const StageSpec& stage, const RowBuilder& before, const RowBuilder& after, Edge* edge) {
  RS_CHECK(edge->unique_key.has_value(), "there is a key to follow");
  for (std::string& name : *edge->unique_key) {
    const RowColumn* const old = before.named_columns().find(name);
    const RowColumn* const named = after.named_columns().find(name);
    if (old == nullptr) {
      const bool is_removed = before.has_column(name) && !after.has_column(name);
      if (after.is_open() ? named != nullptr || is_removed : named == nullptr || assigns_name(stage, name))
        return lose_unique_key(stage, edge);
    } else if (named == nullptr || named->slot != old->slot) {
      const auto renamed = std::ranges::find(after.columns(), old->slot, &RowColumn::slot);
      if (renamed == after.columns().end()) return lose_unique_key(stage, edge);
      name = renamed->name;
    }
  }
}
}  // namespace

bool is_result_column(const RowBuilder& rows, const std::string& name) {
  return rows.is_open() ? name.find_first_of(".[") == std::string::npos : rows.named_columns().find(name) != nullptr;
}

bool key_depends_on_input(const StageSpec& stage, const Edge& input) {
  const std::optional<VerbType> type = stage.type();
  return type == VerbType::kDedup || type == VerbType::kDistinct ||
         (input.unique_key && (type == VerbType::kProject || type == VerbType::kTop));
}

void follow_unique_key(const StageSpec& stage, const std::optional<RowBuilder>& before, const RowBuilder& after,
                       Edge* edge) {
  using enum VerbType;
  RS_CHECK(before || !key_depends_on_input(stage, *edge), "the caller has kept the rows before the stage");
  const VerbDescriptor* verb = verb_of_stage(stage);
  if (verb == nullptr) {
    if (stage.framed || program_traits(stage.argv[0]).columns != ColumnRule::kKeeps) lose_unique_key(stage, edge);
    return;
  }
  const VerbType type = verb->type;
  if (type == kAggregate || (type == kPivot && !after.is_open())) return follow_aggregate(after, edge);
  if (type == kDedup || (type == kDistinct && (verb->names_key(stage.argv) || !before->keys().empty()))) {
    type == kDedup ? follow_dedup(stage, *before, edge) : follow_aggregate(after, edge);
    edge->key_recurs |= before->expiry_micros().has_value();
    return;
  }
  if (!edge->unique_key) return;
  if (type == kProject && verb->plan_rows != nullptr) return follow_projection(stage, *before, after, edge);
  const auto is_assigned = [&](const std::string& name) { return assigns_name(stage, name); };
  if (type == kOver && std::ranges::none_of(*edge->unique_key, is_assigned)) return;
  // The window of a `top` replaces window_start and window_end.
  const bool keeps_key =
      type == kTop ? !before->window() : selects_rows(type) || type == kKey || type == kLookup || type == kDistinct;
  if (!keeps_key) lose_unique_key(stage, edge);
}
}  // namespace rs
