// The stages that follow `stats` in a live job whose result is shown on a terminal. In the job they would see a stream
// of updates, so that `top` could never answer and `where` could never take a row back. The display therefore removes
// them from the job, and runs them over the current rows each time that it draws.
#pragma once
#include <string>
#include <vector>

#include "base/status.h"
#include "engine/graph.h"
#include "io/file.h"
#include "plan/bind/stage_output.h"
#include "plan/job.h"

namespace rs {
// True if the verb can be applied by a display.
bool can_be_final_stage(const StageSpec& stage);
// True for `sort` by columns. A display can apply it, and a `limit` after it, to rows with weights.
bool sorts_by_columns(const StageSpec& stage);

class FinalStages {
 public:
  // The input has cells in kResultDialect, or JSON records. `files` has the tables of `lookup`. Returns the errors of
  // plan_job().
  static StatusOr<FinalStages> plan(std::vector<StageSpec> stages, const RowShape& input, io::Directory* files);

  const RowShape& shape() const { return shape_; }  // Of the output.
  const std::vector<std::string>& warnings() const { return warnings_; }
  // Takes and returns complete lines. A row that a stage refuses is an error.
  StatusOr<std::string> run(std::string lines) const;

 private:
  std::vector<TaskSpec> tasks_;  // One after the other, without the sink.
  RowShape shape_;
  std::vector<std::string> warnings_;
};
}  // namespace rs
