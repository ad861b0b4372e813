#include "io/endpoint.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/address.h"

namespace rs::io {
namespace {
constexpr std::string_view kUnix = "unix:";
constexpr size_t kLongestUnixPath = 107;  // of sockaddr_un, without its end

Status malformed(std::string_view text, std::string_view why) {
  return absl::InvalidArgumentError(
      absl::StrCat("\"", std::string(text), "\": ", std::string(why),
                   "; expected HOST:PORT, such as m1:7001, 10.0.0.1:7001 or [fd00::1]:7001"));
}

Status too_wide(std::string_view text) {
  return absl::PermissionDeniedError(
      absl::StrCat("\"", std::string(text),
                   "\" is a wildcard address; specify one address (any but loopback uses TLS with the cluster key)"));
}

// One spelling for each number, so that two endpoints are equal when their texts are.
std::optional<uint16_t> plain_number(std::string_view text, uint16_t largest) {
  uint16_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool whole = error == std::errc() && end == text.data() + text.size();
  if (!whole || value > largest || (text.size() > 1 && text[0] == '0')) return std::nullopt;
  return value;
}

bool is_ip4(std::string_view host) {
  for (int dots = 3; dots > 0; --dots) {
    const size_t dot = host.find('.');
    if (dot == host.npos || !plain_number(host.substr(0, dot), UINT8_MAX)) return false;
    host.remove_prefix(dot + 1);
  }
  return plain_number(host, UINT8_MAX).has_value();
}

// Follows RFC 1123, and allows the underscores that container platforms use. The last label must not be a number, or
// the resolver would read "127.1" and "0x7f000001" as addresses, and look up a mistyped address in the DNS.
bool is_host_name(std::string name) {
  constexpr size_t kLongestName = 253, kLongestLabel = 63;
  if (name.ends_with('.')) name.pop_back();
  const std::vector<std::string> labels = absl::StrSplit(name, '.');
  const auto is_label = [](const std::string& label) {
    return !label.empty() && label.size() <= kLongestLabel && !label.starts_with('-') &&
           label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == label.npos;
  };
  const std::string& last = labels.back();
  const bool is_number = last.starts_with("0x") ? last.find_first_not_of("0123456789abcdef", 2) == last.npos
                                                : last.find_first_not_of("0123456789") == last.npos;
  return name.size() <= kLongestName && std::ranges::all_of(labels, is_label) && !is_number;
}

StatusOr<Endpoint> parse_unix(std::string_view text, std::string_view path) {
  if (path.empty()) return malformed(text, "missing path");
  if (path.size() > kLongestUnixPath) {
    return malformed(text, absl::StrCat("a socket path is limited to ", kLongestUnixPath, " bytes"));
  }
  if (path.find('\0') != path.npos) return malformed(text, "the path contains a NUL byte");
  return Endpoint{Endpoint::Kind::kUnix, std::string(path), 0};
}

StatusOr<Endpoint> parse_ip6(std::string_view text, std::string_view host, uint16_t port) {
  const std::optional<std::string> address = canonical_ip6(std::string(host));
  if (!address) return malformed(text, "invalid IPv6 address between [ and ]");
  if (*address == "::") return too_wide(text);
  if (address->find('.') != address->npos) return malformed(text, "write an IPv4 address without [ and ]");
  return Endpoint{Endpoint::Kind::kIp6, *address, port};
}
}  // namespace

std::string Endpoint::text() const {
  switch (kind) {
    case Kind::kUnix:
      return absl::StrCat("unix:", host);
    case Kind::kIp6:
      return absl::StrCat("[", host, "]:", port);
    case Kind::kIp4:
    case Kind::kName:
      break;
  }
  return absl::StrCat(host, ":", port);
}

StatusOr<Endpoint> parse_server_address(std::string_view text) {
  if (text.starts_with(kUnix)) return parse_unix(text, text.substr(kUnix.size()));
  const size_t colon = text.rfind(':');
  if (colon == text.npos) return malformed(text, "missing port");
  const std::optional<uint16_t> port = plain_number(text.substr(colon + 1), UINT16_MAX);
  if (!port) return malformed(text, "the port must be a number up to 65535");
  const std::string_view host = text.substr(0, colon);
  if (host.starts_with('[')) {
    if (!host.ends_with(']')) return malformed(text, "missing ]");
    return parse_ip6(text, host.substr(1, host.size() - 2), *port);
  }
  if (host.empty() || host == "*" || host == "0.0.0.0") return too_wide(text);
  if (is_ip4(host)) return Endpoint{Endpoint::Kind::kIp4, std::string(host), *port};
  const std::string name = absl::AsciiStrToLower(std::string(host));
  if (!is_host_name(name)) return malformed(text, "not a valid host name or IP address");
  return Endpoint{Endpoint::Kind::kName, name, *port, name == "localhost"};
}

StatusOr<Endpoint> parse_address(std::string_view text) {
  RS_ASSIGN_OR_RETURN(endpoint, parse_server_address(text));
  if (endpoint.loopback_only) return Endpoint{Endpoint::Kind::kIp4, "127.0.0.1", endpoint.port};
  return endpoint;
}

StatusOr<Endpoint> parse_endpoint(std::string_view text) {
  RS_ASSIGN_OR_RETURN(endpoint, parse_address(text));
  if (!endpoint.is_name()) return endpoint;
  return absl::InvalidArgumentError(absl::StrCat("\"", std::string(text), "\": expected a numeric address"));
}

std::string with_default_port(const std::string& text, uint16_t port) {
  const bool has_port = text.find(':') != text.npos && !text.ends_with(']');
  return has_port ? text : absl::StrCat(text, ":", port);
}
}  // namespace rs::io
