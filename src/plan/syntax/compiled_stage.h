// Stages that get their operands from a compiler. Their words are only printed: for EXPLAIN, for listings, and as the
// identity of a state.
#pragma once
#include <string>

#include "operators/operands.h"
#include "plan/job.h"

namespace rs {
// Returns empty operands of the kind that the stage's verb takes, if it takes any.
std::optional<Operands> operands_for(const StageSpec& stage);

// Gives the stage these operands, and prints its words. REQUIRES: they are of that kind.
void set_operands(Operands operands, StageSpec* stage);
StageSpec compiled_stage(std::string verb, Operands operands);
std::string time_options(const TimeOptions& options);  // Its delay= and idle=, each after a space.
}  // namespace rs
