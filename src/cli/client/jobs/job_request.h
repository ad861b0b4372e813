// Turns the arguments of `submit`, `resume` and `update` into the body of a request.
#pragma once
#include <string>
#include <vector>

#include "cli/client/fields.h"
#include "cli/client/jobs/ship.h"
#include "cli/client/options.h"
#include "cli/query/query.h"
#include "plan/job.h"

namespace rs {
struct JobDefinition {
  JobSpec job;
  JobSpec typed;        // The job as the user wrote it. Listings show its text, which is one line.
  std::string line;     // The text of `job`, in which its operators are marked.
  std::string encoded;  // The definition that `line` prints, for the ledger of a quarantine.
  std::string name;     // From a job file; may be empty.
  std::vector<std::string> notes;
  std::optional<Query> query;  // If it is set, `job`, `typed` and `line` come from take_compiled_job().
};

// `argument` is a job, a script, or the path of a file with either. The options of a job file are added to *command,
// unless it has them. The client chooses a node only if the table of a lookup is in the cluster.
StatusOr<JobDefinition> read_job_definition(const std::string& argument, const Console& console,
                                            const ClientBackend& backend, ApiClient* client, ClientCommand* command);
Status take_compiled_job(const sql::CompiledQuery& compiled, const ClientCommand& command, const Console& console,
                         ApiClient* client, JobDefinition* definition);

// Validates the command's options and returns their fields. An option that was not given has no field, so the request
// is as old as its options allow, and a resumed or updated job keeps its value.
StatusOr<Json> option_fields(const ClientCommand& command);

// An older node would run `expire` as a program, and write to a directory named {day}. If the job needs this release,
// the request therefore gets a field that such a node refuses. Returns true if it has that field.
bool require_time_release(const JobSpec& job, Json* body);

ShipOptions ship_options(const ClientCommand& command, const Console& console);

// Adds the programs, files and variables. Fails with kBadValue if JSON cannot carry one of them unchanged.
Status add_shipped_fields(const ShippedJob& shipped, Json* body);

// Prints lines that each end with a newline, unless the command is quiet or prints JSON.
void print_notes(const std::vector<std::string>& notes, const ClientCommand& command, const Console& console);

// Prints the warnings of a node's answer, even with -q. With --json they are part of the answer.
void print_warnings(const Json& job, const ClientCommand& command, const Console& console);
// With -q, reports the lines that an ended job has skipped or quarantined. Otherwise its summary does.
void warn_of_omissions(const Json& job, const ClientCommand& command, const Console& console);

// The error for a node that does not know a route or a field, which `refusal` names.
Status older_node_error(const Status& refusal, const std::string& node);
}  // namespace rs
