#include "rows/value/address.h"

#include <charconv>
#include <cstdint>

#include "base/check.h"
#include "rows/value/cursor.h"

namespace rs::rows {
namespace {
using AddressBits = unsigned __int128;

std::optional<uint32_t> parse_v4_bits(std::string_view text) {
  Cursor in(text);
  uint32_t bits = 0;
  for (int i = 0; i < 4; ++i) {
    int byte = 0;
    if ((i > 0 && !in.take('.')) || !in.take_digits(1, 3, &byte) || byte > 255) return std::nullopt;
    bits = bits << 8 | static_cast<uint32_t>(byte);
  }
  return in.done() ? std::optional(bits) : std::nullopt;
}

struct AddressGroups {
  AddressBits bits = 0;
  size_t count = 0;  // Each has 16 bits.
};

// Reads groups between single colons. Those that end the address may end in the notation of IPv4.
std::optional<AddressGroups> parse_v6_groups(std::string_view text, bool ends_address) {
  AddressGroups groups;
  for (Cursor in(text); !in.done();) {
    if (groups.count > 0 && !in.take(':')) return std::nullopt;
    if (const std::optional<uint32_t> v4 = parse_v4_bits(in.rest()); v4 && ends_address)
      return AddressGroups{groups.bits << 32 | *v4, groups.count + 2};
    const std::string_view digits = in.rest().substr(0, 4);
    uint16_t group = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), group, 16);
    if (read.ec != std::errc()) return std::nullopt;
    in.take_bytes(static_cast<size_t>(read.ptr - digits.data()));
    groups = {groups.bits << 16 | group, groups.count + 1};
  }
  return groups;
}

std::optional<AddressBits> parse_v6_bits(std::string_view text) {
  const size_t gap = text.find("::");
  const std::optional<AddressGroups> head = parse_v6_groups(text.substr(0, gap), gap == text.npos);
  if (!head) return std::nullopt;
  if (gap == text.npos) return head->count == 8 ? std::optional(head->bits) : std::nullopt;
  const std::optional<AddressGroups> tail = parse_v6_groups(text.substr(gap + 2), true);
  if (!tail || head->count + tail->count > 7) return std::nullopt;
  return head->count == 0 ? tail->bits : head->bits << (16 * (8 - head->count)) | tail->bits;
}

bool maps_v4(AddressBits bits) { return bits >> 32 == 0xffff; }
IpAddress v4_address(AddressBits bits) { return {false, static_cast<uint32_t>(bits)}; }

bool is_port_suffix(std::string_view text) {
  Cursor in(text);
  int port = 0;
  return in.take(':') && in.take_digits(1, 5, &port) && in.done();
}
}  // namespace

std::optional<IpAddress> parse_ip_address(std::string_view text) {
  if (const std::optional<uint32_t> bits = parse_v4_bits(text)) return v4_address(*bits);
  const std::optional<AddressBits> bits = parse_v6_bits(text);
  if (!bits) return std::nullopt;
  return maps_v4(*bits) ? v4_address(*bits) : IpAddress{true, *bits};
}

std::optional<IpAddress> parse_logged_address(std::string_view text) {
  const size_t colon = text.starts_with('[') ? text.rfind(':') : text.find(':');
  if (colon != text.npos && is_port_suffix(text.substr(colon))) text = text.substr(0, colon);
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  return parse_ip_address(text.substr(0, text.find('%')));
}

std::optional<IpRange> parse_ip_range(std::string_view text) {
  const std::string_view address = text.substr(0, text.find('/'));
  const std::optional<uint32_t> v4 = parse_v4_bits(address);
  const std::optional<AddressBits> bits = v4 ? std::optional<AddressBits>(*v4) : parse_v6_bits(address);
  const int width = v4 ? 32 : 128;
  Cursor in(text.substr(address.size()));
  int prefix = 0;
  if (!bits || !in.take('/') || !in.take_digits(1, 3, &prefix) || !in.done() || prefix > width) return std::nullopt;
  const AddressBits hosts = prefix == width ? 0 : ~AddressBits{0} >> (128 - width + prefix);
  const AddressBits first = *bits & ~hosts, last = *bits | hosts;
  RS_CHECK(!v4 || last >> 32 == 0, "a range of IPv4 stays within 32 bits");
  if (v4 || maps_v4(first)) return IpRange{v4_address(first), v4_address(last)};
  return IpRange{{true, first}, {true, last}};
}

AddressTest address_test(std::string_view sign, std::string_view constant) {
  if ((sign == "=" || sign == "!=" || sign == "in") && parse_ip_range(constant)) return AddressTest::kRange;
  const bool orders = sign == "<" || sign == "<=" || sign == ">" || sign == ">=";
  return orders && parse_ip_address(constant) ? AddressTest::kOrder : AddressTest::kNone;
}
}  // namespace rs::rows
