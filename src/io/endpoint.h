// A network address: "10.0.0.5:7001", "[fd00::5]:7001", "unix:/run/rainstorm/n1.sock" or "m1.example.com:7001".
// Each has one spelling, so two endpoints are equal if their texts are. Host names come only from users: nodes exchange
// and store numeric addresses (docs/internals/design/nodes.md#host-names). Connections beyond loopback use TLS
// (io/address.h).
#pragma once
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rs::io {
struct Endpoint {
  enum class Kind : uint8_t { kIp4, kIp6, kUnix, kName };
  Kind kind = Kind::kIp4;
  std::string host;            // A numeric address, the path of a socket, or a host name in lower case.
  uint16_t port = 0;           // 0 for kUnix. A listener on port 0 gets any free port.
  bool loopback_only = false;  // For kName: only loopback addresses may be used, because the connection has no TLS.
  auto operator<=>(const Endpoint&) const = default;
  bool is_name() const { return kind == Kind::kName; }
  std::string text() const;  // The form that parse_address() reads.
};

// Parses a numeric address or a Unix socket; "localhost" means 127.0.0.1. Fails with kInvalidArgument if the text is
// malformed, and with kPermissionDenied for a wildcard such as 0.0.0.0.
StatusOr<Endpoint> parse_endpoint(std::string_view text);

// Like parse_endpoint(), but also accepts NAME:PORT. It does not resolve the name.
StatusOr<Endpoint> parse_address(std::string_view text);

// Like parse_address(), but "localhost" stays a name: a client tries both of its addresses, and a certificate names it.
StatusOr<Endpoint> parse_server_address(std::string_view text);

// Appends the port to HOST or [HOST], and returns any other text as it is.
std::string with_default_port(const std::string& text, uint16_t port);
}  // namespace rs::io
