// Earlier releases have recorded a job only as its one-liner.
#pragma once
#include <string_view>

#include "plan/job.h"
#include "plan/stored/definition.h"

namespace rs {
inline StatusOr<JobSpec> job_of_record(std::string_view line, std::string_view definition) {
  return definition.empty() ? parse_job(line) : decode_definition(definition);
}

inline StatusOr<JobSpec> job_of_record(std::string_view line, const JobSpec* definition) {
  return definition == nullptr ? parse_job(line) : *definition;
}
}  // namespace rs
