#include "rows/functions/function.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "rows/functions/groups.h"

namespace rs::rows {
namespace {
std::vector<Function> collect_functions() {
  std::vector<Function> all;
  for (const auto group :
       {arithmetic_functions, comparison_functions, math_functions, text_functions, pattern_functions,
        calendar_functions, time_format_functions, json_functions, member_functions, cast_functions,
        partition_functions, verb_functions, address_functions, query_functions, typed_functions}) {
    for (const Function& function : group()) {
      RS_CHECK(std::ranges::find(all, function.name, &Function::name) == all.end(), "names are unique");
      RS_CHECK(function.make != nullptr && function.least_arguments <= function.most_arguments, "it can be called");
      all.push_back(function);
    }
  }
  return all;
}
}  // namespace

std::span<const Function> all_functions() {
  static const std::vector<Function> kAll = collect_functions();
  return kAll;
}

const Function* find_function(std::string_view name) {
  const std::string lower = absl::AsciiStrToLower({name.data(), name.size()});
  for (const Function& function : all_functions())
    if (function.name == lower) return &function;
  return nullptr;
}
}  // namespace rs::rows
