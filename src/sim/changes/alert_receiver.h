// Follows the messages of an alert whose key is the member `k`, as its receiver would (design.md R12).
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "sim/invariants.h"

namespace rs::sim {
class AlertReceiver {
 public:
  explicit AlertReceiver(Verdict* verdict) : verdict_(*verdict) {}

  // A key must fire and be resolved in turn, and each message needs an id of its own.
  void take(std::string_view messages);
  void expect(const std::set<int64_t>& firing, const std::string& when);

 private:
  Verdict& verdict_;
  std::set<int64_t> firing_;
  std::set<std::string> ids_;
};
}  // namespace rs::sim
