#include "node/variables.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/suggest.h"
#include "node/config.h"

namespace rs {
namespace {
// Two swapped letters, or one wrong, missing or extra letter inside a long name.
bool is_typo(std::string_view typed, std::string_view meant) {
  constexpr size_t kLongName = 6;
  if (typed.starts_with(meant) || meant.starts_with(typed)) return false;
  if (std::is_permutation(typed.begin(), typed.end(), meant.begin(), meant.end())) return true;
  const auto front = std::mismatch(typed.begin(), typed.end(), meant.begin(), meant.end()).first - typed.begin();
  const auto back = std::mismatch(typed.rbegin(), typed.rend(), meant.rbegin(), meant.rend()).first - typed.rbegin();
  return meant.size() >= kLongName && static_cast<size_t>(front + back + 1) >= std::max(typed.size(), meant.size());
}
}  // namespace

std::vector<UnknownVariable> unknown_variables(const std::vector<std::string>& names) {
  const std::string prefix = "RAINSTORM_";
  constexpr std::string_view kNoSettings[] = {"FAILPOINT", "TEXT", "TRIAL"};
  std::vector<std::string_view> known = {"CGROUP", "KAFKA_PROPERTIES", "TOKEN"};
  for (const SettingRow& row : setting_rows()) {
    RS_CHECK(row.variable.starts_with(prefix), "the variables of all settings begin alike");
    known.push_back(row.variable.substr(prefix.size()));
  }
  std::vector<UnknownVariable> unknown;
  for (const std::string& name : names) {
    if (!name.starts_with(prefix)) continue;
    const std::string rest = name.substr(prefix.size());
    if (std::ranges::count(known, rest) + std::ranges::count(kNoSettings, rest) > 0) continue;
    const std::string near(nearest(absl::AsciiStrToUpper(rest), known));
    const std::string hint = near.empty() ? "" : "; did you mean " + prefix + near + "?";
    unknown.push_back({"unknown variable " + name + hint, !near.empty(), is_typo(rest, near)});
  }
  return unknown;
}
}  // namespace rs
