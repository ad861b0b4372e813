// One job on its way into the cluster: what was typed is parsed, inputs and programs are looked up, the job is planned,
// outputs are made that are not there, the spec is written, and then one compare-and-swap makes the record with a first
// assignment. From there on the leader has it. Ended earlier, it leaves an unused number and perhaps empty outputs
// behind.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "hydfs/writer.h"
#include "node/jobs/job_host.h"
#include "node/jobs/job_outputs.h"
#include "node/jobs/service_client.h"
#include "plan/job.h"
#include "plan/planned_stage.h"

namespace rs {
class Submission {
 public:
  using Done = std::function<void(StatusOr<JobAnswer>)>;
  Submission(JobHost* host, JobRequest request, Done done);
  ~Submission();  // a record that is being written may come to be
  Submission(const Submission&) = delete;
  Submission& operator=(const Submission&) = delete;
  void step();  // after the loop was woken

 private:
  void begin();
  void reserve();
  void resolve_source();
  void resolve_sink();
  Resolver new_resolver();
  void look_up_program();
  void plan();
  bool scale(const std::vector<PlannedStage>& stages);
  Status fit_ranges(std::vector<Scaling::Range>* ranges) const;
  void find_files();
  void write_spec();
  void write_record();
  void prepare(const std::string& name);
  void look(const std::string& name, std::function<void(std::optional<hydfs::FileFact>)> found);
  void finish(StatusOr<JobAnswer> answer);
  const files::Deps& files() const { return host_.deps().files; }

  JobHost& host_;
  const JobRequest request_;
  const Done done_;
  const int64_t begun_ns_;
  files::Calls calls_;
  JobSpec parsed_;
  SubmittedJob job_;
  JobRecord record_;
  ServiceClient client_;
  std::optional<Resolver> source_resolver_, sink_resolver_;  // Each is set while it waits for the cluster.
  ResolvedSource source_;
  size_t next_program_ = 0;
  std::optional<JobOutputs> outputs_;
  std::optional<hydfs::Writer> spec_writer_;
  io::MetaCall committing_;  // the last one
  bool reserving_ = false, finished_ = false;
};
}  // namespace rs
