// Remembers how recent keys were spelled. Types such as timestamptz and uuid store several spellings alike, so the
// table cannot show that two of the job's keys have become one.
#pragma once
#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"

namespace rs::postgres {
class KeySpellings {
 public:
  static constexpr size_t kRememberedKeys = 200'000;  // At least so many, and at most twice as many.

  // Both arguments are hashes. Returns false if the stored key has had another spelling, which then stays in force.
  bool admit(uint64_t stored, uint64_t spelling) {
    if (recent_.size() >= kRememberedKeys) older_ = std::exchange(recent_, {});
    const auto old = older_.find(stored);
    const uint64_t known = recent_.try_emplace(stored, old == older_.end() ? spelling : old->second).first->second;
    return known == spelling || known == kAnySpelling;
  }

  // A deleted key may return in another spelling. A transaction that is repeated then has both, so neither is in force.
  void release(uint64_t stored) { recent_[stored] = kAnySpelling; }

 private:
  static constexpr uint64_t kAnySpelling = UINT64_MAX;

  absl::flat_hash_map<uint64_t, uint64_t> recent_, older_;
};
}  // namespace rs::postgres
