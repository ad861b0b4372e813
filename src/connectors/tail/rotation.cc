#include "connectors/tail/rotation.h"

#include "base/check.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr uint64_t kFirstDate = 19'000'101, kLargestCount = 999;

std::optional<RotatedName> parse_number(std::string_view part, bool inside) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (part.size() < 2 || part.find_first_of(".-_") != 0 || !is_digit(part[1]) ||
      part.find_first_not_of("0123456789.-_:+TZ") != part.npos)
    return std::nullopt;
  uint64_t number = 0;
  for (const char c : part)
    if (is_digit(c) && number < UINT64_MAX / 100) number = number * 10 + static_cast<uint64_t>(c - '0');
  return RotatedName{number, inside, number >= kFirstDate || (part[0] == '.' && number <= kLargestCount)};
}
}  // namespace

std::string_view without_compression(std::string_view name) {
  for (const std::string_view extension : {".gz", ".zst", ".xz", ".bz2", ".lz4", ".zip", ".Z"})
    if (name.ends_with(extension)) return name.substr(0, name.size() - extension.size());
  return name;
}

std::optional<RotatedName> rotated_name(std::string_view name, std::string_view log) {
  RS_CHECK(!log.empty(), "a log has a name");
  name = without_compression(name);
  if (name.size() <= log.size()) return std::nullopt;
  if (name.starts_with(log) && name.substr(log.size()) == ".old") return RotatedName{.number = 1, .typical = true};
  if (name.starts_with(log)) return parse_number(name.substr(log.size()), false);
  const std::string_view stem = log.substr(0, log.rfind('.')), extension = log.substr(stem.size());
  if (stem.empty() || extension.find('/') != extension.npos || !name.starts_with(stem) || !name.ends_with(extension))
    return std::nullopt;
  return parse_number(name.substr(stem.size(), name.size() - log.size()), true);
}

bool is_date(const RotatedName& name) { return name.number >= kFirstDate; }

bool is_numbered_after(const FileAge& one, const FileAge& other) {
  if (!one.name || !other.name) return false;
  return is_date(*one.name) ? one.name->number > other.name->number : one.name->number < other.name->number;
}

bool is_written_after(const FileAge& one, const FileAge& other) {
  const bool unclear = is_not_older(one.mtime_ns, other.mtime_ns) && is_not_older(other.mtime_ns, one.mtime_ns);
  return unclear && one.name && other.name ? is_numbered_after(one, other) : one.mtime_ns > other.mtime_ns;
}

bool is_not_older(int64_t mtime_ns, int64_t than_ns) {
  return mtime_ns >= than_ns || (mtime_ns % kSecond == 0 && mtime_ns / kSecond == than_ns / kSecond);
}
}  // namespace rs
