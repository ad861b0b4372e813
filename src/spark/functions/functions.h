// The translations of the functions on text, patterns, times and JSON.
#pragma once
#include <span>

#include "spark/values/expression.h"

namespace rs::spark {
std::span<const Function> text_functions();
std::span<const Function> pattern_functions();
std::span<const Function> time_functions();
std::span<const Function> json_functions();
}  // namespace rs::spark
