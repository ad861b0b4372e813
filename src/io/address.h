// Addresses beyond loopback.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "io/endpoint.h"
#include "io/network.h"

namespace rs::io {
// True if other machines can reach it, or if it is a name that may resolve to such an address. Connections to and at
// such an endpoint use TLS.
inline bool is_remote(const Endpoint& at) {
  if (at.is_name()) return !at.loopback_only;
  return at.kind != Endpoint::Kind::kUnix && at.host != "::1" && !at.host.starts_with("127.");
}

// The standard spelling of an IPv6 address. Pure.
std::optional<std::string> canonical_ip6(const std::string& host);

// Listens at the first free port from `at` up to `last_port`. An endpoint without a port is tried once.
inline StatusOr<Endpoint> listen_in_range(Network* network, Endpoint at, uint16_t last_port) {
  for (;; ++at.port) {
    StatusOr<Endpoint> bound = network->listen(at);
    if (!absl::IsAlreadyExists(bound.status()) || at.port == 0 || at.port >= last_port) return bound;
  }
}
}  // namespace rs::io
