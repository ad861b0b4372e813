#include "connectors/postgres/row_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/postgres/advice.h"
#include "connectors/postgres/wider_type.h"

namespace rs::postgres {
std::optional<uint32_t> find_column(const TableColumns& columns, std::string_view name, bool any_case) {
  auto found = std::ranges::find(columns, name, &TableColumn::name);
  if (found == columns.end() && any_case)
    found = std::ranges::find_if(
        columns, [&](const TableColumn& column) { return absl::EqualsIgnoreCase(column.name, std::string(name)); });
  return found == columns.end() ? std::nullopt : std::optional(static_cast<uint32_t>(found - columns.begin()));
}

Status empty_row_error() {
  return make_error(ErrorId::kRowRejected, "a row has no value for any column of the table",
                    {{"next", with_new_start("remove empty records with `where`; or name the columns with `select`")}});
}

RowReader::RowReader(TableMapping mapping)
    : mapping_(std::move(mapping)), converter_(mapping_.is_own || mapping_.keeps_values), values_(columns().size()) {
  for (const TableMapping::KeyColumn& key : mapping_.key)
    RS_CHECK(key.column < values_.size(), "the key consists of columns of the table");
}

Status RowReader::scan(std::string_view line) {
  line_ = line;
  if (!scanner_.scan_children(line, &children_) || scanner_.whole().kind != JsonSpan::Kind::kObject)
    return make_error(ErrorId::kRowRejected, "a row for PostgreSQL is not a JSON object");
  std::ranges::fill(values_, JsonSpan());
  return Ok();
}

Status RowReader::read_key(std::string_view line) {
  RS_RETURN_IF_ERROR(scan(line));
  for (size_t position = 0; 2 * position < children_.size(); ++position)
    if (const uint32_t column = member_at(position, children_[2 * position]).column; column != kNoColumn)
      values_[column] = children_[2 * position + 1];
  return Ok();
}

StatusOr<bool> RowReader::read(std::string_view line) {
  RS_RETURN_IF_ERROR(scan(line));
  for (size_t position = 0; 2 * position < children_.size(); ++position) {
    const Member& member = member_at(position, children_[2 * position]);
    const JsonSpan& value = children_[2 * position + 1];
    const bool is_number = value.kind == JsonSpan::Kind::kInteger || value.kind == JsonSpan::Kind::kNumber;
    needed_type_ = member.can_widen && is_number ? wider_type(columns()[member.column].type, value.in(line)) : "";
    if (!needed_type_.empty()) {
      unknown_member_ = member.name;
      return false;
    }
    if (member.is_ignored) continue;
    if (member.column != kNoColumn && !columns()[member.column].is_generated) {
      if (has(member.column)) RS_RETURN_IF_ERROR(check_repeated(position));
      values_[member.column] = value;
    } else if (value.kind != JsonSpan::Kind::kNull) {
      if (member.column != kNoColumn)
        return make_error(ErrorId::kRowRejected, "a row has a value for the generated column " + member.name,
                          {{"next", with_new_start("drop it with `select`")}});
      unknown_member_ = member.name;
      return false;
    }
  }
  return true;
}

Status RowReader::key_field(const TableMapping::KeyColumn& key, Field* field) {
  const TableColumn& column = columns()[key.column];
  RS_RETURN_IF_ERROR(converter_.convert_key(values_[key.column], line_, column, field));
  if (*field || key.allows_null) return Ok();
  return make_error(
      ErrorId::kRowRejected, "the key column " + column.name + " of a row is null",
      {{"next", with_new_start("give the table a UNIQUE NULLS NOT DISTINCT index; or use coalesce() in the key")}});
}

// As in the job, 7 and "7" are spelled alike. A column of JSON tells them apart.
void RowReader::put_key_spelling(std::string* out) const {
  for (const TableMapping::KeyColumn& key : mapping_.key) {
    const JsonSpan& value = values_[key.column];
    const bool is_string = value.kind == JsonSpan::Kind::kString || value.kind == JsonSpan::Kind::kEscapedString;
    out->push_back(value.kind > JsonSpan::Kind::kNull ? 'v' : 'n');
    if (is_string && columns()[key.column].conversion != Conversion::kJson) {
      put_string(out, json_string_content(value, line_));
    } else if (value.kind > JsonSpan::Kind::kNull) {
      put_string(out, value.in(line_));
    }
  }
}

const RowReader::Member& RowReader::member_at(size_t position, const JsonSpan& key) {
  if (position == members_.size()) members_.emplace_back();
  Member& member = members_[position];
  if (member.key != key.in(line_)) {
    member.key = key.in(line_);
    member.name = json_string_content(key, line_);
    member.column = find_column(columns(), member.name, !mapping_.is_own).value_or(kNoColumn);
    member.is_ignored = (member.column == kNoColumn || columns()[member.column].is_generated) &&
                        std::ranges::contains(mapping_.ignored, member.name);
    if (member.is_ignored) member.column = kNoColumn;
    member.can_widen =
        mapping_.widens_columns && member.column != kNoColumn && can_widen(columns()[member.column].type);
  }
  return member;
}

// Of members with the same name, the last one counts, as everywhere in a job. Otherwise a value would be lost.
Status RowReader::check_repeated(size_t position) const {
  const Member& later = members_[position];
  const Member& first = *std::ranges::find(members_, later.column, &Member::column);
  if (first.name == later.name) return Ok();
  return make_error(ErrorId::kRowRejected,
                    absl::StrCat("the table has one column for the members ", first.key, " and ", later.key),
                    {{"next", with_new_start("rename or drop one of them with `select`")}});
}
}  // namespace rs::postgres
