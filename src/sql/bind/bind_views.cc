// The views that a script serves, and their indexes.
#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/rules.h"
#include "sql/bind/binder.h"
#include "views/definition.h"

namespace rs::sql {
namespace {
// Returns the source's type for each column that only passes on a column of a source. The inputs of a union define the
// same columns, and must agree in that type.
std::map<ColumnId, DataType> types_in_sources(const RelationPtr& root) {
  std::map<ColumnId, DataType> types;
  const auto define = [&types](ColumnId id, const DataType& type) {
    if (DataType& known = types.try_emplace(id, type).first->second; known != type) known = {};
  };
  for (const RelationPtr& relation : in_dependency_order({root})) {
    for (const auto& [id, value] : relation->outputs)
      define(id, value.is_column() && types.contains(value.column) ? types.at(value.column) : DataType());
    if (relation->scan == nullptr) continue;
    for (const auto& [id, path] : relation->scan->paths) {
      const DataType* const type = path.size() == 1 ? relation->scan->source->columns.member(path[0]) : nullptr;
      define(id, type != nullptr ? type->named("") : DataType());
    }
  }
  return types;
}
}  // namespace

void Binder::add_index(const Statement& statement) {
  const Name& name = statement.definition.name;
  const auto view = std::ranges::find_if(
      definitions_, [&](const Definition& each) { return each.is_served && same_name(each.name, name.text); });
  if (view == definitions_.end())
    return builder_.fail(name.at, "`" + name.text + "` is neither a materialized view nor a table with changes=",
                         "only those keep rows; write CREATE MATERIALIZED VIEW, and put the index after it");
  std::vector<std::string> names;
  for (const NamedColumn& column : view->table.shown()) names.push_back(column.name());
  const auto check_spelling = [this](const Name& word) {
    if (word.text.find_first_of(",+:") != std::string::npos)
      builder_.fail(word.at, "a name in an index cannot have a comma, a plus or a colon", "choose another name");
  };
  check_spelling(statement.text);
  std::vector<std::string> columns;
  for (const Name& column : statement.definition.columns) {
    const auto found =
        std::ranges::find_if(names, [&](const std::string& each) { return same_name(each, column.text); });
    if (found == names.end())
      return builder_.fail(column.at, "`" + name.text + "` has no column `" + column.text + "`",
                           "the columns are " + absl::StrJoin(names, ", "));
    check_spelling(column);
    columns.push_back(*found);
  }
  view->indexes.push_back((statement.text.text.empty() ? "" : statement.text.text + ":") + absl::StrJoin(columns, "+"));
}

void Binder::add_view_sinks(bool stays_live) {
  for (const Definition& definition : builder_.rules->has_postgres_dialect ? definitions_ : std::vector<Definition>()) {
    std::erase_if(result_.tables, [&](const DataType& table) { return same_name(table.name, definition.name); });
    DataType& table = result_.tables.emplace_back(DataType{TypeKind::kStruct, definition.name});
    std::map<ColumnId, DataType> origins = types_in_sources(definition.table.relation);
    for (const NamedColumn& column : definition.table.shown()) {
      if (table.member(column.name()) != nullptr) continue;
      DataType& type = table.children.emplace_back(stored_type(column.value.type).named(column.name()));
      if (type.kind != TypeKind::kText || !column.value.is_column()) continue;
      const DataType& origin = origins[column.value.column];
      if (origin.kind == type.kind && origin.scale == type.scale) type.precision = origin.precision;  // Its length.
    }
  }
  const auto is_live_view = [](const Definition& each) { return each.is_served && each.table.relation->is_live; };
  const bool has_view = std::ranges::any_of(definitions_, &Definition::is_served);
  const bool is_live = std::ranges::any_of(definitions_, is_live_view) ||
                       std::ranges::any_of(result_.sinks, [](const Sink& sink) { return sink.relation->is_live; });
  if (stays_live ? !has_view || !is_live : !has_view && result_.sinks.empty()) {
    // A server may begin with tables alone, but the author of a plain view probably meant it to be served.
    if (!has_view && std::ranges::contains(script_.statements, Statement::Kind::kView, &Statement::kind))
      warn("the script has no view to serve yet; write CREATE MATERIALIZED VIEW");
    definitions_.push_back({std::string(views::kIdleView), source({.text = "range:idle"}, 0), false, 0, true});
  }
  for (const Definition& view : definitions_) {
    if (!view.is_served) continue;
    if (const Status valid = views::check_view_name(view.name); !valid.ok()) return builder_.fail(view.at, valid);
    Sink sink{.relation = view.table.relation,
              .columns = result_columns(view.table, view.at),
              .keeps_types = builder_.rules->has_column_types,
              .has_schema = builder_.rules->has_column_types,
              .at = view.at};
    sink.spec.scheme = kViewScheme;
    sink.spec.path = view.name;
    sink.spec.json = true;
    if (!view.indexes.empty()) sink.spec.settings["index"] = absl::StrJoin(view.indexes, ",");
    result_.sinks.push_back(std::move(sink));
  }
}
}  // namespace rs::sql
