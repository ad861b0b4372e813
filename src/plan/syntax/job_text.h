// A job as text again: as the line that a person would type, and as a job file.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "plan/job.h"

namespace rs {
std::string one_line(const JobSpec& job);         // parse_job() reads the same job out of it.
std::string sink_text(const SinkSpec& sink);      // What follows `>` in that line, if anything.
std::string table_place(const SinkSpec& sink);    // A csv: or json: sink as one_line() writes it, without options.
std::string format_prefix(const SinkSpec& sink);  // Such as "csv:". It is empty if the sink is written without one.
// The stage `lookup` up to its options, for a table in one file.
StageSpec lookup_stage(const SourceSpec& table, const std::vector<std::string>& options);

// Returns the job with one_line() as its `text`, and with each stage spelled as it is there. The tables that were read
// for it are left out, as they are in that text. A plan keeps these spellings.
JobSpec as_printed(const JobSpec& job);
JobSpec as_typed_job(JobSpec job);  // The same without its query, as if a user had typed that text.

// `options`: of `run`, by their long names. kSaveJob: a word is no UTF-8, which YAML can't hold.
StatusOr<std::string> job_file_text(const JobSpec& job,
                                    const std::vector<std::pair<std::string, std::string>>& options);

bool is_untyped(const JobSpec& job, const StageSpec& stage);  // True for the tee of a reader or of `also`.
}  // namespace rs
