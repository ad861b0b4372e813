#include "cli/client/jobs/job_revision.h"

#include <algorithm>
#include <utility>

#include "cli/client/jobs/jobs.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/inspect/stored_lines.h"
#include "cli/json.h"
#include "cli/snapshot/snapshot.h"
#include "control/job_record.h"
#include "node/jobs/job_files.h"
#include "plan/bind/lookup_tables.h"
#include "plan/released/sampling.h"

namespace rs {
namespace {
bool looks_up_declared_types(const StageSpec& stage) {
  if (!is_lookup(stage)) return false;
  const StatusOr<LookupWords> words = parse_lookup_words(stage.argv);
  const StatusOr<SourceSpec> source = words.ok() ? lookup_source(*words) : words.status();
  return source.ok() && declares_types(*source);
}

uint32_t revision_on_cluster(const ClientCommand& command, ApiClient* client) {
  if (command.snapshot) return command.snapshot->job.graph.revision;
  if (client->node().empty() && !client->choose(ApiClient::Whose::kAny).ok()) return kCurrentRevision;
  if (command.kind == ClientCommand::Kind::kUpdate) {
    const StatusOr<Json> job = ask_job(command.words.at(0), client);
    if (const auto plan = job.ok() ? plan_of_job(*job, *client) : std::nullopt) return plan->graph.revision;
  }
  return revision_of_new_jobs(client);
}
}  // namespace

std::string recorded_part(const std::string& text) { return as_utf8(as_utf8(text).substr(0, kMostRecordText - 8)); }

std::optional<SubmittedJob> plan_of_job(const Json& job, ApiClient client) {
  const std::string file = has(job, "plan_file") ? text_in(job, "plan_file") : spec_name(text_in(job, "job"));
  StatusOr<SubmittedJob> plan = decode_job(read_stored_file(file, storage_calls(&client)).value_or(""));
  return plan.ok() ? std::optional(*std::move(plan)) : std::nullopt;
}

// A node of 0.5.0 reports only whether it knows of older ones, and an older one reports nothing.
uint32_t revision_of_new_jobs(ApiClient* client) {
  const StatusOr<Json> nodes = ask_json({.target = "/api/v1/nodes"}, client);
  if (!nodes.ok()) return kCurrentRevision;
  if (!has(*nodes, "job_revision")) return flag_in(*nodes, "same_release") ? kRevision050 : kRevision040;
  return std::clamp(static_cast<uint32_t>(number_in(*nodes, "job_revision")), kRevision040, kCurrentRevision);
}

void choose_revision(const ClientCommand& command, ApiClient* client, JobSpec* job) {
  if (declares_types(job->source) || std::ranges::any_of(job->joined, declares_types) ||
      std::ranges::any_of(job->stages, looks_up_declared_types))
    job->revision.number = sampling_revision(revision_on_cluster(command, client));
}
}  // namespace rs
