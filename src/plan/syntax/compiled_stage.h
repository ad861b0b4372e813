// Stages that get their operands from a compiler. Their words are only printed: for EXPLAIN, for listings, and as the
// identity of a state.
#pragma once
#include <string>

#include "operators/operands.h"
#include "plan/job.h"

namespace rs {
// True if a stage of this verb can have these operands. It checks those that come from a file or a request.
bool fits_verb(const Operands& operands, const StageSpec& stage);

// Gives the stage these operands, and prints its words. REQUIRES: fits_verb().
void set_operands(Operands operands, StageSpec* stage);
StageSpec compiled_stage(std::string verb, Operands operands);
std::string time_options(const Operands& operands);  // Its delay= and idle=, each after a space.
}  // namespace rs
