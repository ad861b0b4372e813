#include "worker/memory_share.h"

#include <algorithm>
#include <numeric>

#include "base/check.h"

namespace rs {
double share_of_pool(uint64_t pool, std::vector<uint64_t> others) {
  constexpr uint64_t kSmallestShare = 32;  // With less, a task would spill tiny runs.
  RS_CHECK(pool > 0, "a node has memory");
  const uint64_t held = std::accumulate(others.begin(), others.end(), uint64_t{0});
  std::ranges::sort(others);
  uint64_t left = pool, claimants = others.size() + 1;
  for (const uint64_t bytes : others) {
    if (bytes > left / claimants) break;
    left -= bytes;
    --claimants;
  }
  RS_CHECK(claimants > 0 && left <= pool, "this process has a claim on the rest");
  const uint64_t share = std::min(left / claimants, 2 * pool - std::min(held, 2 * pool));
  return static_cast<double>(std::max(share, pool / kSmallestShare)) / static_cast<double>(pool);
}

double CededMemory::share_among(double share, std::vector<uint64_t> states, size_t own) const {
  states.erase(states.begin() + static_cast<ptrdiff_t>(own));
  return share_of_pool(static_cast<uint64_t>(static_cast<double>(scratch()->state_bytes()) * share) + 1,
                       std::move(states));
}

void CededMemory::keep_only(double share) {
  RS_CHECK(share >= 0 && share <= 1, "a share is a fraction");
  bytes_ = static_cast<uint64_t>(static_cast<double>(scratch()->state_bytes()) * (1 - share));
  hold(bytes_);
}
}  // namespace rs
