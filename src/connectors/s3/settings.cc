#include "connectors/s3/settings.h"

#include <optional>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/time.h"

namespace rs::s3 {
namespace {
std::string value_of(const Settings& settings, const char* name) {
  const auto found = settings.find(name);
  return found == settings.end() ? "" : found->second;
}

// An object is held in memory, and sent in one request.
std::optional<uint64_t> parse_object_size(std::string_view text) {
  const uint64_t bytes = storage::parse_retention({std::string(text)}).value_or(storage::Retention()).bytes;
  return bytes >= 1000 && bytes <= uint64_t{1} << 30 ? std::optional(bytes) : std::nullopt;
}

std::optional<int64_t> parse_period_ns(std::string_view text) {
  const int64_t ns = storage::parse_duration_ns(text).value_or(0);
  return ns >= 10 * kMillisecond && ns <= 24 * 3600 * kSecond ? std::optional(ns) : std::nullopt;
}

std::optional<size_t> parse_sample(std::string_view text) {
  size_t objects = SIZE_MAX;
  return text == "all" || (absl::SimpleAtoi(std::string(text), &objects) && objects > 0) ? std::optional(objects)
                                                                                         : std::nullopt;
}

Status require(bool is_valid, const char* name, std::string_view value, const char* next) {
  if (is_valid) return Ok();
  return make_error(ErrorId::kBadValue, absl::StrCat(name, "=", std::string(value), ": invalid value"),
                    {{"next", next}});
}
}  // namespace

Status check_read(std::string_view value) {
  return require(value == "in-order" || value == "ranges" || value == "lines", "read", value,
                 "use read=in-order, read=ranges or read=lines, or omit it");
}
Status check_followed_read(std::string_view value) {
  return require(value == "lines", "read", value, "use read=lines, or omit it");
}
Status check_sample(std::string_view value) {
  return require(parse_sample(value).has_value(), "sample", value, "use a number of objects, or sample=all");
}
Status check_from(std::string_view value) { return storage::parse_start(value).status(); }
Status check_every(std::string_view value) {
  return require(parse_period_ns(value).has_value(), "every", value, "use a duration from 10ms to 24h, such as 30s");
}
Status check_size(std::string_view value) {
  return require(parse_object_size(value).has_value(), "size", value, "use a size from 1kB to 1GiB, such as 64MiB");
}
Status check_age(std::string_view value) {
  return require(parse_period_ns(value).has_value(), "age", value, "use a duration from 10ms to 24h, such as 5m");
}
Status check_compress(std::string_view value) {
  return require(value == "gzip" || value == "zstd", "compress", value, "use compress=gzip or compress=zstd");
}

storage::Start start_of(const Settings& settings) {
  return storage::parse_start(value_of(settings, "from")).value_or(storage::Start());
}

size_t sampled_objects(const Settings& settings) { return parse_sample(value_of(settings, "sample")).value_or(16); }

int64_t listing_interval_ns(const Settings& settings) {
  return parse_period_ns(value_of(settings, "every")).value_or(10 * kSecond);
}

Rolling rolling_of(const Settings& settings) {
  return {parse_object_size(value_of(settings, "size")).value_or(uint64_t{128} << 20),
          parse_period_ns(value_of(settings, "age")).value_or(60 * kSecond)};
}

Compression compression_of(const Settings& settings) {
  const std::string value = value_of(settings, "compress");
  return value == "gzip" ? Compression::kGzip : value == "zstd" ? Compression::kZstd : Compression::kNone;
}
}  // namespace rs::s3
