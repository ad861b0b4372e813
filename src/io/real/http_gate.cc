#include "io/real/http_gate.h"

#include <algorithm>

#include "io/address.h"

namespace rs::io {
namespace {
// Another site can point a name of its own at loopback, but not these. Any port is accepted, because of tunnels.
bool is_own(const std::string& host, std::span<const std::string> names) {
  const StatusOr<Endpoint> at = parse_address(with_default_port(host, 80));
  if (!at.ok() || at->kind == Endpoint::Kind::kUnix) return false;
  return at->is_name() ? std::ranges::count(names, at->host) > 0 : !is_remote(*at);
}
}  // namespace

Status admit(const HttpRequest& request, const std::vector<std::string>& origins, HttpTransport transport) {
  const std::string own_origin =
      (transport.encrypted ? "https://" : "http://") + std::string(find_header(request.headers, "host"));
  size_t hosts = 0;
  for (const auto& [name, value] : request.headers) {
    if (name == "host") {
      ++hosts;
      if (!transport.encrypted && !is_own(value, transport.hosts))
        return absl::PermissionDeniedError("without HTTPS, the Host header must be localhost, 127.0.0.1 or [::1]");
    }
    if (name == "origin" && value != own_origin && std::find(origins.begin(), origins.end(), value) == origins.end())
      return absl::PermissionDeniedError("requests from this Origin are not allowed");
  }
  if (hosts > 1 || (hosts == 0 && transport.needs_host))
    return absl::InvalidArgumentError("a request must have exactly one Host header");
  return Ok();
}
}  // namespace rs::io
