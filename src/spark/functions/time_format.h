// Translates strftime() and strptime(). Errors: kNotInSpark if the format is not a constant.
#pragma once
#include "spark/functions/arguments.h"

namespace rs::spark {
StatusOr<Value> translate_strftime(Operands in);
StatusOr<Value> translate_strptime(Operands in);
StatusOr<Value> translate_try_strptime(Operands in);
}  // namespace rs::spark
