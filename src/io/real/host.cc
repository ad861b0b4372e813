#include "io/real/host.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <nss.h>

#include <cstring>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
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

// Prefers IPv4.
StatusOr<Endpoint> look_up_host(const std::string& name) {
  // These two services are part of libc. A static binary could not load any other that nsswitch.conf names.
  [[maybe_unused]] static const int configured = ::__nss_configure_lookup("hosts", "files dns");
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(name.c_str(), nullptr, nullptr, &found);
  if (error != 0) return absl::NotFoundError(absl::StrCat(name, ": ", ::gai_strerror(error)));
  const addrinfo* best = found;
  for (const addrinfo* each = found; each != nullptr && best->ai_family != AF_INET; each = each->ai_next)
    if (each->ai_family == AF_INET) best = each;
  const Endpoint endpoint = endpoint_of_sockaddr(best->ai_addr, best->ai_addrlen);
  ::freeaddrinfo(found);
  return endpoint;
}
}  // namespace

std::optional<std::string> canonical_ip6(const std::string& host) {
  in6_addr address{};
  if (host.find('\0') != host.npos || ::inet_pton(AF_INET6, host.c_str(), &address) != 1) return std::nullopt;
  return SocketAddress(Endpoint{Endpoint::Kind::kIp6, host, 0}).endpoint().host;
}

std::string host_name() {
  char name[256] = {};
  RS_CHECK(::gethostname(name, sizeof name - 1) == 0, "a host name has at most 64 bytes");
  return std::string(name, std::strcspn(name, "."));
}

std::vector<std::string> host_addresses() {
  std::vector<std::string> hosts;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return hosts;
  for (const ifaddrs* each = all; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr || each->ifa_addr->sa_family != AF_INET || !(each->ifa_flags & IFF_RUNNING)) continue;
    const Endpoint endpoint = endpoint_of_sockaddr(each->ifa_addr, sizeof(sockaddr_in));
    if (is_remote(endpoint)) hosts.push_back(endpoint.host);
  }
  ::freeifaddrs(all);
  return hosts;
}

StatusOr<Endpoint> source_address(const Endpoint& to) {
  RS_CHECK(to.kind != Endpoint::Kind::kUnix, "only IP addresses have routes");
  const SocketAddress peer(to);
  SocketAddress own;
  const Descriptor socket(::socket(peer.storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const bool routed = socket.valid() && ::connect(socket.get(), peer.get(), peer.length) == 0 &&
                      ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&own.storage), &own.length) == 0;
  if (!routed) return os_error(errno, "find a route to", to.host);
  return own.endpoint();
}

StatusOr<Endpoint> resolve_endpoint(const std::string& text, uint16_t default_port) {
  const bool has_port = text.find(':') != text.npos && !text.ends_with(']');
  const std::string whole = has_port ? text : absl::StrCat(text, ":", default_port);
  StatusOr<Endpoint> parsed = parse_endpoint(whole);
  const size_t colon = whole.rfind(':');
  const bool is_name = absl::ascii_isalpha(static_cast<unsigned char>(whole[0])) && !whole.starts_with("unix:");
  if (parsed.ok() || !is_name || whole.find(':') != colon) return parsed;
  RS_ASSIGN_OR_RETURN(found, look_up_host(whole.substr(0, colon)));
  const std::string digits = found.text();
  return parse_endpoint(digits.substr(0, digits.rfind(':')) + whole.substr(colon));
}
}  // namespace rs::io
