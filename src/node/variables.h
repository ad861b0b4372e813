// Finds the RAINSTORM_ variables of the environment that mean nothing to RainStorm.
#pragma once
#include <string>
#include <vector>

namespace rs {
struct UnknownVariable {
  std::string message;
  // It is near to a known one. Others may belong to the user's scripts, or to Kubernetes (RAINSTORM_SERVICE_HOST).
  bool misspelt = false;
};
std::vector<UnknownVariable> unknown_variables(const std::vector<std::string>& names);
}  // namespace rs
