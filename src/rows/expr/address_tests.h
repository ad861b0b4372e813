// Rewrites a comparison with an IP address or a CIDR range to use the functions of rows/functions/addresses.cc.
#pragma once
#include <optional>

#include "rows/expr/syntax.h"

namespace rs::rows {
// Returns nullopt for any other call. Comparisons within the arguments are left as they are.
std::optional<Syntax> as_address_test(const Syntax& call);
}  // namespace rs::rows
