// Finds the members of a struct by name. Rows tend to have the same keys in the same order, so it tries that first.
#pragma once
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"

namespace rs::codecs {
// The same as ==, but texts of up to 16 bytes need no call.
[[gnu::always_inline]] inline bool is_same_short_text(std::string_view a, std::string_view b) {
  const size_t size = a.size();
  if (size != b.size()) return false;
  const char *const x = a.data(), *const y = b.data();
  if (size > 16) return a == b;
  if (size >= 8) return std::memcmp(x, y, 8) == 0 && std::memcmp(x + size - 8, y + size - 8, 8) == 0;
  if (size >= 4) return std::memcmp(x, y, 4) == 0 && std::memcmp(x + size - 4, y + size - 4, 4) == 0;
  return size == 0 || (x[0] == y[0] && x[size / 2] == y[size / 2] && x[size - 1] == y[size - 1]);
}

class MemberIndex {
 public:
  size_t add(std::string_view name) {
    RS_CHECK(positions_.emplace(name, names_.size()).second, "the members of a struct have distinct names");
    names_.emplace_back(name);
    return names_.size() - 1;
  }

  [[gnu::always_inline]] std::optional<size_t> find(std::string_view name, size_t likely) const {
    if (likely < names_.size() && is_same_short_text(names_[likely], name)) return likely;
    const size_t position = search(name);
    return position < names_.size() ? std::optional(position) : std::nullopt;
  }

  const std::vector<std::string>& names() const { return names_; }

 private:
  [[gnu::noinline]] size_t search(std::string_view name) const {
    const auto found = positions_.find(absl::string_view(name.data(), name.size()));
    return found == positions_.end() ? names_.size() : found->second;
  }

  std::vector<std::string> names_;
  absl::flat_hash_map<std::string, size_t> positions_;
};
}  // namespace rs::codecs
