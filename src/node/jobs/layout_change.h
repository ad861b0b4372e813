// A request for other numbers of tasks in the stages of a running job: the job is written once more with those numbers,
// and then one compare-and-swap puts it into the record as the next layout (docs/internals/design/updates.md#layouts).
// It ends there; the job gets the layout when it has drained.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/job_service.h"
#include "hydfs/writer.h"
#include "node/jobs/job_host.h"
#include "node/jobs/job_outputs.h"

namespace rs {
class LayoutChange {
 public:
  using Done = std::function<void(StatusOr<JobAnswer>)>;
  using Sizes = std::vector<std::pair<uint32_t, uint32_t>>;  // of stages, each with its number
  // `term`: of the leader that asks; 0: a person does.
  LayoutChange(JobHost* host, std::string job, Sizes sizes, Done done, io::Revision term = {});
  ~LayoutChange();  // a record that is being written may come to be

 private:
  void begin();
  Status plan(const SubmittedJob& job);
  void write();
  void ask();
  void give_up();
  void finish(StatusOr<JobAnswer> answer);

  JobHost& host_;
  const std::string job_;
  const Sizes sizes_;
  const Done done_;
  const io::Revision term_;
  files::Calls calls_;
  JobRecord seen_;  // what the next layout was made from
  SubmittedJob planned_;
  NextLayout next_;
  std::unique_ptr<WholeFile> reading_;
  std::optional<JobOutputs> outputs_;
  std::optional<hydfs::Writer> writer_;
  io::MetaCall committing_;
};
}  // namespace rs
