#include "connectors/kafka/debezium/column.h"

#include <algorithm>
#include <optional>
#include <ranges>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "format/json/json_null.h"
#include "format/json/scanner.h"
#include "rows/value/convert.h"
#include "rows/value/times.h"

namespace rs::debezium {
namespace {
constexpr char kUnavailable[] = "__debezium_unavailable_value";

// The OIDs of built-in types are the same in all versions.
enum TypeOid : uint16_t {
  kBoolOid = 16,
  kByteaOid = 17,
  kInt8Oid = 20,
  kInt2Oid = 21,
  kInt4Oid = 23,
  kOidOid = 26,
  kJsonOid = 114,
  kXmlOid = 142,
  kFloat4Oid = 700,
  kFloat8Oid = 701,
  kMoneyOid = 790,
  kDateOid = 1082,
  kTimeOid = 1083,
  kTimestampOid = 1114,
  kTimestamptzOid = 1184,
  kIntervalOid = 1186,
  kTimetzOid = 1266,
  kBitOid = 1560,
  kVarbitOid = 1562,
  kNumericOid = 1700,
  kUuidOid = 2950,
  kJsonbOid = 3802,
};

ConnectSchema named_schema(const char* type, const char* name) {
  return {.type = type, .name = std::string("io.debezium.") + name, .version = 1};
}

void put_base64(const std::string& bytes, std::string* out) {
  absl::StrAppend(out, "\"", absl::Base64Escape(bytes), "\"");
}

// Returns the shortest big-endian number in two's complement.
std::string signed_bytes(std::string_view digits, bool is_negative) {
  std::string bytes(1, '\0');  // The lowest comes first, and the highest stays free for the sign.
  for (const char digit : digits) {
    auto carry = static_cast<unsigned>(digit - '0');
    for (char& byte : bytes) {
      carry += 10U * static_cast<uint8_t>(byte);
      byte = static_cast<char>(carry);
      carry >>= 8;
    }
    if (bytes.back() != '\0') bytes.push_back('\0');
  }
  unsigned carry = 1;
  for (char& byte : bytes) {
    if (!is_negative) break;
    carry += static_cast<uint8_t>(~byte);
    byte = static_cast<char>(carry);
    carry >>= 8;
  }
  const auto sign_of = [](char byte) { return static_cast<signed char>(byte) < 0 ? '\xff' : '\0'; };
  while (bytes.size() > 1 && bytes.back() == sign_of(bytes[bytes.size() - 2])) bytes.pop_back();
  return {bytes.rbegin(), bytes.rend()};
}

std::optional<int64_t> whole_number(std::string_view text) {
  int64_t number = 0;
  const bool is_read = absl::SimpleAtoi({text.data(), text.size()}, &number);
  return is_read && number > -(int64_t{1} << 40) && number < int64_t{1} << 40 ? std::optional(number) : std::nullopt;
}

// Reads [+-]H[:M[:S[.F]]]. Sums of these are formed in 128 bits, because an interval may exceed 64.
std::optional<__int128> clock_micros(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  const size_t point = std::min(text.find('.'), text.size());
  std::string fraction(text.substr(std::min(point + 1, text.size())));
  fraction.resize(6, '0');
  __int128 micros = whole_number(fraction).value_or(0);
  int64_t unit = rows::kHourMicros;
  for (const absl::string_view part : absl::StrSplit(absl::string_view(text.data(), point), ':')) {
    const std::optional<int64_t> number = whole_number({part.data(), part.size()});
    if (!number) return std::nullopt;
    micros += __int128{std::abs(*number)} * std::exchange(unit, unit / 60);
  }
  return is_negative ? -micros : micros;
}

std::optional<int64_t> days_of(std::string_view date) {
  if (date.size() < 10) return std::nullopt;
  const size_t end = date.size() - 6;
  const auto year = whole_number(date.substr(0, end)), month = whole_number(date.substr(end + 1, 2));
  const auto day = whole_number(date.substr(end + 4));
  if (!year || !month || !day) return std::nullopt;
  return absl::CivilDay(*year, *month, *day) - absl::CivilDay(1970, 1, 1);
}

// Reads an interval such as `1 year 2 mons -3 days +04:00:00`. Debezium takes a year for 365.25 days.
std::optional<__int128> duration_micros(std::string_view text) {
  constexpr int64_t kMonthMicros = 36525 * (rows::kDayMicros / 1200);
  const std::vector<std::string> words = absl::StrSplit(std::string(text), ' ');
  __int128 micros = 0;
  for (size_t i = 0; i < words.size(); i += 2) {
    const bool is_clock = i + 1 == words.size();
    const std::optional<__int128> count =
        is_clock ? clock_micros(words[i]) : std::optional<__int128>(whole_number(words[i]));
    if (!count) return std::nullopt;
    const char unit = is_clock || words[i + 1].empty() ? ' ' : words[i + 1][0];
    micros += *count * (unit == 'y'   ? 12 * kMonthMicros
                        : unit == 'm' ? kMonthMicros
                        : unit == 'd' ? rows::kDayMicros
                                      : 1);
  }
  return micros;
}

bool put_zoned_time(std::string_view text, std::string* out) {
  const size_t zone = std::min(text.find_first_of("+-"), text.size());
  const std::optional<__int128> local = clock_micros(text.substr(0, zone)), offset = clock_micros(text.substr(zone));
  if (!local || !offset) return false;
  const auto utc = static_cast<int64_t>(((*local - *offset) % rows::kDayMicros + rows::kDayMicros) % rows::kDayMicros);
  std::string clock = absl::StrFormat("%02d:%02d:%02d.%06d", utc / rows::kHourMicros, utc / rows::kMinuteMicros % 60,
                                      utc / rows::kSecondMicros % 60, utc % rows::kSecondMicros);
  clock.resize(clock.find_last_not_of('0') + 1);
  if (clock.ends_with('.')) clock.pop_back();
  absl::StrAppend(out, "\"", clock, "Z\"");
  return true;
}

// The first bit is the highest of a little-endian number.
void put_bits(std::string_view bits, std::string* out) {
  std::string bytes((bits.size() + 7) / 8, '\0');
  for (size_t i = 0; i < bits.size(); ++i)
    if (bits[bits.size() - 1 - i] == '1') bytes[i / 8] = static_cast<char>(bytes[i / 8] | 1 << (i % 8));
  put_base64(bytes, out);
}
}  // namespace

Column::Column(const postgres::SourceColumn& column, bool is_for_avro)
    : is_for_avro_(is_for_avro),
      is_array_(column.element_type != 0),
      is_not_null_(column.is_not_null),
      schema_(describe(is_array_ ? column.element_type : column.base_type, column.modifier)) {
  if (is_array_) schema_ = {.type = "array", .children = {schema_}};
  schema_.field = column.name;
  rows::put_json_string(is_for_avro ? avro_name(column.name) : column.name, &member_);
  member_.push_back(':');
}

ConnectSchema Column::describe(uint32_t type, int32_t modifier) {
  struct Known {
    uint32_t oid;
    Form form;
    const char *type, *name = nullptr;
  };
  constexpr Known kKnown[] = {{kBoolOid, Form::kAsItIs, "boolean"},
                              {kByteaOid, Form::kAsItIs, "bytes"},
                              {kInt2Oid, Form::kAsItIs, "int16"},
                              {kInt4Oid, Form::kAsItIs, "int32"},
                              {kInt8Oid, Form::kAsItIs, "int64"},
                              {kOidOid, Form::kAsItIs, "int64"},
                              {kFloat4Oid, Form::kFloat, "float"},
                              {kFloat8Oid, Form::kFloat, "double"},
                              {kJsonOid, Form::kJson, "string", "data.Json"},
                              {kJsonbOid, Form::kJson, "string", "data.Json"},
                              {kXmlOid, Form::kAsItIs, "string", "data.Xml"},
                              {kUuidOid, Form::kAsItIs, "string", "data.Uuid"},
                              {kDateOid, Form::kDays, "int32", "time.Date"},
                              {kTimeOid, Form::kTimeOfDay, "int64", "time.MicroTime"},
                              {kTimetzOid, Form::kZonedTime, "string", "time.ZonedTime"},
                              {kTimestampOid, Form::kTimestamp, "int64", "time.MicroTimestamp"},
                              {kTimestamptzOid, Form::kZonedTimestamp, "string", "time.ZonedTimestamp"},
                              {kIntervalOid, Form::kDuration, "int64", "time.MicroDuration"},
                              {kBitOid, Form::kBits, "bytes", "data.Bits"},
                              {kVarbitOid, Form::kBits, "bytes", "data.Bits"}};
  if (type == kMoneyOid || (type == kNumericOid && modifier >= 0)) {
    form_ = Form::kDecimal;
    scale_ = type == kMoneyOid ? 2 : (((modifier - 4) & 0x7ff) ^ 1024) - 1024;  // The scale has 11 bits and a sign.
    ConnectSchema schema{
        .type = "bytes", .name = kDecimalName, .version = 1, .parameters = {{"scale", absl::StrCat(scale_)}}};
    if (type == kNumericOid)
      schema.parameters.emplace_back("connect.decimal.precision", absl::StrCat((modifier - 4) >> 16));
    return schema;
  }
  if (type == kNumericOid) {
    form_ = Form::kVariableDecimal;
    ConnectSchema schema = named_schema("struct", "data.VariableScaleDecimal");
    schema.children = {{"int32", "scale", false}, {"bytes", "value", false}};
    return schema;
  }
  const Known* const known = std::ranges::find(kKnown, type, &Known::oid);
  if (known == std::end(kKnown)) return {"string"};
  form_ = known->form == Form::kBits && modifier == 1 ? Form::kBit : known->form;
  if (form_ == Form::kBit) return {"boolean"};
  if (form_ == Form::kZonedTimestamp) scale_ = modifier < 0 ? 6 : modifier;
  if ((type == kTimeOid || type == kTimestampOid) && modifier >= 0 && modifier <= 3) {
    unit_micros_ = 1000;
    return type == kTimeOid ? named_schema("int32", "time.Time") : named_schema("int64", "time.Timestamp");
  }
  ConnectSchema schema = known->name != nullptr ? named_schema(known->type, known->name) : ConnectSchema{known->type};
  if (form_ == Form::kBits) schema.parameters = {{"length", absl::StrCat(modifier < 0 ? INT32_MAX : modifier)}};
  return schema;
}

bool Column::put_value(std::string_view json, std::string* out) const {
  if (!is_array_ || json == "null") return put_element(json, out);
  std::vector<JsonSpan> elements;
  if (!json.starts_with('[') || !JsonScanner({}).scan_children(json, &elements)) return false;
  out->push_back('[');
  for (const JsonSpan& element : elements) {
    if (&element != elements.data()) out->push_back(',');
    if ((element.kind == JsonSpan::Kind::kArray && form_ != Form::kJson) || !put_element(element.in(json), out))
      return false;
  }
  out->push_back(']');
  return true;
}

bool Column::put_element(std::string_view json, std::string* out) const {
  const std::string_view text = json.starts_with('"') ? json.substr(1, json.size() - 2) : json;
  if (form_ == Form::kJson && (json != "null" || json.data()[json.size()] == kJsonNull[json.size()])) {
    rows::put_json_string(json, out);
  } else if (form_ == Form::kAsItIs || json == "null") {
    out->append(json);
  } else if (form_ == Form::kFloat) {
    const bool is_quoted = !is_for_avro_ && (json.ends_with('N') || json.ends_with('y'));
    is_quoted ? rows::put_json_string(json, out) : void(out->append(json));
  } else if (form_ == Form::kBit) {
    out->append(text == "1" ? "true" : "false");
  } else if (form_ == Form::kBits) {
    put_bits(text, out);
  } else {
    return form_ == Form::kDecimal || form_ == Form::kVariableDecimal ? put_decimal(text, out)
                                                                      : put_temporal(text, out);
  }
  return true;
}

// A decimal of Connect has neither NaN nor the infinities, so they become null. Money has a currency sign and commas.
bool Column::put_decimal(std::string_view text, std::string* out) const {
  std::string digits;
  std::ranges::copy_if(text, std::back_inserter(digits), [](char c) { return c >= '0' && c <= '9'; });
  if (digits.empty()) {
    out->append("null");
    return true;
  }
  int scale = text.find('.') == std::string_view::npos ? 0 : static_cast<int>(text.size() - text.find('.') - 1);
  const int wanted = form_ == Form::kDecimal ? scale_ : 0;
  for (; scale > wanted && digits.ends_with('0'); --scale) digits.pop_back();
  for (; scale < wanted; ++scale) digits.push_back('0');
  if (form_ == Form::kVariableDecimal) absl::StrAppend(out, R"({"scale":)", scale, R"(,"value":)");
  put_base64(signed_bytes(digits, text.starts_with('-')), out);
  if (form_ == Form::kVariableDecimal) out->push_back('}');
  return form_ == Form::kVariableDecimal || scale == scale_;
}

bool Column::put_temporal(std::string_view text, std::string* out) const {
  if (form_ == Form::kZonedTime) return put_zoned_time(text, out);
  if (form_ == Form::kZonedTimestamp) {
    std::string padded(text);
    if (padded.ends_with('Z') && scale_ > 0) {
      padded.pop_back();
      if (padded.find('.') == std::string::npos) padded.push_back('.');
      padded.resize(padded.find('.') + 1 + static_cast<size_t>(scale_), '0');
      padded.push_back('Z');
    }
    absl::StrAppend(out, "\"", padded, "\"");
    return true;
  }
  const int64_t most = form_ == Form::kDays ? INT32_MAX : INT64_MAX;
  std::optional<__int128> number;
  if (text.ends_with("infinity")) {
    number = text.starts_with('-') ? -__int128{most} - 1 : most;
  } else if (form_ == Form::kDays || form_ == Form::kDuration) {
    number = form_ == Form::kDays ? std::optional<__int128>(days_of(text)) : duration_micros(text);
  } else {
    const size_t clock = form_ == Form::kTimestamp ? text.find('T') : std::string_view::npos;
    const std::optional<int64_t> days = form_ == Form::kTimestamp ? days_of(text.substr(0, clock)) : 0;
    const std::optional<__int128> micros = clock_micros(text.substr(clock + 1));
    if (days && micros) number = (__int128{*days} * rows::kDayMicros + *micros) / unit_micros_;
  }
  if (number) absl::StrAppend(out, static_cast<int64_t>(std::clamp<__int128>(*number, -__int128{most} - 1, most)));
  return number.has_value();
}

void Column::put_unavailable(std::string* out) const {
  const ConnectSchema& value = is_array_ ? schema_.children[0] : schema_;
  std::string text = "null";
  if (value.type == "string") text = absl::StrCat("\"", kUnavailable, "\"");
  if (value.type == "bytes" && form_ != Form::kDecimal) put_base64(kUnavailable, &text.erase());
  if (is_array_ && (value.type == "int32" || value.type == "int64"))
    text = absl::StrJoin(std::vector<int>(kUnavailable, std::end(kUnavailable) - 1), ",");
  out->append(is_array_ && text != "null" ? "[" + text + "]" : text);
}

// A column that cannot be null has an empty value there.
void Column::put_unknown(std::string* out) const {
  out->append(!is_not_null_                     ? "null"
              : is_array_                       ? "[]"
              : form_ == Form::kDecimal         ? R"("AA==")"
              : form_ == Form::kVariableDecimal ? R"({"scale":0,"value":"AA=="})"
              : form_ == Form::kZonedTimestamp  ? R"("1970-01-01T00:00:00Z")"
              : form_ == Form::kZonedTime       ? R"("00:00:00Z")"
              : schema_.type == "boolean"       ? "false"
              : form_ == Form::kFloat           ? "0.0"
              : schema_.type.starts_with("int") ? "0"
                                                : R"("")");
}
}  // namespace rs::debezium
