// The name and the addresses of this machine, and the addresses of others.
#pragma once
#include <string>
#include <vector>

#include "base/status.h"
#include "io/endpoint.h"

namespace rs::io {
std::string host_name();                                // without the domain
std::vector<std::string> host_addresses();              // IPv4, of the connected interfaces, without loopback
StatusOr<Endpoint> source_address(const Endpoint& to);  // by the routing table; nothing is sent

// Like parse_endpoint(), for what a person typed: the port may be left out, and the host may be a name. Blocks while
// /etc/hosts and the DNS are asked.
StatusOr<Endpoint> resolve_endpoint(const std::string& text, uint16_t default_port);
}  // namespace rs::io
