// Short ways to write an entry of a table of functions.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/rules.h"
#include "rows/functions/function.h"
#include "rows/functions/groups.h"

namespace rs::rows {
// A function that only compilers call. Jobs of release 0.4.0 and earlier lack it.
constexpr Function internal_function(std::string_view name, uint32_t least, uint32_t most,
                                     decltype(Function::make) make) {
  return {name, least, most, {}, {}, make, &Rules::has_column_types};
}

// The entry of a new function, which those jobs lack too. The name, the number of arguments and the form of the result
// follow from the description.
constexpr Function described(Description about, decltype(Function::make) make) {
  Function function = internal_function(about.name(), 0, 0, make);
  function.about = about;
  const std::string_view parameters = about.parameter_types(), result = about.result_type();
  uint32_t count = parameters.empty() ? 0 : 1, depth = 0;
  std::optional<uint32_t> required;
  for (const char c : parameters) {
    if (c == '(') ++depth;
    if (c == ')') --depth;
    if (c == ',' && depth == 0) ++count;
    if (!required && (c == '[' || c == '.')) required = c == '[' ? count : count - 1;
  }
  function.least_arguments = required.value_or(count);
  function.most_arguments = parameters.ends_with("... ") ? kAnyCount : count;
  if (result == "text" || result == "boolean") function.result = result == "text" ? Type::kText : Type::kBoolean;
  if (result == "double" || result == "bigint") function.result = result == "double" ? Type::kFloat : Type::kInteger;
  return function;
}

// A function that the jobs of all releases have. `result` is its form, if that does not follow from the description.
constexpr Function original(Description about, decltype(Function::make) make, std::optional<Type> result = {}) {
  Function function = described(about, make);
  function.rule = nullptr;
  if (result) function.result = result;
  return function;
}
}  // namespace rs::rows
