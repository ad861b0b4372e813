// Collects what the leader knows about a running job, and has it diagnosed (diagnosis.h).
#pragma once
#include <optional>
#include <vector>

#include "node/jobs/diagnosis.h"
#include "node/jobs/job_answers.h"

namespace rs {
// The result is empty unless the job isolates failures. REQUIRES: it has not ended.
std::vector<PartStatus> parts_of_job(const AnswerFacts& facts, const JobRecord& record);

// What keeps the job or one of these parts from running, if anything does. Such a job is listed as WAITING. REQUIRES:
// it has not ended.
std::optional<JobWait> wait_of(const AnswerFacts& facts, const JobRecord& record, const std::vector<PartStatus>& parts);
// The same for all jobs while no leader answers.
JobWait wait_for_leader(const AnswerFacts& facts);

// `info` describes the job of `record`, and `wait` is a result of one of the functions above.
JobDiagnosis diagnose_job(const AnswerFacts& facts, const JobRecord& record, const JobInfo& info,
                          std::optional<JobWait> wait);
}  // namespace rs
