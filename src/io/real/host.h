// The name and the addresses of this machine, and the addresses of others.
#pragma once
#include <string>
#include <vector>

#include "base/status.h"
#include "io/endpoint.h"

namespace rs::io {
std::string host_name();                                // without the domain
std::vector<std::string> host_addresses();              // IPv4, of the connected interfaces, without loopback
std::string full_host_name();                           // With the domain, if the kernel's name has one.
std::vector<std::string> interface_addresses();         // IPv4 and IPv6, of all interfaces.
StatusOr<Endpoint> source_address(const Endpoint& to);  // by the routing table; nothing is sent

// Returns all addresses of a host name, sorted and IPv4 first, and any other endpoint as it is. Blocks while /etc/hosts
// and the DNS are consulted; event loops use io/resolver.h. The result is never empty. Fails with kHostName.
StatusOr<std::vector<Endpoint>> resolve(const Endpoint& at);

// Like resolve(), but keeps only those addresses of a name at which this machine can listen. Fails if there are none.
StatusOr<std::vector<Endpoint>> local_addresses(const Endpoint& at);
}  // namespace rs::io
