// Where a reader of a stream begins, and the retention of a stream, as people write them.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/protocol.h"

namespace rs::storage {
struct Start {
  enum class Kind : uint8_t { kOldest, kLatest, kTime, kAgo };
  Kind kind = Kind::kOldest;
  int64_t ns = 0;  // kTime: wall time. kAgo: a duration.
  bool operator==(const Start&) const = default;

  std::optional<int64_t> time_ns(int64_t now_wall_ns) const;  // The value for Stat::time_ns.
  std::optional<int64_t> owner_time_ns() const;               // The same, with an age measured on the owner's clock.
  uint64_t offset_in(const Info& info) const;                 // `info` answers that Stat.
};

// Accepts "oldest", "latest", a time or a duration. Fails with kBadValue.
StatusOr<Start> parse_start(std::string_view text);

// ISO 8601, from 1970 to 2199: "2026-01-31", "2026-01-31T23:59", "2026-01-31T23:59:59.123+01:00". UTC is the default.
std::optional<int64_t> parse_time_ns(std::string_view text);
// "250ms", "10s", "1.5m", "2h", "7d", "4w"; at most 100 years.
std::optional<int64_t> parse_duration_ns(std::string_view text);

// Each limit is an age ("7d"), a size ("10GB", "64MiB") or "forever". What is not given has no limit. Fails with
// kBadValue.
StatusOr<Retention> parse_retention(const std::vector<std::string>& limits);
std::string retention_text(const Retention& retention);  // "7d", "7d, 10GB", "forever"

Status check_stream_name(std::string_view name);  // kStreamName
}  // namespace rs::storage
