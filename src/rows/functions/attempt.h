// The call attempt_value(value, constant) is the value, or the constant in the rows for which the value fails. Only the
// planner writes it, and the evaluator computes it itself.
#pragma once

namespace rs::rows {
constexpr char kAttemptCall[] = "attempt_value";
}  // namespace rs::rows
