// Translates the stages that the planner leaves on plain lines.
#pragma once
#include "plan/job.h"
#include "spark/stages/frame.h"

namespace rs::spark {
struct LineStage {
  const StageSpec& stage;
  bool batches = false;      // See translate_stages().
  bool key_is_used = false;  // A later stage takes the keys that the lines have after this one.
};
Status translate_line_stage(const LineStage& stage, Frame* frame);
}  // namespace rs::spark
