#include "node/variables.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/suggest.h"
#include "node/config.h"

namespace rs {
std::vector<UnknownVariable> unknown_variables(const std::vector<std::string>& names) {
  const std::string prefix = "RAINSTORM_";
  constexpr std::string_view kNoSettings[] = {"FAILPOINT", "TEXT", "TRIAL"};
  std::vector<std::string_view> known = {"CGROUP", "TOKEN"};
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
    unknown.push_back({"unknown variable " + name + hint, !near.empty()});
  }
  return unknown;
}
}  // namespace rs
