#include "api/login_codes.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "io/key_ring.h"
#include "io/seal.h"

namespace rs {
std::string LoginCodes::issue(std::string token, Use use) {
  constexpr size_t kCodeDigits = 32;
  RS_CHECK(!token.empty(), "a code stands for a token");
  if (entries_.size() == kMostCodes) {
    const auto own =
        std::ranges::find_if(entries_, [&](const Entry& each) { return io::same_secret(each.token, token); });
    entries_.erase(own == entries_.end() ? entries_.begin() : own);
  }
  const std::string purpose =
      absl::StrCat("rainstorm login ", use == Use::kOnce ? clock_.wall_ns() : 0, " ", ++issued_);
  entries_.push_back({io::derive_secret(secret_, purpose).substr(0, kCodeDigits), std::move(token),
                      use == Use::kOnce ? clock_.now_ns() + kLifetimeNs : kNever});
  RS_CHECK(entries_.size() <= kMostCodes, "codes that nobody redeems do not accumulate");
  return entries_.back().code;
}

std::optional<std::string> LoginCodes::redeem(std::string_view code) {
  std::erase_if(entries_, [this](const Entry& entry) { return entry.expires_ns <= clock_.now_ns(); });
  const auto found =
      std::ranges::find_if(entries_, [&](const Entry& each) { return io::same_secret(each.code, code); });
  if (found == entries_.end()) return std::nullopt;
  std::string token = found->token;
  if (found->expires_ns != kNever) entries_.erase(found);
  return token;
}
}  // namespace rs
