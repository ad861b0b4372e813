// Jobs on the cluster: `rainstorm jobs`, `stop`, `tasks`, `tasks kill`, `logs JOB`,
// `events JOB`. `submit.h` starts them.
#pragma once
#include "cli/client/api_client.h"
#include "cli/client/fields.h"

namespace rs {
constexpr int64_t kJobAnswerMs = 20'000;  // A node itself gives up after 15 s without any progress.

bool is_about_jobs(const ClientCommand& command);

// `client` has chosen its node. `cancelled` may be null.
StatusOr<int> run_jobs(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                       ApiClient* client, const std::function<bool()>& cancelled);

// Of a route about jobs, whose answers may take a while.
StatusOr<Json> ask_json(io::HttpCall call, ApiClient* client);

std::string job_target(const std::string& job);  // The API path of a job, given by its id or its name.

// Returns the job with this id or name, or fails with kNoJob.
StatusOr<Json> ask_job(const std::string& id, ApiClient* client);

// Sets the field "quarantined" of a job that has ended, if it has a quarantine.
Status add_quarantined(Json* job, ApiClient* client);
std::string quarantine_line(const Json& job);  // Reports that field to the user.

Status partial_error(const Json& job);  // kPartialResult

// Of a job that has ended: kJobUnfinished unless all of its work is done.
Status judge_end(const Json& job);

// The lines of all its tasks and of its leader, from all nodes, in the order of time. With --follow until it has ended.
// `events` shows what its leader did alone.
StatusOr<int> run_job_logs(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                           ApiClient* client, const std::function<bool()>& cancelled);
}  // namespace rs
