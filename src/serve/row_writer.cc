#include "serve/row_writer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "pgwire/replies.h"
#include "rows/formats/jsonb.h"
#include "rows/value/convert.h"

namespace rs::serve {
using pgwire::Reply;

void put_row_description(const std::vector<DataType>& columns, const pgwire::Formats& formats, ClientEncoding encoding,
                         std::string* out) {
  Reply reply('T', out);
  reply.int16(columns.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    const WireType type = wire_type_of(columns[i]);
    std::string name = columns[i].name;
    to_client(encoding, 0, &name);
    reply.text(name).int32(0).int16(0).int32(type.oid());
    reply.int16(static_cast<uint16_t>(type.size()))
        .int32(static_cast<uint32_t>(type.modifier()))
        .int16(formats.is_binary(i) ? 1 : 0);
  }
}

RowWriter::RowWriter(const std::vector<DataType>& columns, const pgwire::Formats& formats,
                     const std::optional<CopyOptions>& copy, ValueWriter* values)
    : columns_(columns), formats_(formats), copy_(copy), values_(*values) {
  RS_CHECK(formats.fits(columns.size()), "each column has a format");
  for (const DataType& column : columns) types_.push_back(wire_type_of(column));
  if (!copy) return;
  const bool is_csv = copy->format == CopyOptions::Format::kCsv;
  delimiter_ = copy->delimiter.value_or(is_csv ? ',' : '\t');
  null_ = copy->null.value_or(is_csv ? "" : "\\N");
  if (!is_textual_copy()) head_ = "PGCOPY\n\377\r\n" + std::string(9, '\0');
}

void RowWriter::begin(std::string* out) const {
  if (!copy_) return;
  {
    const char code = is_textual_copy() ? 0 : 1;
    Reply response('H', out);
    response.bytes({&code, 1}).int16(columns_.size());
    for (size_t i = 0; i < columns_.size(); ++i) response.int16(static_cast<uint64_t>(code));
  }
  if (!is_textual_copy() || !copy_->has_header) return;
  const Reply header('d', out);
  for (const DataType& column : columns_) {
    const size_t begin = out->size();
    to_client(values_.encoding(), begin, &out->append(column.name));
    escape_cell(begin, out);
    out->push_back(&column == &columns_.back() ? '\n' : delimiter_);
  }
}

void RowWriter::escape_cell(size_t begin, std::string* out) const {
  const std::string text = out->substr(begin), delimiter(1, delimiter_);
  if (copy_->format == CopyOptions::Format::kText) {
    const std::string escaped_delimiter = delimiter_ == '\t' ? "\\t" : "\\" + delimiter;
    out->replace(
        begin, text.size(),
        absl::StrReplaceAll(
            text, {{"\\", "\\\\"}, {"\n", "\\n"}, {"\r", "\\r"}, {"\t", "\\t"}, {delimiter, escaped_delimiter}}));
  } else if (text == null_ || text == "\\." || text.find_first_of(delimiter + "\"\n\r") != std::string::npos) {
    out->replace(begin, text.size(), "\"" + absl::StrReplaceAll(text, {{"\"", "\"\""}}) + "\"");
  }
}

bool RowWriter::add_cell(size_t column, const rows::Value& value, std::string* out) {
  if (!is_textual_copy()) out->append(4, '\xff');
  const size_t begin = out->size();
  if (types_[column].element->kind == DataType::Kind::kJson ? rows::is_sql_null(value) : value.is_null()) {
    if (is_textual_copy()) out->append(null_);
  } else {
    if (!values_.write(types_[column], value, copy_ ? !is_textual_copy() : formats_.is_binary(column), out))
      return false;
    is_textual_copy() ? escape_cell(begin, out) : pgwire::fill_in_length(begin - 4, begin, out);
  }
  if (is_textual_copy()) out->push_back(column + 1 == columns_.size() ? '\n' : delimiter_);
  return true;
}

Status RowWriter::add(std::span<const rows::Value> row, std::string* out) {
  constexpr size_t kShownBytes = 80;
  if (row.size() != columns_.size()) return absl::InternalError("a row of the result does not have its columns");
  const size_t begin = out->size();
  size_t column = 0;
  {
    Reply reply(copy_ ? 'd' : 'D', out);
    if (!is_textual_copy()) reply.bytes(std::exchange(head_, {})).int16(row.size());
    while (column < row.size() && add_cell(column, row[column], out)) ++column;
  }
  if (column == row.size()) return Ok();
  out->resize(begin);
  rows::Arena arena;
  std::string shown;
  rows::put_json_string(rows::to_text(row[column], &arena).substr(0, kShownBytes), &shown);
  if (values_.has_foreign_letter())
    return pgwire::sql_error(
        ErrorId::kViewValue, "22P05",
        "a character of the column " + columns_[column].name + " does not exist in the client's encoding",
        "set client_encoding to UTF8");
  return make_error(
      ErrorId::kViewValue,
      absl::StrCat("the column ", columns_[column].name, " has the type ",
                   std::string(types_[column].element->sql_name), ", which cannot hold its value ", shown),
      {{"next", "cast the column in the query, or declare its type with CREATE TABLE in the script"}});
}

void RowWriter::end(std::string* out) const {
  if (!copy_) return;
  if (!is_textual_copy()) Reply('d', out).bytes(head_).int16(UINT16_MAX);
  pgwire::put_empty_reply('c', out);
}
}  // namespace rs::serve
