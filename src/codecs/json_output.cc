#include "codecs/json_output.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/json/json_null.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "rows/value/convert.h"
#include "rows/value/spelling.h"

namespace rs::codecs {
namespace {
constexpr size_t kOutputSlackBytes = 4 * kSpellingBytes + 4 * kValueDepthLimit;
}  // namespace

Literal Literal::of_string(std::string_view content) { return Literal(quoted_json(content)); }
Literal Literal::of_key(std::string_view name, bool is_first) {
  return Literal((is_first ? "" : ",") + quoted_json(name) + ":");
}

JsonOutput::JsonOutput() = default;
JsonOutput::~JsonOutput() = default;

char* JsonOutput::begin(size_t most_bytes) {
  if (buffer_ == nullptr) buffer_ = std::make_unique_for_overwrite<char[]>(kOutputSlackBytes);
  most_bytes_ = std::min<size_t>(most_bytes, INT32_MAX);
  limit_ = buffer_.get() + std::min(capacity_, most_bytes_);
  fault_ = nullptr;
  path_.clear();
  return buffer_.get();
}

char* JsonOutput::grow(size_t bytes, const char* to) {
  const auto used = static_cast<size_t>(to - buffer_.get());
  RS_CHECK(used <= capacity_ + kOutputSlackBytes, "the decoder stayed within the buffer");
  if (used + bytes > most_bytes_) return nullptr;
  capacity_ = std::min(2 * (used + bytes), most_bytes_);
  auto larger = std::make_unique_for_overwrite<char[]>(capacity_ + kOutputSlackBytes);
  std::memcpy(larger.get(), buffer_.get(), used);
  buffer_ = std::move(larger);
  limit_ = buffer_.get() + capacity_;
  return buffer_.get() + used;
}

Status JsonOutput::finish(const char* to, std::string* out) {
  RS_CHECK(to == nullptr || to <= limit_ + kOutputSlackBytes, "the decoder stayed within the buffer");
  const bool fits = to != nullptr && static_cast<size_t>(to - buffer_.get()) <= most_bytes_;
  if (fits) out->append(buffer_.get(), static_cast<size_t>(to - buffer_.get()));
  if (capacity_ > kKeptBufferBytes) {
    buffer_.reset();
    capacity_ = 0;
    std::string().swap(scratch_);
    scanner_.reset();
  }
  if (fits) return Ok();
  if (fault_ == nullptr)
    return absl::InvalidArgumentError(absl::StrCat("the row has more than ", most_bytes_, " bytes as JSON"));
  return value_error(path_, fault_);
}

char* JsonOutput::fail(const char* fault) {
  RS_CHECK(fault_ == nullptr, "decoding stops at the first fault");
  fault_ = fault;
  return nullptr;
}

char* JsonOutput::fail_within(std::string_view member) {
  prepend_member(member, &path_);
  return nullptr;
}

char* JsonOutput::raw(std::string_view json, char* to) {
  to = reserve(json.size(), to);
  return to == nullptr ? nullptr : std::ranges::copy(json, to).out;
}

char* JsonOutput::escaped_string(std::string_view text, char* to) {
  scratch_.clear();
  rows::put_json_string(text, &scratch_);
  return raw(scratch_, to);
}

char* JsonOutput::blob(std::string_view bytes, char* to) {
  to = reserve(spelled_blob_bytes(bytes.size()), to);
  return to == nullptr ? nullptr : spell_blob(bytes, to);
}

char* JsonOutput::json(std::string_view text, bool keeps_null, char* to) {
  to = reserve(text.size(), to);
  if (to == nullptr) return nullptr;
  if (scanner_ == nullptr) scanner_ = std::make_unique<JsonScanner>(std::vector<JsonPath>());
  if (!scanner_->scan(text)) return escaped_string(text, to);
  if (keeps_null && scanner_->whole().kind == JsonSpan::Kind::kNull) return raw(kJsonNull, to);
  scratch_.clear();
  put_strict_json(scanner_->whole().in(text), &scratch_);
  return raw(scratch_, to);
}

char* JsonOutput::decimal(std::string_view unscaled, int64_t scale, char* to) {
  RS_CHECK(scale >= INT32_MIN && scale <= INT32_MAX, "a scale has 32 bits");
  unscaled = without_sign_extension(unscaled);
  if (unscaled.size() <= sizeof(int64_t) && scale >= 0 && scale <= kShortDecimalScale) {
    int64_t number = unscaled.empty() ? 0 : static_cast<int8_t>(unscaled[0]) >> 7;
    for (const char byte : unscaled) number = number << 8 | static_cast<uint8_t>(byte);
    return spell_decimal(number, static_cast<int>(scale), to);
  }
  if (unscaled.size() > kLongestDecimalBytes) return fail("is a decimal of more than 64 bytes");
  const bool has_exponent = scale < 0 || scale > kLongestDecimalDigits;
  scratch_.clear();
  print_long_decimal(unscaled, has_exponent ? 0 : static_cast<int>(scale), &scratch_);
  if (has_exponent) absl::StrAppend(&scratch_, "e", -scale);
  return raw(scratch_, to);
}

char* JsonOutput::interval(std::string_view bytes, char* to) {
  RS_CHECK(bytes.size() == 12, "the schema fixes the length of an interval");
  scratch_.clear();
  print_interval(bytes, &scratch_);
  return raw(scratch_, to);
}
}  // namespace rs::codecs
