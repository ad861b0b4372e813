// The functions that have no kernel in rows/functions: those that other functions define, and those that the parser or
// the binder implements, such as the aggregates.
#pragma once
#include <span>
#include <string_view>
#include <vector>

#include "rows/functions/function.h"

namespace rs::sql {
struct SqlFunction {
  rows::Description about;
  // An expression of the parameters that the usage names. FILTER and OVER apply to each aggregate in it. The variable
  // of a lambda hides the names in the arguments, so no parameter may stand in the body of one.
  std::string_view definition = {};

  std::vector<std::string_view> parameters() const;
};

std::span<const SqlFunction> sql_functions();
std::vector<const SqlFunction*> sql_functions_named(std::string_view lower_case);  // By name or alias.

// Returns the documented functions of both tables, by topic.
std::vector<const rows::Description*> function_descriptions();
}  // namespace rs::sql
