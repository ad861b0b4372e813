// The plans of earlier revisions store only the text of their stages, so they are made from that.
#pragma once
#include "base/rules.h"
#include "plan/job.h"

namespace rs::sql::released {
inline StatusOr<JobSpec> in_form_of_revision(JobSpec job, uint32_t revision) {
  if (rules_of({.number = revision}).stores_definition) return job;
  return parse_job(job.text);
}
}  // namespace rs::sql::released
