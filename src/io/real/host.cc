#include "io/real/host.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <nss.h>

#include <cstring>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "io/address.h"
#include "io/real/os_error.h"
#include "io/real/sockets.h"

namespace rs::io {
namespace {
Endpoint endpoint_of_sockaddr(const sockaddr* from, size_t length) {
  SocketAddress address;
  RS_CHECK(length <= sizeof address.storage, "every address fits into sockaddr_storage");
  std::memcpy(&address.storage, from, length);
  return address.endpoint();
}

std::vector<Endpoint> addresses_of_interfaces(unsigned required_flags) {
  std::vector<Endpoint> addresses;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return addresses;
  for (const ifaddrs* each = all; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr || (each->ifa_flags & required_flags) != required_flags) continue;
    const int family = each->ifa_addr->sa_family;
    if (family == AF_INET) addresses.push_back(endpoint_of_sockaddr(each->ifa_addr, sizeof(sockaddr_in)));
    if (family == AF_INET6) addresses.push_back(endpoint_of_sockaddr(each->ifa_addr, sizeof(sockaddr_in6)));
  }
  ::freeifaddrs(all);
  return addresses;
}

// These services are part of libc, and a static binary could not load any other that nsswitch.conf names. This runs
// before main(), because the libraries of the connectors look up hosts and users by themselves.
[[gnu::constructor]] static void use_built_in_name_services() {
  ::__nss_configure_lookup("hosts", "files dns");
  ::__nss_configure_lookup("passwd", "files");
}

StatusOr<std::set<Endpoint>> look_up_host(const std::string& name) {
  // RFC 6761 reserves this name for loopback, whatever /etc/hosts says.
  if (name == "localhost")
    return std::set<Endpoint>{{Endpoint::Kind::kIp4, "127.0.0.1"}, {Endpoint::Kind::kIp6, "::1"}};
  addrinfo hints{};  // Without AI_ADDRCONFIG, which hides a whole IP version if it is only configured on loopback.
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(name.c_str(), nullptr, &hints, &found); error != 0)
    return absl::UnavailableError(::gai_strerror(error));
  std::set<Endpoint> addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    // Parsing drops wildcards, with which a DNS server blocks a name, and IPv4 addresses in IPv6 form.
    const StatusOr<Endpoint> address = parse_endpoint(endpoint_of_sockaddr(each->ai_addr, each->ai_addrlen).text());
    if (address.ok()) addresses.insert(*address);
  }
  ::freeaddrinfo(found);
  if (addresses.empty()) return absl::UnavailableError("it has no usable address");
  return addresses;
}

std::string hosts_text(const std::vector<Endpoint>& addresses) {
  return absl::StrJoin(addresses, ", ", [](std::string* out, const Endpoint& each) { *out += each.host; });
}
}  // namespace

std::optional<std::string> canonical_ip6(const std::string& host) {
  in6_addr address{};
  if (host.find('\0') != host.npos || ::inet_pton(AF_INET6, host.c_str(), &address) != 1) return std::nullopt;
  return SocketAddress(Endpoint{Endpoint::Kind::kIp6, host, 0}).endpoint().host;
}

std::string full_host_name() {
  char name[256] = {};
  RS_CHECK(::gethostname(name, sizeof name - 1) == 0, "a host name has at most 64 bytes");
  return name;
}

std::string host_name() {
  const std::string name = full_host_name();
  return name.substr(0, name.find('.'));
}

std::vector<std::string> host_addresses() {
  std::vector<std::string> hosts;
  for (const Endpoint& each : addresses_of_interfaces(IFF_RUNNING))
    if (each.kind == Endpoint::Kind::kIp4 && is_remote(each)) hosts.push_back(each.host);
  return hosts;
}

std::vector<std::string> interface_addresses() {
  std::vector<std::string> hosts;
  for (const Endpoint& each : addresses_of_interfaces(0)) hosts.push_back(each.host);
  return hosts;
}

StatusOr<Endpoint> source_address(const Endpoint& to) {
  RS_CHECK(to.kind != Endpoint::Kind::kUnix && !to.is_name(), "only IP addresses have routes");
  const SocketAddress peer(to);
  SocketAddress own;
  const Descriptor socket(::socket(peer.storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const bool routed = socket.valid() && ::connect(socket.get(), peer.get(), peer.length) == 0 &&
                      ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&own.storage), &own.length) == 0;
  if (!routed) return os_error(errno, "find a route to", to.host);
  return own.endpoint();
}

StatusOr<std::vector<Endpoint>> resolve(const Endpoint& at) {
  constexpr size_t kMostAddresses = 64;
  if (!at.is_name()) return std::vector{at};
  const StatusOr<std::set<Endpoint>> found = look_up_host(at.host);
  if (!found.ok())
    return make_error(ErrorId::kHostName, absl::StrCat("could not resolve ", at.host, ": ", found.status().message()),
                      {{"next", "check the name with `getent ahosts " + at.host + "`"}});
  std::vector<Endpoint> addresses;
  for (const Endpoint& each : *found)
    if (addresses.size() < kMostAddresses && !(at.loopback_only && is_remote(each)))
      addresses.push_back({each.kind, each.host, at.port});
  if (!addresses.empty()) return addresses;
  return make_error(ErrorId::kHostName, absl::StrCat(at.host, " resolves to ", found->begin()->host,
                                                     ", which is not a loopback address and so requires TLS"));
}

StatusOr<std::vector<Endpoint>> local_addresses(const Endpoint& at) {
  RS_ASSIGN_OR_RETURN(addresses, resolve(at));
  RS_CHECK(!addresses.empty(), "a name without addresses is an error");
  if (!at.is_name()) return addresses;
  std::vector<Endpoint> local;
  for (const Endpoint& each : addresses)
    if (datagram_socket({each.kind, each.host, 0}).ok()) local.push_back(each);
  if (!local.empty()) return local;
  return make_error(ErrorId::kHostName,
                    absl::StrCat(at.host, " resolves to ", hosts_text(addresses), ", which is not on this machine"),
                    {{"next", "use a name or an address of this machine"}});
}
}  // namespace rs::io
