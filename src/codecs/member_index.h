// Finds the members of a struct by name. Rows tend to have the same keys in the same order, so it tries that first.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"

namespace rs::codecs {
class MemberIndex {
 public:
  size_t add(std::string_view name) {
    RS_CHECK(positions_.emplace(name, names_.size()).second, "the members of a struct have distinct names");
    names_.emplace_back(name);
    return names_.size() - 1;
  }

  std::optional<size_t> find(std::string_view name, size_t likely) const {
    if (likely < names_.size() && names_[likely] == name) return likely;
    const auto found = positions_.find(absl::string_view(name.data(), name.size()));
    return found == positions_.end() ? std::nullopt : std::optional(found->second);
  }

  const std::vector<std::string>& names() const { return names_; }

 private:
  std::vector<std::string> names_;
  absl::flat_hash_map<std::string, size_t> positions_;
};
}  // namespace rs::codecs
