#include "codecs/json_input.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "rows/value/characters.h"
#include "rows/value/times.h"

namespace rs::codecs {
namespace {
// Reads an unsigned number as its digits without leading zeros, and returns its scale.
std::optional<int64_t> split_decimal(std::string_view text, std::string* digits) {
  int32_t exponent = 0;
  if (const size_t mark = text.find_first_of("eE"); mark != text.npos) {
    if (!absl::SimpleAtoi({text.data() + mark + 1, text.size() - mark - 1}, &exponent)) return std::nullopt;
    text = text.substr(0, mark);
  }
  const size_t point = text.find('.');
  const std::string_view fraction = point == text.npos ? "" : text.substr(point + 1);
  digits->assign(text.substr(0, point)).append(fraction);
  if (digits->empty() || !std::ranges::all_of(*digits, absl::ascii_isdigit)) return std::nullopt;
  digits->erase(0, digits->find_first_not_of('0'));
  return std::ssize(fraction) - exponent;
}

// Keeps `length` digits, and rounds half away from zero.
void round_digits(int64_t length, std::string* digits) {
  RS_CHECK(length < std::ssize(*digits), "a digit is dropped");
  const bool rounds_up = length >= 0 && (*digits)[static_cast<size_t>(length)] >= '5';
  digits->resize(static_cast<size_t>(std::max<int64_t>(length, 0)));
  if (!rounds_up) return;
  auto digit = digits->rbegin();
  for (; digit != digits->rend() && *digit == '9'; ++digit) *digit = '0';
  if (digit != digits->rend())
    ++*digit;
  else
    digits->insert(digits->begin(), '1');
}

void to_twos_complement(std::string_view digits, bool negative, std::string* bytes) {
  bytes->assign(digits.size() / 2 + 1, '\0');
  for (const char digit : digits) {
    int carry = negative ? '0' - digit : digit - '0';
    for (auto byte = bytes->rbegin(); byte != bytes->rend(); ++byte, carry >>= 8) {
      carry += static_cast<uint8_t>(*byte) * 10;
      *byte = static_cast<char>(carry);
    }
  }
  RS_CHECK(digits.empty() || (static_cast<int8_t>(bytes->front()) < 0) == negative, "there is room for the sign");
}
}  // namespace

std::optional<JsonInput::Values> JsonInput::children(const JsonValue& value, size_t depth) {
  RS_CHECK(value.is_object() || value.is_array(), "only these have children");
  if (depth >= kValueDepthLimit) {
    fail("is nested too deeply");
    return std::nullopt;
  }
  if (depth > 0) return levels_.children(value, depth);
  if (const std::vector<JsonValue>* row = levels_.members_of_row(value.text)) return *row;
  fail("is not a JSON object");
  return std::nullopt;
}

// Of equal keys the last one counts, as everywhere in a job.
std::optional<JsonInput::Values> JsonInput::members(const JsonValue& object, const MemberIndex& index, size_t depth,
                                                    bool exact) {
  RS_CHECK(object.is_object(), "only an object has members");
  const std::optional<Values> pairs = children(object, depth);
  if (!pairs) return std::nullopt;
  if (members_.size() <= depth) members_.resize(depth + 1);
  std::vector<JsonValue>& values = members_[depth];
  values.assign(index.names().size(), {JsonValue::Kind::kAbsent});
  for (size_t i = 0, likely = 0; i < pairs->size(); i += 2) {
    const std::string_view name = (*pairs)[i].content(&content_);
    if (const std::optional<size_t> position = index.find(name, likely)) {
      values[*position] = (*pairs)[i + 1];
      likely = *position + 1;
    } else if (exact || !(*pairs)[i + 1].is_null()) {
      fail("is not in the schema");
      fail_within(name);
      return std::nullopt;
    }
  }
  return values;
}

bool JsonInput::cast(DataType::Kind kind, const JsonValue& value) {
  RS_CHECK(!is_missing(value), "the encoder handles missing values");
  batch_.clear();
  // The encoders test the values of the other types themselves.
  const bool may_change = kind >= DataType::Kind::kTimeUtc && kind <= DataType::Kind::kDuration;
  return (may_change && rounding_ == Rounding::kRefused ? parse_unchanged : parse_value)({kind}, value, &batch_);
}

std::optional<int64_t> JsonInput::integer(DataType::Kind kind, const JsonValue& value) {
  const bool is_strict_date = kind == DataType::Kind::kDate && rounding_ == Rounding::kRefused;
  if (!cast(is_strict_date ? DataType::Kind::kTimestamp : kind, value)) return std::nullopt;
  RS_CHECK(batch_.integers.size() == 1, "the type is stored as an integer");
  const int64_t number = batch_.integers[0];
  if (!is_strict_date) return number;
  if (std::abs(number) == INT64_MAX) return number < 0 ? -INT32_MAX : INT32_MAX;
  return number % rows::kDayMicros == 0 ? std::optional(number / rows::kDayMicros) : std::nullopt;
}

std::optional<double> JsonInput::real(DataType::Kind kind, const JsonValue& value) {
  RS_CHECK(kind == DataType::Kind::kFloat || kind == DataType::Kind::kDouble, "the type is stored as a real");
  return cast(kind, value) ? std::optional(batch_.reals[0]) : std::nullopt;
}

std::optional<std::string_view> JsonInput::bytes(DataType::Kind kind, const JsonValue& value) {
  RS_CHECK(kind == DataType::Kind::kBlob || kind == DataType::Kind::kUuid || DataType{kind}.is_interval(),
           "the type is stored as bytes");
  return cast(kind, value) ? std::optional(batch_.bytes_at(0)) : std::nullopt;
}

std::string_view JsonInput::json(const JsonValue& value) {
  if (std::ranges::none_of(value.text, [](char c) { return (c & 0x80) != 0; })) return value.text;
  strict_.clear();
  put_strict_json(value.text, &strict_);
  return strict_;
}

std::string_view JsonInput::text(const JsonValue& value) {
  return JsonValue{value.kind, json(value)}.content(&content_);
}

std::optional<JsonInput::Decimal> JsonInput::decimal(const JsonValue& value, int precision, std::optional<int> scale) {
  std::string_view number = value.content(&content_);
  const bool negative = number.starts_with('-');
  if (negative || number.starts_with('+')) number.remove_prefix(1);
  const std::optional<int64_t> written = split_decimal(number, &digits_);
  if (!written || *written > INT32_MAX) return std::nullopt;
  const int chosen = scale.value_or(static_cast<int>(*written));
  if (!digits_.empty()) {
    const int64_t length = std::ssize(digits_) + chosen - *written;
    const bool loses_digits = length <= static_cast<int64_t>(digits_.find_last_not_of('0'));
    if (length > kLongestDecimalDigits || (loses_digits && rounding_ == Rounding::kRefused)) return std::nullopt;
    loses_digits ? round_digits(length, &digits_) : digits_.resize(static_cast<size_t>(length), '0');
    if (std::ssize(digits_) > precision) return std::nullopt;
  }
  to_twos_complement(digits_, negative, &unscaled_);
  return Decimal{without_sign_extension(unscaled_), chosen, std::max(static_cast<int>(digits_.size()), 1)};
}

bool JsonInput::fail(std::string fault) {
  fault_ = std::move(fault);
  path_.clear();
  return false;
}

bool JsonInput::misfit(std::string_view type, const JsonValue& value) {
  const auto shown = [](std::string_view text) {
    return std::string(text.substr(0, rows::bytes_of_characters(text, 80)));
  };
  return fail(absl::StrCat("has the type ", shown(type), ", which cannot hold ",
                           is_missing(value) ? "null" : shown(value.text)));
}

bool JsonInput::fail_within(std::string_view member) {
  prepend_member(member, &path_);
  return false;
}
}  // namespace rs::codecs
