// Translates `union` of finite inputs.
#pragma once
#include "plan/edge.h"
#include "spark/stages/frame.h"

namespace rs::spark {
// Adds the rows of `second` to `first`. The planner has brought both into the form that `output` describes.
void translate_union(const Edge& output, Frame* first, Frame* second);
}  // namespace rs::spark
