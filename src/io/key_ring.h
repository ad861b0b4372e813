// The cluster's key, or its two keys while one replaces the other (docs/internals/design/nodes.md#keys-and-tokens).
// Pure.
#pragma once
#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/clock.h"

namespace rs::io {
// Returns the keys that are accepted now; the first one is used to dial. Called from any thread.
using KeySource = std::function<std::vector<std::string>()>;

std::string new_secret(Random* random);  // 64 hexadecimal digits
bool is_secret(std::string_view text);
std::string derive_secret(std::string_view secret, std::string_view purpose);  // one-way

// A replacement takes three steps: {old} becomes {old, new}, then {new, old}, then {new}. Nodes that are at most one
// step apart accept each other. Of two rings the greater one is newer.
struct KeyRing {
  uint64_t step = 0;  // over all replacements
  std::vector<std::string> keys;
  auto operator<=>(const KeyRing&) const = default;

  bool replacing() const { return step % 3 != 0; }
  KeyRing next(Random* random) const;
  std::string text() const;  // the content of the key file (docs/internals/formats/cluster.md)
};
std::optional<KeyRing> parse_key_ring(std::string_view text);  // accepts exactly what text() writes
}  // namespace rs::io
