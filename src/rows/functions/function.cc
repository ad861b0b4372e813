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
       {arithmetic_functions, comparison_functions, math_functions,     trigonometric_functions, integer_functions,
        text_functions,       letter_functions,     template_functions, similarity_functions,    encoding_functions,
        pattern_functions,    calendar_functions,   date_functions,     time_format_functions,   to_char_functions,
        json_functions,       list_functions,       object_functions,   member_functions,        cast_functions,
        partition_functions,  verb_functions,       address_functions,  query_functions,         typed_functions,
        recoding_functions,   postgres_functions,   jsonb_functions}) {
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

bool Description::has_alias(std::string_view lower_case) const {
  for (std::string_view rest = aliases; !rest.empty();) {
    const std::string_view alias = rest.substr(0, rest.find(' '));
    if (alias == lower_case) return true;
    rest.remove_prefix(std::min(alias.size() + 1, rest.size()));
  }
  return false;
}

const Function* find_function(std::string_view name) {
  const std::string lower = absl::AsciiStrToLower({name.data(), name.size()});
  for (const Function& function : all_functions())
    if (function.name == lower) return &function;
  for (const Function& function : all_functions())
    if (function.about.has_alias(lower)) return &function;
  return nullptr;
}
}  // namespace rs::rows
