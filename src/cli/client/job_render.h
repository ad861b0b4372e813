// Jobs on the cluster, for people. What goes in is the API's JSON: its lists, and the objects in them.
#pragma once
#include <string>

#include "base/error.h"
#include "cli/client/fields.h"

namespace rs {
std::string jobs_table(const Json& answer);  // and what those that cannot go on wait for
std::string job_text(const Json& job);       // all of it
std::string tasks_table(const Json& answer);
// "j12 finished: 1,234 tuples in, 56 out, ...". The classic RainStorm command has its own wording.
std::string job_end_line(const Json& job, bool classic = false);
std::string output_text(const Json& job);  // With its scheme: "hydfs:out", "stream:errors".
bool has_ended(const Json& job);

// The reason of a job that failed: the first line is the message, and each detail begins a line: "program: ./a.py".
struct JobFailure {
  std::string message;
  ErrorDetails details;
};
JobFailure failure_of(const Json& job);
}  // namespace rs
