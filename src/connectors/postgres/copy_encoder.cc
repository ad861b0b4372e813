#include "connectors/postgres/copy_encoder.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/match.h"
#include "base/check.h"
#include "base/error.h"
#include "format/json/text.h"
#include "rows/value/convert.h"
#include "rows/value/times.h"

namespace rs::postgres {
namespace {
using SpanKind = JsonSpan::Kind;
constexpr size_t kMaxConvertedBytes = rows::kMaxTimeText + 1;  // Of a time, a duration or a number, with its tab.
constexpr std::string_view kCopyNull = "\\N";

char* put_raw(std::string_view text, char* to) { return to + text.copy(to, text.size()); }

// PostgreSQL cannot store the character U+0000, so it becomes U+FFFD, as bytes that are not UTF-8 have before.
char* put_copy_text(std::string_view text, char* to) {
  for (const char c : text) {
    if (c == '\0') {
      to = put_raw("\ufffd", to);
    } else if (c == '\\' || c == '\t' || c == '\n' || c == '\r') {
      *to++ = '\\';
      *to++ = c == '\t' ? 't' : c == '\n' ? 'n' : c == '\r' ? 'r' : c;
    } else {
      *to++ = c;
    }
  }
  return to;
}

// The type jsonb refuses U+0000 even as an escape.
char* put_copy_json(std::string_view json, char* to) {
  for (size_t at = json.find('\\'); at != std::string_view::npos; at = json.find('\\')) {
    const bool is_zero = json.substr(at).starts_with("\\u0000");
    to = put_copy_text(json.substr(0, is_zero ? at : at + 2), to);
    if (is_zero) to = put_raw("\ufffd", to);
    json.remove_prefix(at + (is_zero ? 6 : 2));
  }
  return put_copy_text(json, to);
}

// Returns null if the server should read the text itself. A number such as 20260301 is not taken for a Unix time.
char* put_converted_time(std::string_view text, char* to) {
  if (text.size() > 10 && text[10] == 'T' && text.back() == 'Z') return nullptr;
  const std::optional<rows::Value> number = rows::as_number(rows::Value::of_cell(text));
  if (number && number->is_number()) {
    const std::optional<int64_t> micros = rows::likely_unix_time(*number);
    return micros ? rows::print_time(*micros, to) : nullptr;
  }
  const std::optional<rows::Ticks> time = rows::parse_time(text);
  return time && time->form == rows::Ticks::Form::kComplete ? rows::print_time(time->micros, to) : nullptr;
}

char* put_converted_duration(std::string_view text, char* to) {
  const std::optional<rows::Ticks> duration = rows::parse_duration(text);
  if (!duration) return nullptr;
  return put_raw(" microseconds", std::to_chars(to, to + 20, duration->micros).ptr);
}
}  // namespace

std::optional<uint32_t> find_column(const TableColumns& columns, std::string_view name, bool any_case) {
  auto found = std::ranges::find(columns, name, &TableColumn::name);
  if (found == columns.end() && any_case)
    found = std::ranges::find_if(
        columns, [&](const TableColumn& column) { return absl::EqualsIgnoreCase(column.name, std::string(name)); });
  return found == columns.end() ? std::nullopt : std::optional(static_cast<uint32_t>(found - columns.begin()));
}

std::string json_string_content(const JsonSpan& string, std::string_view json) {
  RS_CHECK(string.kind == SpanKind::kString || string.kind == SpanKind::kEscapedString, "the value is a string");
  const std::string_view escaped = json.substr(string.begin + 1, string.end - string.begin - 2);
  std::string content(escaped.size(), '\0');
  content.resize(static_cast<size_t>(unescape_json(escaped, content.data()) - content.data()));
  return content;
}

CopyEncoder::CopyEncoder(Options options)
    : options_(std::move(options)),
      values_(options_.columns.size()),
      is_in_run_(options_.columns.size()),
      refuses_null_(options_.columns.size()) {
  for (const TableColumn& column : options_.columns)
    is_always_written_.push_back(options_.fills_columns && !column.has_default);
  for (const uint32_t column : options_.key) {
    RS_CHECK(column < values_.size(), "the key consists of columns of the table");
    is_always_written_[column] = true;
    refuses_null_[column] = !options_.allows_null_keys;
  }
}

StatusOr<CopyEncoder::Stop> CopyEncoder::encode(std::string_view* lines, TextBuffer* out) {
  RS_CHECK(lines->empty() || lines->back() == '\n', "the lines are complete");
  while (!lines->empty()) {
    const std::string_view line = lines->substr(0, lines->find('\n'));
    const StatusOr<Stop> stop = read_row(line);
    if (!stop.ok() || *stop != Stop::kEnd) return stop;
    RS_RETURN_IF_ERROR(write_row(line, out));
    lines->remove_prefix(line.size() + 1);
  }
  return Stop::kEnd;
}

void CopyEncoder::begin_run() {
  run_.clear();
  run_names_.clear();
  for (uint32_t column = 0; column < values_.size(); ++column) {
    is_in_run_[column] = is_always_written_[column] || values_[column].kind != SpanKind::kAbsent;
    if (!is_in_run_[column]) continue;
    run_.push_back(column);
    run_names_.push_back(options_.columns[column].name);
  }
}

// Fills values_. Returns kEnd if the row belongs to the current run.
StatusOr<CopyEncoder::Stop> CopyEncoder::read_row(std::string_view line) {
  if (!scanner_.scan_children(line, &children_) || scanner_.whole().kind != SpanKind::kObject)
    return make_error(ErrorId::kRowRejected, "a row for PostgreSQL is not a JSON object");
  std::ranges::fill(values_, JsonSpan());
  for (size_t i = 0; i < children_.size(); i += 2) {
    const uint32_t column = column_of(i / 2, children_[i], line);
    if (column != kNoColumn) {
      values_[column] = children_[i + 1];
    } else if (children_[i + 1].kind != SpanKind::kNull) {
      unknown_member_ = json_string_content(children_[i], line);
      return Stop::kUnknownMember;
    }
  }
  for (size_t column = 0; column < values_.size(); ++column)
    if (is_in_run_[column] != (is_always_written_[column] || values_[column].kind != SpanKind::kAbsent))
      return Stop::kOtherColumns;
  if (!run_.empty()) return Stop::kEnd;
  return make_error(ErrorId::kRowRejected, "a row has no value for any column of the table",
                    {{"next", "remove empty records with `where`, or name the columns with `select`"}});
}

uint32_t CopyEncoder::column_of(size_t position, const JsonSpan& key, std::string_view line) {
  if (position == members_.size()) members_.emplace_back();
  Member& member = members_[position];
  if (member.key != key.in(line)) {
    member.key = key.in(line);
    member.column =
        find_column(options_.columns, json_string_content(key, line), options_.any_case).value_or(kNoColumn);
  }
  return member.column;
}

Status CopyEncoder::write_row(std::string_view line, TextBuffer* out) {
  char* const begin = out->room(2 * line.size() + (run_.size() + 1) * kMaxConvertedBytes);
  char* to = begin;
  for (const uint32_t column : run_) {
    char* const value = to;
    to = put_value(values_[column], line, options_.columns[column].conversion, to);
    if (refuses_null_[column] && std::string_view(value, to) == kCopyNull)
      return make_error(ErrorId::kRowRejected, "the key column " + options_.columns[column].name + " of a row is null",
                        {{"next", "use coalesce() in the key, or give the table a UNIQUE NULLS NOT DISTINCT index"}});
    *to++ = '\t';
  }
  if (options_.key.empty()) {
    --to;
  } else {
    to = std::to_chars(to, to + 20, ++rows_).ptr;
  }
  *to++ = '\n';
  out->added(static_cast<size_t>(to - begin));
  return Ok();
}

// Writes at most twice the length of the value, or kMaxConvertedBytes.
char* CopyEncoder::put_value(const JsonSpan& value, std::string_view line, Conversion conversion, char* to) {
  if (value.kind == SpanKind::kAbsent || value.kind == SpanKind::kNull) return put_raw(kCopyNull, to);
  std::string_view text = value.in(line);
  if (conversion == Conversion::kJson || value.kind == SpanKind::kObject || value.kind == SpanKind::kArray)
    return put_copy_json(text, to);
  const bool is_escaped = value.kind == SpanKind::kEscapedString,
             is_string = is_escaped || value.kind == SpanKind::kString;
  if (is_string) text = text.substr(1, text.size() - 2);
  if (is_escaped) {
    scratch_.resize(text.size());
    text = {scratch_.data(), unescape_json(text, scratch_.data())};
  }
  if (conversion != Conversion::kNone) {
    if (is_string && rows::is_missing_text(text)) return put_raw(kCopyNull, to);
    char* end = nullptr;
    if (conversion == Conversion::kTime) end = put_converted_time(text, to);
    if (conversion == Conversion::kDuration && is_string) end = put_converted_duration(text, to);
    if (end != nullptr) return end;
  }
  // JSON allows no control character or backslash in a string without escapes.
  return is_escaped ? put_copy_text(text, to) : put_raw(text, to);
}
}  // namespace rs::postgres
