// A job in which each stage holds the pipeline that it links to. Unlike those of a JobSpec, its pipelines have no
// numbers, so they can be put together from the parts of several jobs.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "plan/job.h"

namespace rs {
struct PipelineTree {
  struct Step {
    StageSpec stage;
    std::shared_ptr<const PipelineTree> other = nullptr;  // Of `join`, `union`, `tee` and `also`.
  };

  // It begins with the source, or else with the named result if there is one. The branch of a tee has neither.
  SourceSpec source = {};
  std::string read_result = {};
  std::vector<Step> steps = {};
  // It ends in the sink, or else in the named result if there is one. A second input has neither.
  SinkSpec sink = {};
  std::string written_result = {};
};

// The stage `union`, `tee` or `also`, which has no arguments but its pipeline.
StageSpec linking_stage(std::string verb);

PipelineTree tree_of(const JobSpec& job);
// Numbers the pipelines as the parser would. It fails if the job has too many, or two results with one name.
StatusOr<JobSpec> job_of(const PipelineTree& tree);
}  // namespace rs
