// Translates the verbs that depend on the order of finite rows: window functions in `set`, and `limit`.
#pragma once
#include <span>

#include "operators/order/limit/limit.h"
#include "operators/over/spec.h"
#include "spark/stages/frame.h"

namespace rs::spark {
// `slots` are those after the verb's program. Each sets Frame::line to what the verb emits. Errors: kNotInSpark.
Status translate_over(const over::OverSpec& spec, std::span<const Datum> slots, Frame* frame);
Status translate_limit(const LimitSpec& spec, std::span<const Datum> slots, Frame* frame);
}  // namespace rs::spark
