// A job to keep: job.yaml (docs/api/job.schema.json has its form).
#pragma once
#include <string>
#include <vector>

#include "plan/job.h"

namespace rs {
struct JobOption {  // of `run`, by its long name without the dashes, as it would be typed
  std::string name, value;
  std::string place;  // "job.yaml:12:3"
};

struct JobFile {
  JobSpec job;
  std::string name;
  std::vector<JobOption> options;
  std::vector<Status> faults;  // all that is wrong, each with its place in its message; empty: the job is good
};

// `path` is for messages alone. Whether files and programs are there is not asked.
JobFile parse_job_file(const std::string& path, const std::string& text);

// For the test that compares them with the schema: what a map of the file may hold.
std::vector<std::string_view> job_fields();
std::vector<std::string_view> stage_fields();
}  // namespace rs
