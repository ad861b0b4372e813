// Lets an operator on appended rows take part in the isolation of errors (design.md I1, I2), of which it knows nothing.
#pragma once

#include <memory>

#include "engine/errors/kept_errors.h"
#include "engine/task/stateful_operator.h"

namespace rs {

// The state of the result is a KeptErrors. REQUIRES: keeps_errors(task), and `inner` has a state.
std::unique_ptr<StatefulOperator> with_kept_errors(std::unique_ptr<StatefulOperator> inner, const TaskSpec& task,
                                                   const StatefulContext& context);

}  // namespace rs
