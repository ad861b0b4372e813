// The names by which the steps of a program call their columns in errors.
#pragma once
#include <map>
#include <string>

#include "engine/operator_spec.h"
#include "rows/program/program.h"

namespace rs {
void rename_in_errors(const std::map<std::string, std::string>& new_names, rows::Step* step);
void clear_error_names(rows::Program* program);

// Returns bytes that are equal for two operators if these differ at most in such names. `spec` may be null.
std::string work_of(const OperatorSpecPtr& spec);
}  // namespace rs
