// The field "why" of a job.
#pragma once
#include "api/job_diagnosis.h"
#include "api/json.h"

namespace rs {
Json diagnosis_json(const JobDiagnosis& why);
}  // namespace rs
