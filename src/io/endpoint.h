// Where a node listens: "10.0.0.5:7001", "[fd00::5]:7001", "localhost:7001" or "unix:/run/rainstorm/n1.sock".
// An endpoint is one address in digits, in one spelling, so two endpoints are equal if their texts are. Connections
// beyond loopback use TLS (io/address.h).
#pragma once
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rs::io {
struct Endpoint {
  enum class Kind : uint8_t { kIp4, kIp6, kUnix };
  Kind kind = Kind::kIp4;
  std::string host;   // an address in digits, or the path of the socket; empty: none
  uint16_t port = 0;  // listening on 0: any free one. 0 for kUnix
  auto operator<=>(const Endpoint&) const = default;
  std::string text() const;  // parse_endpoint reads it
};

// kInvalidArgument: no such form; kPermissionDenied: a wildcard like 0.0.0.0. The message says why.
StatusOr<Endpoint> parse_endpoint(std::string_view text);
}  // namespace rs::io
