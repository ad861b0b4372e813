#include "serve/parameters.h"

#include <bit>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/uuid.h"
#include "pgwire/messages.h"
#include "pgwire/replies.h"
#include "rows/formats/postgres_text.h"
#include "rows/value/convert.h"
#include "rows/value/distant_times.h"
#include "rows/value/spelling.h"
#include "rows/value/times.h"
#include "serve/value_writer.h"

namespace rs::serve {
namespace {
using OptionalText = std::optional<std::string>;

int64_t signed_in(std::string_view bytes) {
  const size_t unused_bits = 64 - 8 * bytes.size();
  return bytes.empty() ? 0 : static_cast<int64_t>(pgwire::read_big_endian(bytes) << unused_bits) >> unused_bits;
}

OptionalText numeric_text(std::string_view bytes) {
  constexpr int64_t kMostPlaces = 400;
  const auto field = [bytes](int64_t place) { return bytes.substr(2 * static_cast<size_t>(place), 2); };
  if (bytes.size() < 8 || bytes.size() != 8 + 2 * pgwire::read_big_endian(field(0))) return std::nullopt;
  const int64_t count = signed_in(field(0)), weight = signed_in(field(1)), scale = signed_in(field(3));
  const uint64_t sign = pgwire::read_big_endian(field(2));
  if (sign >= kNanNumeric) return sign == kNanNumeric ? "NaN" : sign == kInfiniteNumeric ? "Infinity" : "-Infinity";
  if (4 * weight > kMostPlaces || scale < 0 || scale > kMostPlaces) return std::nullopt;
  const auto digit = [&](int64_t place) {
    return place >= 0 && place < count ? pgwire::read_big_endian(field(4 + place)) : 0;
  };
  std::string text = absl::StrCat(sign == kNegativeNumeric ? "-" : "", weight < 0 ? 0 : digit(0)), fraction;
  for (int64_t place = 1; place <= weight; ++place) absl::StrAppend(&text, absl::Dec(digit(place), absl::kZeroPad4));
  for (int64_t place = weight + 1; std::ssize(fraction) < scale; ++place)
    absl::StrAppend(&fraction, absl::Dec(digit(place), absl::kZeroPad4));
  return scale == 0 ? text : text + "." + fraction.substr(0, static_cast<size_t>(scale));
}

OptionalText instant_text(bool is_date, int64_t number) {
  const int64_t infinite = is_date ? INT32_MAX : INT64_MAX;
  if (number == infinite || number == -infinite - 1) return number < 0 ? "-infinity" : "infinity";
  constexpr int64_t kMostDays = rows::kInfiniteTime / rows::kDayMicros;
  const int64_t most = is_date ? kMostDays : kMostDays * rows::kDayMicros;
  if (number < -most || number > most) return std::nullopt;
  const int64_t micros = number * (is_date ? rows::kDayMicros : 1) + kPostgresEpochDays * rows::kDayMicros;
  if (!rows::is_finite_time(micros)) return std::nullopt;
  char text[rows::kMaxTimeText];
  const std::string printed(text, rows::print_time(micros, text));
  return is_date ? printed.substr(0, printed.find('T')) : printed;
}

OptionalText text_of_binary(const PostgresType& type, std::string_view bytes) {
  using enum DataType::Kind;
  if (type.size > 0 && std::ssize(bytes) != type.size) return std::nullopt;
  if (type.kind == kDecimal) return numeric_text(bytes);
  if (type.kind == kText || type.kind == kJson)
    return std::string(bytes.substr(type.name == "jsonb" && !bytes.empty() ? 1 : 0));
  if (type.kind == kBlob) return absl::Base64Escape(std::string(bytes));
  const int64_t number = signed_in(bytes.substr(0, 8));
  std::string text;
  if (type.kind == kUuid) {
    print_uuid(bytes, &text);
  } else if (type.kind == kInterval) {
    constexpr int64_t kSecondMicros = 1'000'000;
    text = absl::StrCat("P", signed_in(bytes.substr(12)), "M", signed_in(bytes.substr(8, 4)), "DT",
                        number < 0 ? "-" : "", std::abs(number / kSecondMicros), ".",
                        absl::Dec(std::abs(number % kSecondMicros), absl::kZeroPad6), "S");
  } else if (type.kind == kFloat || type.kind == kDouble) {
    const double real =
        type.kind == kFloat ? std::bit_cast<float>(static_cast<int32_t>(number)) : std::bit_cast<double>(number);
    print_real(real, &text);
  } else if (type.kind == kTime) {
    if (number < 0 || number > rows::kDayMicros) return std::nullopt;
    print_clock(number, 6, &text);
  } else if (type.category == 'D') {
    return instant_text(type.kind == kDate, number);
  } else {
    text = std::to_string(type.kind == kUint32 ? number & UINT32_MAX : number);
  }
  std::erase(text, '"');
  return text;
}

// Numbers and truth values become literals, so they are checked here. A cast checks any other text.
OptionalText checked_text(const PostgresType& type, std::string text, bool was_binary) {
  const DataType plan_type{type.kind};
  if (int64_t number = 0; plan_type.is_integer())
    return absl::SimpleAtoi(text, &number) ? OptionalText(std::to_string(number)) : std::nullopt;
  if (type.kind == DataType::Kind::kBoolean) {
    bool truth = absl::EqualsIgnoreCase(text, "on");
    if (!truth && !absl::EqualsIgnoreCase(text, "off") && !absl::SimpleAtob(text, &truth)) return std::nullopt;
    return truth ? "true" : "false";
  }
  if (type.kind != DataType::Kind::kBlob || was_binary) return text;
  if (!text.starts_with("\\x")) return absl::Base64Escape(text);
  if (text.size() % 2 != 0 || text.find_first_not_of("0123456789abcdefABCDEF", 2) != std::string::npos)
    return std::nullopt;
  return absl::Base64Escape(absl::HexStringToBytes(text.substr(2)));
}

using Elements = std::vector<OptionalText>;

// It accepts only arrays of one dimension.
std::optional<Elements> binary_elements(std::string_view bytes) {
  constexpr size_t kHeadBytes = 12, kDimensionBytes = 8;
  if (bytes.size() == kHeadBytes && signed_in(bytes.substr(0, 4)) == 0) return Elements();
  if (bytes.size() < kHeadBytes + kDimensionBytes || signed_in(bytes.substr(0, 4)) != 1) return std::nullopt;
  const int64_t count = signed_in(bytes.substr(kHeadBytes, 4));
  Elements elements;
  for (bytes.remove_prefix(kHeadBytes + kDimensionBytes); bytes.size() >= 4;) {
    const int64_t size = signed_in(bytes.substr(0, 4));
    if (size < -1 || size > std::ssize(bytes) - 4) return std::nullopt;
    elements.push_back(size < 0 ? std::nullopt : OptionalText(bytes.substr(4, static_cast<size_t>(size))));
    bytes.remove_prefix(4 + elements.back().value_or("").size());
  }
  return bytes.empty() && std::ssize(elements) == count ? std::optional(std::move(elements)) : std::nullopt;
}

Status invalid_parameter(const WireType& type, bool is_binary) {
  return pgwire::sql_error(
      ErrorId::kBadValue, is_binary ? "22P03" : "22P02",
      type.element == nullptr
          ? "a binary parameter has a type that is not supported"
          : "a parameter is not a valid " + std::string(type.element->sql_name) + (type.is_array ? "[]" : ""));
}
}  // namespace

StatusOr<sql::Parameter> read_parameter(const WireType& type, std::optional<std::string_view> bytes, bool is_binary,
                                        ClientEncoding encoding) {
  if (!bytes) return sql::Parameter();
  const bool has_letters =
      !is_binary || (type.element != nullptr && !type.is_array &&
                     (type.element->kind == DataType::Kind::kText || type.element->kind == DataType::Kind::kJson));
  if (has_letters && encoding != ClientEncoding::kUtf8)
    return read_parameter(type, from_client(encoding, *bytes), is_binary);
  if (type.element == nullptr) {
    if (is_binary) return invalid_parameter(type, true);
    return sql::Parameter{{DataType::Kind::kText}, std::string(*bytes)};
  }
  if (!type.is_array) {
    OptionalText text = is_binary ? text_of_binary(*type.element, *bytes) : std::string(*bytes);
    if (text) text = checked_text(*type.element, *std::move(text), is_binary);
    if (!text) return invalid_parameter(type, is_binary);
    return sql::Parameter{type.data_type(), *std::move(text)};
  }
  const std::optional<Elements> elements = is_binary ? binary_elements(*bytes) : rows::read_postgres_array(*bytes);
  if (!elements) return invalid_parameter(type, is_binary);
  sql::Parameter list{{DataType::Kind::kList}};
  for (const OptionalText& element : *elements) {
    RS_ASSIGN_OR_RETURN(value, read_parameter({type.element}, element, is_binary, encoding));
    list.elements.push_back(std::move(value));
  }
  return list;
}

std::optional<std::string> json_of_parameter(const sql::Parameter& parameter) {
  using enum DataType::Kind;
  const DataType& type = parameter.type;
  const rows::Value text = rows::Value::of_text(parameter.text);
  if (type.kind == kNull) return "null";
  if (type.is_integer() || type.kind == kBoolean) return parameter.text;
  std::string json;
  if (type.kind == kList) {
    for (const sql::Parameter& element : parameter.elements) {
      const std::optional<std::string> part = json_of_parameter(element);
      if (!part) return std::nullopt;
      json.append(json.empty() ? "" : ",").append(*part);
    }
    return "[" + json + "]";
  }
  if (type.is_number() && type.kind != kFloat) {
    rows::Value number = rows::as_number(text).value_or(rows::Value());
    if (number.is_null() || (number.type == rows::Type::kFloat && !std::isfinite(number.real))) return std::nullopt;
    number.data = nullptr;
    rows::put_json(number, &json);
  } else if (type.kind == kText || (type.kind == kUuid && parse_uuid(parameter.text))) {
    rows::put_json(text, &json);
  } else if (type.is_timestamp() && parameter.text.ends_with('Z') && rows::parse_time(parameter.text)) {
    rows::put_json(rows::Value::of_time(rows::parse_time(parameter.text)->micros), &json);
  } else {
    return std::nullopt;
  }
  return json;
}
}  // namespace rs::serve
