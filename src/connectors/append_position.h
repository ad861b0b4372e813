// For a sink that distributes its lines over several outputs (E12b). Each output stores the position of its last append
// as its token, and a replay skips the appends up to there.
#pragma once
#include <compare>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "engine/log/task_log.h"

namespace rs {
// Such a sink holds a few appends of this size in memory. A replay must divide an epoch alike, so it never changes.
constexpr uint64_t kDistributedAppendBytes = 4u << 20;

struct AppendPosition {
  uint64_t epoch = 0;   // The last complete one.
  uint64_t chunks = 0;  // Of the next one.
  auto operator<=>(const AppendPosition&) const = default;

  static AppendPosition of(const TokenRecord& record) { return {record.inbox.last.value, record.part.chunks}; }
  static AppendPosition decode(std::string_view token) {
    ByteReader in(token);
    return {in.done() ? 0 : in.varint(), in.done() ? 0 : in.varint()};
  }
  std::string encode() const {
    std::string token;
    put_varint(&token, epoch);
    if (chunks > 0) put_varint(&token, chunks);
    return token;
  }
};
}  // namespace rs
