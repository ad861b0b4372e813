// The messages that clients send in version 3.0 of PostgreSQL's protocol. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/status.h"

namespace rs::pgwire {
constexpr size_t kMaxMessageBytes = 1u << 20, kMaxStartupBytes = 10'000;

using Settings = std::vector<std::pair<std::string, std::string>>;

// The first message of a connection.
struct Startup {
  enum class Kind : uint8_t { kSession, kTls, kGss, kCancel };
  Kind kind = Kind::kSession;
  uint16_t minor_version = 0;
  Settings settings = {};
  uint64_t cancel_key = 0;
};

// The following messages refer to the bytes from which they were taken.
struct Password {
  std::string_view text;
};
struct Query {
  std::string_view text;
};
struct Parse {
  std::string_view statement, text;
  std::vector<uint32_t> types;  // Zero leaves a type open.
};
// Says which values are binary. It has one flag for each value, or one for all, or none if all are text.
struct Formats {
  std::vector<bool> flags = {};
  bool has_unknown_code = false;
  bool fits(size_t values) const { return flags.size() <= 1 || flags.size() == values; }
  bool is_binary(size_t value) const { return !flags.empty() && flags[flags.size() == 1 ? 0 : value]; }
};
struct Bind {
  std::string_view portal, statement;
  Formats formats = {};
  std::vector<std::optional<std::string_view>> values = {};
  Formats result_formats = {};
};
struct Describe {
  bool is_portal = false;
  std::string_view name;
};
struct Execute {
  std::string_view portal;
  uint32_t most_rows = 0;  // Zero means all.
};
struct Close {
  bool is_portal = false;
  std::string_view name;
};
struct Flush {};
struct Sync {};
struct Terminate {};
struct CopyInput {
  enum class Kind : uint8_t { kData, kDone, kFail };
  Kind kind = Kind::kData;
  std::string_view bytes = {};
};
using Message = std::variant<Password, Query, Parse, Bind, Describe, Execute, Close, Flush, Sync, Terminate, CopyInput>;

// These take one message from the front of *bytes, or return nothing and leave them as they are if it is incomplete.
// A message that is too long is refused as soon as its length is known. Errors: kClientMessage.
StatusOr<std::optional<Startup>> take_startup(std::string_view* bytes);
StatusOr<std::optional<Message>> take_message(std::string_view* bytes, size_t most_bytes = kMaxMessageBytes);

Status malformed_message(std::string_view problem);  // kClientMessage
uint64_t read_big_endian(std::string_view bytes);    // REQUIRES: there are at most 8.
}  // namespace rs::pgwire
