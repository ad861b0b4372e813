// Finds the output files of a job in HyDFS, creates the missing ones, and ends an unfinished last line with a newline.
// A compressed output is refused if it has other content.
// Tasks open outputs by id and never create them, so this comes before a spec is written: at submission, and for the
// new part files of a layout.
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "control/submitted_job.h"
#include "format/packing.h"
#include "hydfs/writer.h"
#include "node/files/deps.h"

namespace rs {
class JobOutputs {
 public:
  using Done = std::function<void(const Status&)>;
  // Fills in the id and the size of each output of *job that has no id yet, including the quarantine. `done` is called
  // once, perhaps before the constructor returns. `files` and `job` must outlive this.
  JobOutputs(const files::Deps& files, SubmittedJob* job, Done done);

 private:
  void look_up(JobOutput* output);
  void check_packing(JobOutput* output, Packing packing);
  void end_last_line(JobOutput* output);
  void create(JobOutput* output);
  hydfs::Writer& add_writer(JobOutput* output, bool ensures);
  void found();
  void finish(const Status& status);

  const files::Deps& files_;
  const Rules& rules_;
  Done done_;  // null once it was called
  files::Calls calls_;
  size_t pending_ = 1;  // the constructor counts as one
  std::vector<std::unique_ptr<hydfs::Writer>> writers_;
};
}  // namespace rs
