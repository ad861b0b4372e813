#include "serve/writes/write_plan.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "pgwire/replies.h"
#include "serve/writes/write_queries.h"

namespace rs::serve {
namespace {
template <class Names>
StatusOr<std::vector<size_t>> places_in(const WritableTable& table, const Names& names) {
  std::vector<size_t> places;
  for (const std::string& name : names) {
    RS_ASSIGN_OR_RETURN(place, table.place_of(name));
    if (std::ranges::contains(places, place))
      return pgwire::sql_error(ErrorId::kQuery, "42701", "the column " + name + " appears twice", "remove one of them");
    places.push_back(place);
  }
  return places;
}
}  // namespace

StatusOr<WritePlan> WritePlan::of(const WriteCommand& command, std::shared_ptr<WritableTable> table) {
  WritePlan plan(command, std::move(table));
  RS_RETURN_IF_ERROR(plan.check_key());
  RS_ASSIGN_OR_RETURN(listed, places_in(*plan.table_, command.columns));
  RS_ASSIGN_OR_RETURN(assigned, places_in(*plan.table_, command.assignments |
                                                            std::views::transform(&WriteCommand::Assignment::column)));
  if (listed.empty()) listed.assign_range(std::views::iota(size_t{0}, plan.table_->types().size()));
  plan.listed_ = std::move(listed);
  plan.assigned_ = std::move(assigned);
  return plan;
}

Status WritePlan::check_key() const {
  using enum WriteCommand::Kind;
  const std::vector<uint32_t>& key = table_->key();
  if (key.empty() && command_->kind != kInsert && command_->kind != kCopy)
    return pgwire::sql_error(
        ErrorId::kReadOnlyViews, "0A000",
        absl::StrCat(command_->verb(), " is not supported on ", table_->name(), ", which has no primary key"),
        "such a table only gains rows; create one with a PRIMARY KEY, and copy them with INSERT ... SELECT");
  RS_ASSIGN_OR_RETURN(named, places_in(*table_, command_->conflict_columns));
  const std::string& constraint = command_->conflict_constraint;
  if ((named.empty() || std::ranges::is_permutation(named, key)) &&
      (constraint.empty() || (!key.empty() && absl::EqualsIgnoreCase(constraint, table_->name() + "_pkey"))))
    return Ok();
  return pgwire::sql_error(ErrorId::kQuery, "42P10", "ON CONFLICT must name the primary key of " + table_->name(),
                           key.empty() ? "this table has none, so remove the clause" : "list all columns of that key");
}

StatusOr<std::vector<size_t>> WritePlan::filled_columns(size_t values) const {
  if (values > listed_.size() || (values < listed_.size() && !command_->columns.empty()))
    return make_error(ErrorId::kQuery, absl::StrCat("INSERT has ", values, " values for ", listed_.size(), " columns"),
                      {{"next", "list the columns after the table, and give a value for each"}});
  return std::vector(listed_.begin(), listed_.begin() + static_cast<std::ptrdiff_t>(values));
}

std::string WritePlan::typed(const WrittenValue& value, size_t column) const {
  const sql::WrittenTable::Column& own = table_->columns()[column];
  const std::string& sql = value.kind == WrittenValue::Kind::kDefault ? own.default_value : value.sql;
  return absl::StrCat("CAST(", sql.empty() ? "NULL" : sql, " AS ", own.type, ")");
}

// A single row needs no VALUES, and so runs without a job.
std::string WritePlan::values_query(std::span<const size_t> filled) const {
  std::vector<std::string> rows;
  for (const std::vector<WrittenValue>& row : command_->values) {
    std::string& text = rows.emplace_back();
    for (size_t i = 0; i < row.size(); ++i) absl::StrAppend(&text, i > 0 ? ", " : "", typed(row[i], filled[i]));
  }
  return rows.size() == 1 ? "SELECT " + rows[0] : "VALUES (" + absl::StrJoin(rows, "), (") + ")";
}

std::string WritePlan::conversion_query(std::span<const size_t> filled) const {
  std::string text = "SELECT ";
  for (size_t column = 0; column < table_->types().size(); ++column) {
    const auto place = static_cast<size_t>(std::ranges::find(filled, column) - filled.begin());
    const WrittenValue given{WrittenValue::Kind::kExpression, input_name(place)};
    absl::StrAppend(&text, column > 0 ? ", " : "", typed(place < filled.size() ? given : WrittenValue(), column),
                    " AS ", input_name(column), "_");
  }
  return text + " FROM " + kInputTable;
}

std::string WritePlan::change_query() const {
  const std::string alias = quoted_name(command_->alias);
  std::vector<std::string> values;
  for (const uint32_t column : table_->key()) values.push_back(alias + "." + quoted_name(table_->types()[column].name));
  for (size_t i = 0; i < assigned_.size(); ++i) values.push_back(typed(command_->assignments[i].value, assigned_[i]));
  // A condition must not take a result for the column whose name that has.
  for (size_t i = 0; i < values.size(); ++i) absl::StrAppend(&values[i], " AS \"value ", i, "\"");
  return absl::StrCat("SELECT ", absl::StrJoin(values, ", "), " FROM ",
                      command_->kind == WriteCommand::Kind::kInsert ? kInputTable : quoted_name(table_->name()), " AS ",
                      alias, command_->other_tables.empty() ? "" : ", ", command_->other_tables,
                      command_->condition.empty() ? "" : " WHERE (" + command_->condition + ")");
}

std::string WritePlan::returning_query() const {
  return absl::StrCat("SELECT ", command_->returning, " FROM ", kInputTable, " AS ", quoted_name(command_->alias));
}
}  // namespace rs::serve
