// Finds the RAINSTORM_ variables of the environment that mean nothing to RainStorm.
#pragma once
#include <string>
#include <vector>

namespace rs {
struct UnknownVariable {
  std::string message;
  bool near = false;      // It resembles a known one, but may belong to the user's scripts, as RAINSTORM_NODES does.
  bool misspelt = false;  // It can hardly be anything else.
};
std::vector<UnknownVariable> unknown_variables(const std::vector<std::string>& names);
}  // namespace rs
