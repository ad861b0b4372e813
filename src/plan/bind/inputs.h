// The inputs and the sinks of a job that has several.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "plan/job.h"

namespace rs {
// For each stage, the stage whose rows it gets, or nothing if those come from a source. For a join and a union, this is
// their first input. `Stage` is StageSpec or StageIdentity.
template <class Stage>
std::vector<std::optional<size_t>> previous_stages(const std::vector<Stage>& stages) {
  std::vector<std::optional<size_t>> previous;
  std::map<std::pair<uint32_t, uint32_t>, std::optional<size_t>> last;  // By input and branch.
  for (const Stage& stage : stages) {
    const size_t index = previous.size();
    previous.push_back(std::exchange(last[{stage.input, stage.branch}], index));
    if (stage.is_tee()) last[{stage.input, stage.other_branch}] = index;
  }
  return previous;
}

// One sink as a job of its own, for the code that looks at a sink together with its source and the stages between them.
// It lacks the pipelines that join it, so it cannot be planned.
JobSpec sink_job(const JobSpec& job, uint32_t branch);

// One input as a job of its own, for recognizing its table: its source and its stages, and the job's sink.
JobSpec input_job(const JobSpec& job, size_t input);

// Sets the table of each source from its options, in which the submitter has written what it recognized.
Status read_table_options(JobSpec* job);

// Refuses a job that reads standard input twice, would read its own output, names a sink twice, or leaves a result
// unused.
Status check_inputs(const JobSpec& job);
Status sink_named_twice(const std::string& name);
}  // namespace rs
