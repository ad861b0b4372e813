#include "cli/client/jobs/cluster_check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/error.h"
#include "cli/client/cluster_call.h"
#include "cli/client/jobs/job_revision.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/notes.h"
#include "connectors/file/inputs.h"
#include "connectors/view/view_source.h"
#include "embedded/external_ends.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/output_names.h"
#include "plan/bind/schema_files.h"

namespace rs {
namespace {
Status check_input_exists(const SourceSpec& source, ApiClient* client) {
  if (source.is_external() || source.is_generated()) return Ok();
  if (source.is_view()) return storage_calls(client)(view_request(source.paths.at(0).text)).status();
  if (source.scheme == "stream")
    return storage_calls(client)(storage::Stat{{.name = source.paths.at(0).text}}).status();
  if (source.on_cluster()) return list_cluster_files(source, storage_calls(client)).status();
  return source.unbounded() ? cannot_follow_local_file() : expand_inputs(source, *client->backend().directory).status();
}

// Returns the job with its tables, if a cluster can plan it.
StatusOr<JobSpec> planned_job(const RunOptions& run, ApiClient* client) {
  JobSpec job = run.job;
  RS_RETURN_IF_ERROR(check_output_names(job, nullptr));
  choose_revision(ClientCommand(), client, &job);
  RS_RETURN_IF_ERROR(
      read_lookup_tables(client->backend().directory, &job, {read_database_rows, storage_calls(client)}));
  RS_RETURN_IF_ERROR(pin_schema_files(client->backend().directory, &job));
  for (size_t input = 0; input < job.inputs(); ++input)
    RS_RETURN_IF_ERROR(check_input_exists(job.source_of(input), client));
  RS_RETURN_IF_ERROR(prepare_table(&job, {}, client->backend(), client, [] { return false; }).status());
  if (job.sink.is_table() && job.sink.is_local_file()) {  // `submit` fetches such an output when the job has finished.
    if (job.sink.is_container()) plan_parquet_as_json(&job);
    job.sink.scheme = "stdout";
    job.sink.path.clear();
  }
  RS_RETURN_IF_ERROR(check_cluster_job(job, false, run.emit_changes).status());
  return job;
}

// The node recognizes external tables itself, and takes a source without a stage for a request to do no more than that.
JobSpec job_to_check(JobSpec job, const JobSpec& typed) {
  for (size_t input = 0; input < job.inputs(); ++input)
    if (job.source_of(input).is_external()) job.source_of(input).options = typed.source_of(input).options;
  if (job.stages.empty()) job.stages = {{.kind = StageSpec::Kind::kVerb, .argv = {"identity"}}};
  return job;
}

Status at_node(const Status& error, const std::string& node) {
  if (error.ok() || absl::IsCancelled(error)) return error;
  ErrorReport report = report_of(error);
  report.details.emplace(report.details.begin(), "node", node);
  return make_error(report.row->id, report.message, report.details);
}
}  // namespace

Status check_on_cluster(const std::string& cluster, const std::string& node, const RunOptions& run,
                        const Console& console, const ClientBackend& backend) {
  ClientCommand command;
  command.cluster = cluster;
  command.node = node;
  ApiClient first(command, console, backend);
  RS_RETURN_IF_ERROR(first.choose(ApiClient::Whose::kAny));
  RS_ASSIGN_OR_RETURN(job, planned_job(run, &first));
  if (!has_external_end(job)) return Ok();
  std::string content;
  if (job.sink.is_external() && std::ranges::any_of(job.stages, is_lookup)) {
    RS_ASSIGN_OR_RETURN(known, sink_content(job));
    content = encode_sink_content(std::move(known));
  }
  const JobSpec asked = job_to_check(job, run.job);
  RS_RETURN_IF_ERROR(at_node(check_connections(asked, &first, content).status(), first.node()));
  if (!node.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(folder, find_cluster(cluster, console.environment, console.working_directory));
  RS_ASSIGN_OR_RETURN(names, backend.node_names(folder));
  ApiClient(command, console, backend).list_all_nodes(&names);
  for (const std::string& name : names) {
    if (name == first.node()) continue;
    ClientCommand named = command;
    named.node = name;
    ApiClient other(named, console, backend);
    if (other.choose(ApiClient::Whose::kAny).ok() && other.send({.target = "/healthz"}).ok())
      RS_RETURN_IF_ERROR(at_node(check_connections(asked, &other, content).status(), name));
    else
      console.err(warning_line(name + " cannot be reached, so its connections were not checked", false));
  }
  return Ok();
}
}  // namespace rs
