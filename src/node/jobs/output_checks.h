// Checks a job's output before it is replaced or resumed onto. Both functions are run by a Resolver.
#pragma once
#include <vector>

#include "connectors/connector.h"
#include "control/known_jobs.h"
#include "control/submitted_job.h"

namespace rs {
struct FreshStart {
  const SinkAddress& sink;
  const std::vector<InputFile>& inputs;
  const KnownJobs& jobs;
  bool overwrite = false;
  bool replaces_job = false;  // Then empty files go too, because a task of that job may not have been fenced yet.
};
// Returns the files that must be deleted before the job starts. Fails with kOutputExists if the output holds results
// that may not be replaced, which those of a stream never may. Also kOutputBusy and kOutputIsInput.
StatusOr<std::vector<storage::FileChange>> outputs_to_replace(const FreshStart& start, Resolver* resolver);

// kNotResumable if an output or the quarantine was removed or created anew: the tokens of its sinks went with it.
Status check_outputs_remain(const SubmittedJob& job, Resolver* resolver);
}  // namespace rs
