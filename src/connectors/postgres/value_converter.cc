#include "connectors/postgres/value_converter.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/capture/source_table.h"
#include "connectors/postgres/rejections.h"
#include "format/json/json_null.h"
#include "format/json/text.h"
#include "rows/value/convert.h"
#include "rows/value/times.h"

namespace rs::postgres {
namespace {
using SpanKind = JsonSpan::Kind;
constexpr std::string_view kReplacementCharacter = "\ufffd", kDigits = "0123456789";
constexpr size_t kMaxDimensions = 6;  // The limit of PostgreSQL.

bool is_string(const JsonSpan& value) {
  return value.kind == SpanKind::kString || value.kind == SpanKind::kEscapedString;
}

// The type jsonb refuses U+0000 even as an escape.
std::string_view without_escaped_zeros(std::string_view json, std::string* scratch) {
  if (json.find("\\u0000") == std::string_view::npos) return json;
  scratch->clear();
  for (size_t at = json.find('\\'); at != std::string_view::npos; at = json.find('\\')) {
    const bool is_zero = json.substr(at).starts_with("\\u0000");
    scratch->append(json.substr(0, is_zero ? at : at + 2)).append(is_zero ? kReplacementCharacter : "");
    json.remove_prefix(at + (is_zero ? 6 : 2));
  }
  return scratch->append(json);
}

// The type json keeps its text as it is.
bool keeps_escaped_zeros(const TableColumn& column) {
  return column.source_type == kJsonOid && !column.base_type.starts_with("jsonb");
}

// A number such as 20260301 is not taken for a Unix time, and no year is invented.
std::optional<rows::Ticks> complete_time(std::string_view text) {
  const std::optional<rows::Value> number = rows::as_number(rows::Value::of_cell(text));
  if (number && number->is_number()) {
    const std::optional<int64_t> micros = rows::likely_unix_time(*number);
    return micros ? std::optional(rows::Ticks{*micros}) : std::nullopt;
  }
  const std::optional<rows::Ticks> time = rows::parse_time(text);
  return time && time->form == rows::Ticks::Form::kComplete ? time : std::nullopt;
}

// Returns the year of an ISO 8601 date or time that complete_time() or the server cannot read, and what follows it.
std::optional<std::pair<int64_t, std::string_view>> distant_year(std::string_view text) {
  const size_t end = text.find('-', 1);
  int32_t year = 0;
  if (end == text.npos || end < 4 || text.size() < end + 6 || text[end + 3] != '-') return std::nullopt;
  if (!absl::SimpleAtoi({text.data(), end}, &year) || (year >= 1 && year <= 9999)) return std::nullopt;
  return std::pair(int64_t{year}, text.substr(end));
}

bool may_be_non_finite(std::string_view json) {
  return json.find("NaN") != json.npos || json.find("Infinity") != json.npos;
}

bool has_clock_without_zone(std::string_view text) {
  const size_t colon = text.find(':');
  return colon != text.npos && text.find_first_of("Z+-", colon) == text.npos;
}

// True for the spellings that keep months, days and the rest apart. The server reads them as they are.
bool is_calendar_interval(std::string_view text) { return text.starts_with('P') || text.find(' ') != text.npos; }

bool has_more_places(std::string_view text, size_t places) {
  const size_t point = text.find('.');
  if (point == text.npos || text.find_first_of("eE", point) != text.npos) return false;
  const std::string_view fraction = text.substr(point + 1, text.find_first_not_of(kDigits, point + 1) - point - 1);
  return fraction.find_first_not_of('0', places) != fraction.npos;
}

// True for 007, +7 and the like, whose first characters a number does not keep.
bool is_padded_number(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  if (text.empty() || text[0] == '+' || text[0] <= ' ' || text.back() <= ' ') return true;
  return text.size() > 1 && text[0] == '0' && kDigits.find(text[1]) != std::string_view::npos;
}

// Returns whether a column that has a guessed type would drop a part of the text, or read something else into it.
bool alters_value(std::string_view text, Conversion conversion) {
  if (conversion == Conversion::kInteger || conversion == Conversion::kNumber) return is_padded_number(text);
  if (conversion != Conversion::kDate && conversion != Conversion::kTime) return false;
  const std::optional<rows::Ticks> time = complete_time(text);
  return !time || (conversion == Conversion::kDate && (time->micros % rows::kDayMicros != 0 || time->nanos != 0));
}

// Only what needs no server is tested here. BatchWriter finds the other collisions.
bool alters_key(std::string_view text, const TableColumn& column, bool type_is_guessed) {
  switch (column.conversion) {
    case Conversion::kBoolean:
      return type_is_guessed && text != "true" && text != "false";
    case Conversion::kInteger:
      return is_padded_number(text) || text == "-0" || text.find_first_not_of(kDigits, 1) != std::string_view::npos;
    case Conversion::kNumber:
      return is_padded_number(text);
    case Conversion::kDate:
      if (type_is_guessed) return text.size() != 10 || text[4] != '-' || text[7] != '-' || !complete_time(text);
      return complete_time(text).value_or(rows::Ticks()).micros % rows::kDayMicros != 0;
    case Conversion::kTime:
      return complete_time(text).value_or(rows::Ticks()).nanos != 0;
    default:  // The server removes spaces at the end of a text that is too long.
      return column.max_characters > 0 && text.ends_with(' ') &&
             std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }) > column.max_characters;
  }
}

Status rejected_value(std::string_view json, const TableColumn& column, const char* problem, std::string next) {
  size_t bytes = std::min<size_t>(json.size(), 100);
  while (bytes < json.size() && (json[bytes] & 0xc0) == 0x80) ++bytes;
  const std::string short_json(json.substr(0, bytes));
  return make_error(ErrorId::kRowRejected,
                    absl::StrCat("column ", column.name, " (", column.type, ") cannot take ", short_json,
                                 bytes < json.size() ? "..." : "", ": ", problem),
                    {{"next", std::move(next)}});
}
}  // namespace

std::string json_string_content(const JsonSpan& string, std::string_view json) {
  RS_CHECK(is_string(string), "the value is a string");
  const std::string_view escaped = json.substr(string.begin + 1, string.end - string.begin - 2);
  std::string content(escaped.size(), '\0');
  content.resize(static_cast<size_t>(unescape_json(escaped, content.data()) - content.data()));
  return content;
}

void put_array_element(Field element, std::string* out) {
  if (!element) {
    out->append("NULL");
    return;
  }
  out->push_back('"');
  for (const char c : *element) {
    if (c == '"' || c == '\\') out->push_back('\\');
    out->push_back(c);
  }
  out->push_back('"');
}

Status ValueConverter::convert(const JsonSpan& value, std::string_view json, const TableColumn& column, Field* field) {
  misfit_ = {};
  const std::string_view text = value.in(json);
  if (types_are_guessed_ && column.final_kind != DataType::Kind::kAny && !keeps_escaped_zeros(column) &&
      without_escaped_zeros(text, &text_).size() != text.size())
    return rejected_value(text, column, "PostgreSQL cannot store the character U+0000",
                          "remove it in the job, or create the table yourself, which then gets U+FFFD in its place");
  RS_RETURN_IF_ERROR(convert_value(value, json, column, field));
  return misfit_.problem == nullptr ? Ok() : rejected_value(text, column, misfit_.problem, misfit_.next);
}

Status ValueConverter::convert_value(const JsonSpan& value, std::string_view json, const TableColumn& column,
                                     Field* field) {
  if (column.array_delimiter == '\0') {
    *field = convert_scalar(value, json, column);
    if (!types_are_guessed_ || !is_string(value) || !*field || column.conversion == Conversion::kNone ||
        !alters_value(value.in(json).substr(1, value.in(json).size() - 2), column.conversion))
      return Ok();
    if (column.gets_declared_times && (*field == "infinity" || *field == "-infinity")) return Ok();
    if (column.gets_declared_times && column.final_kind != DataType::Kind::kAny &&
        distant_year(value.in(json).substr(1)))
      return Ok();
    return rejected_value(value.in(json), column, kValueWouldChange,
                          "change the type of the column, for example to text");
  }
  *field = std::nullopt;
  if (value.kind <= SpanKind::kNull) return Ok();
  // A text that is not a JSON array may be a literal of PostgreSQL, such as {1,2}.
  const std::string text(keeps_escaped_zeros(column) && !is_string(value) ? value.in(json) : text_of(value, json));
  if (is_string(value) && (!scanner_.scan(text) || scanner_.whole().kind != SpanKind::kArray)) {
    *field = array_ = text;
    return Ok();
  }
  array_.clear();
  lengths_.clear();
  dimensions_ = 0;
  if (!put_array(text, column, 1))
    return rejected_value(value.in(json), column, "it needs an array whose inner arrays have one length, above zero",
                          "change the type of the column to jsonb");
  *field = array_;
  return Ok();
}

Status ValueConverter::convert_key(const JsonSpan& value, std::string_view json, const TableColumn& column,
                                   Field* field) {
  if (value.kind <= SpanKind::kNull) return convert(value, json, column, field);
  const std::string_view text = text_of(value, json);
  const bool is_replaced = text.find(kReplacementCharacter) != std::string_view::npos ||
                           (!is_string(value) && text.find("\\ufffd") != std::string_view::npos);
  std::string scratch;
  if (is_replaced &&
      (!column.gets_valid_text || without_escaped_zeros(value.in(json), &scratch).size() != value.in(json).size()))
    return rejected_value(value.in(json), column, "a key may not contain invalid UTF-8, U+0000 or U+FFFD",
                          "convert the input to UTF-8, or remove these characters from the key");
  const bool is_guessed = types_are_guessed_ && column.final_kind != DataType::Kind::kDate;
  const bool is_altered = column.array_delimiter == '\0' && alters_key(text, column, is_guessed);
  if (!is_altered) RS_RETURN_IF_ERROR(convert(value, json, column, field));
  if (!is_altered && *field) return Ok();
  return rejected_value(value.in(json), column, kKeyWouldChange,
                        "change the type of the column to text, or convert the key in the job");
}

Field ValueConverter::convert_scalar(const JsonSpan& value, std::string_view json, const TableColumn& column) {
  const Conversion conversion = column.conversion;
  if (value.kind == SpanKind::kNull && conversion == Conversion::kJson && column.final_kind == DataType::Kind::kJson &&
      begins_with_json_null(json.substr(value.begin)))
    return "null";
  if (value.kind <= SpanKind::kNull) return std::nullopt;
  if (column.gets_json_texts) {
    const std::string_view text = text_of(value, json);
    return keeps_escaped_zeros(column) ? text : without_escaped_zeros(text, &converted_);
  }
  // Untyped input often has NaN for a missing number, so there it is null, as in all other JSON.
  if (column.final_kind == DataType::Kind::kAny && !is_string(value) && may_be_non_finite(value.in(json))) {
    if (value.kind == SpanKind::kNotFinite) return std::nullopt;
    converted_.clear();
    put_strict_json(value.in(json), &converted_);
    return without_escaped_zeros(converted_, &text_);
  }
  if (conversion == Conversion::kJson) return convert_json(value, json, column);
  const std::string_view text = text_of(value, json);
  if (types_are_guessed_ && column.most_places >= 0 && has_more_places(text, static_cast<size_t>(column.most_places)))
    misfit_ = {"the column would round it", "round it in the job, or create the table yourself with another type"};
  if (column.final_kind == DataType::Kind::kTimeUtc && !column.is_text && has_clock_without_zone(text)) {
    converted_ = std::string(text) + "+00";
    return converted_;
  }
  if (conversion == Conversion::kNone) return text;
  if (conversion == Conversion::kBlob) {
    std::string bytes;
    if (!absl::Base64Unescape({text.data(), text.size()}, &bytes))
      misfit_ = {"the source has declared a blob, but this is not Base64",
                 "give the column the same type in all files or schemas of the source"};
    converted_ = "\\x" + absl::BytesToHexString(bytes);
    return converted_;
  }
  if (is_string(value) && rows::is_missing_text(text)) return std::nullopt;
  const bool is_number = value.kind == SpanKind::kInteger || value.kind == SpanKind::kNumber;
  if (column.decimal_point != '\0' && (is_number || column.source_type == kMoneyOid))
    return convert_money(text, column);
  if (conversion == Conversion::kDuration && is_string(value)) {
    if (column.final_kind == DataType::Kind::kInterval && is_calendar_interval(text)) return text;
    const std::optional<rows::Ticks> duration = rows::parse_duration(text);
    if (!duration) return text;
    converted_ = absl::StrCat(duration->micros, " microseconds");
    return converted_;
  }
  return conversion == Conversion::kDate || conversion == Conversion::kTime ? convert_time(text, column) : text;
}

Field ValueConverter::convert_json(const JsonSpan& value, std::string_view json, const TableColumn& column) {
  const std::string_view text = value.in(json);
  if (may_be_non_finite(text) && scanner_.scan(text) && scanner_.has_non_finite_number())
    misfit_ = {"JSON has neither NaN nor the infinities",
               "give such a number a column of its own with `select`, or create the table yourself with a text column"};
  return keeps_escaped_zeros(column) ? text : without_escaped_zeros(text, &text_);
}

// The server reads money by its lc_monetary, in which a full stop may separate thousands. A source spells a currency
// with two places as C does, and any other in its own way, which only a similar locale reads rightly.
std::string_view ValueConverter::convert_money(std::string_view text, const TableColumn& column) {
  if (column.source_type == kMoneyOid) {
    const bool is_plain = text.find_first_not_of("0123456789-$,.") == text.npos;
    const bool has_two_places = is_plain && text.size() > 3 && text[text.size() - 3] == '.';
    if (has_two_places ? has_more_places(text, column.money_places) : column.money_places == 2)
      misfit_ = {"its currency has another number of places", "give the database the lc_monetary of the source"};
    if (!has_two_places) return text;
  }
  converted_.clear();
  for (const char c : text)
    if (c != '$' && c != ',') converted_.push_back(c == '.' ? column.decimal_point : c);
  return converted_;
}

// The server has no year 0, and calls it 1 BC.
std::string_view ValueConverter::convert_time(std::string_view text, const TableColumn& column) {
  if (const auto distant = column.final_kind != DataType::Kind::kAny ? distant_year(text) : std::nullopt) {
    const auto [year, rest] = *distant;
    converted_ = absl::StrCat(absl::Dec(year > 0 ? year : 1 - year, absl::kZeroPad4), std::string(rest),
                              has_clock_without_zone(rest) ? "Z" : "", year > 0 ? "" : " BC");
    return converted_;
  }
  const bool is_utc = text.size() > 10 && text[10] == 'T' && text.back() == 'Z';
  const std::optional<rows::Ticks> time = is_utc ? std::nullopt : complete_time(text);
  if (!time) return text;
  converted_.resize(rows::kMaxTimeText);
  return {converted_.data(), rows::print_time(time->micros, converted_.data())};
}

// PostgreSQL cannot store the character U+0000, so it becomes U+FFFD, as bytes that are not UTF-8 have before.
std::string_view ValueConverter::text_of(const JsonSpan& value, std::string_view json) {
  const std::string_view text = value.in(json);
  if (value.kind == SpanKind::kObject || value.kind == SpanKind::kArray) return without_escaped_zeros(text, &text_);
  if (!is_string(value)) return text;
  if (value.kind == SpanKind::kString) return text.substr(1, text.size() - 2);
  const std::string_view escaped = without_escaped_zeros(text.substr(1, text.size() - 2), &converted_);
  text_.resize(escaped.size());
  return {text_.data(), unescape_json(escaped, text_.data())};
}

// Returns false unless the array is rectangular. The server would accept some others, and change their shape. In a
// column of JSON values, an inner array is an element.
bool ValueConverter::put_array(std::string_view json, const TableColumn& column, size_t depth) {
  std::vector<JsonSpan> elements;
  if (!scanner_.scan_children(json, &elements) || scanner_.whole().kind != SpanKind::kArray) return false;
  if (lengths_.size() < depth) lengths_.push_back(elements.size());
  if (depth > kMaxDimensions || lengths_[depth - 1] != elements.size() || (depth > 1 && elements.empty())) return false;
  array_ += '{';
  for (const JsonSpan& element : elements) {
    if (&element != elements.data()) array_ += column.array_delimiter;
    if (element.kind == SpanKind::kArray && column.conversion != Conversion::kJson) {
      if (!put_array(element.in(json), column, depth + 1)) return false;
      continue;
    }
    if (dimensions_ == 0) dimensions_ = depth;
    if (dimensions_ != depth) return false;
    put_array_element(convert_scalar(element, json, column), &array_);
  }
  array_ += '}';
  return true;
}
}  // namespace rs::postgres
