// IP addresses, and ranges of them in CIDR notation.
#pragma once
#include <compare>
#include <optional>
#include <string_view>

namespace rs::rows {
// All of IPv4 precedes IPv6. An address such as ::ffff:10.0.0.1 is the IPv4 address that it maps.
struct IpAddress {
  bool is_v6 = false;
  unsigned __int128 bits = 0;
  auto operator<=>(const IpAddress&) const = default;
};
std::optional<IpAddress> parse_ip_address(std::string_view text);
// Also accepts a port or an interface, as in 10.0.0.1:443, [::1]:443 and fe80::1%eth0.
std::optional<IpAddress> parse_logged_address(std::string_view text);

struct IpRange {
  IpAddress first, last;
  bool contains(const IpAddress& address) const { return first <= address && address <= last; }
};
std::optional<IpRange> parse_ip_range(std::string_view text);  // Bits after the prefix are ignored.

// How `VALUE sign constant` compares addresses. The sign may also be `in`.
enum class AddressTest { kNone, kRange, kOrder };
AddressTest address_test(std::string_view sign, std::string_view constant);
}  // namespace rs::rows
