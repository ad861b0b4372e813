// Jobs on the cluster, for people. What goes in is the API's JSON: its lists, and the objects in them.
#pragma once
#include <string>
#include <vector>

#include "base/error.h"
#include "cli/client/fields.h"

namespace rs {
std::string jobs_table(const Json& answer);  // and what those that cannot go on wait for
std::string job_text(const Json& job);       // all of it
std::string tasks_table(const Json& answer);
// "j12 finished: 1,234 tuples in, 56 out, ...". The classic RainStorm command has its own wording.
std::string job_end_line(const Json& job, bool classic = false);
std::string output_text(const Json& job);                 // With its scheme: "hydfs:out", "stream:errors".
std::string job_label(const Json& job);                   // "j12", or "j12 (nightly)" if it has a name.
std::string partial_text(const Json& job);                // Explains why the result of a drained job is partial.
bool failed_on_a_row(const Json& job);                    // True if a verb or the sink has refused a row.
std::string resume_hint(const Json& job);                 // The command that resumes the job, or nothing if none does.
std::string waiting_text(const Json& job);                // One line, with the last line that a failing program wrote.
std::vector<std::string> warning_lines(const Json& job);  // Those of the request that the job is the answer to.
bool has_ended(const Json& job);

// The reason of a job that failed: the first line is the message, and each detail begins a line: "program: ./a.py".
struct JobFailure {
  std::string message;
  ErrorDetails details;
};
JobFailure failure_of(const Json& job);
std::vector<std::string> event_time_lines(const Json& job);  // One or two about a running job in event time.
std::string omission_warnings(const Json& job);  // Whole lines about input that the result does not include.
std::string wal_text(const Json& job);           // REQUIRES: it has wal_bytes.
}  // namespace rs
