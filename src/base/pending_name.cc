#include "base/pending_name.h"

#include <cstddef>
#include <format>

#include "base/hash.h"

namespace rs {
namespace {
constexpr std::string_view kPendingSuffix = "__rainstorm_pending";
}  // namespace

std::string pending_name(std::string_view name) {
  constexpr size_t kMostKeptBytes = 44;
  if (name.size() <= kMostKeptBytes) return std::format("{}{}", name, kPendingSuffix);
  return std::format("v{:016x}{}", hash64(name), kPendingSuffix);
}

bool is_pending_name(std::string_view name) { return name.ends_with(kPendingSuffix); }
}  // namespace rs
