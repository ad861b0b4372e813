// One-time codes with which a browser obtains a token. A link contains only the code, so no token reaches a terminal or
// a browser's history. Belongs to the loop of the API.
#pragma once
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"
#include "io/clock.h"

namespace rs {
class LoginCodes {
 public:
  static constexpr int64_t kLifetimeNs = 600 * kSecond;
  static constexpr size_t kMostCodes = 64;  // A further code replaces the oldest one, preferably of its own token.

  // Codes are derived from `secret`, so only its holder can predict them. `clock` is borrowed.
  LoginCodes(std::string secret, io::Clock& clock) : secret_(std::move(secret)), clock_(clock) {}

  enum class Use { kOnce, kLasting };  // A lasting code can be redeemed repeatedly, and does not expire.
  std::string issue(std::string token, Use use = Use::kOnce);
  // Returns the token. Returns nullopt if the code is unknown, used or expired.
  std::optional<std::string> redeem(std::string_view code);

 private:
  struct Entry {
    std::string code, token;
    int64_t expires_ns = 0;  // kNever for a lasting code.
  };

  const std::string secret_;
  io::Clock& clock_;
  uint64_t issued_ = 0;
  std::deque<Entry> entries_;  // Oldest first.
};
}  // namespace rs
