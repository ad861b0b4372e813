#include "cli/client/jobs/job_request.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/numbers.h"
#include "api/job_name.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/job_render.h"
#include "cli/client/jobs/job_revision.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/json.h"
#include "cli/local_programs.h"
#include "cli/options.h"
#include "cli/snapshot/snapshot.h"
#include "cli/values.h"
#include "embedded/external_ends.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/pending_time.h"
#include "plan/bind/schema_files.h"
#include "plan/programs/recognize_operators.h"
#include "plan/stored/definition.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
using Kind = ClientCommand::Kind;

// Returns the place of an option that job files and cluster jobs have in common, or null.
std::string* text_option(const std::string& name, ClientCommand* command) {
  if (name == "rate") return &command->rate;
  if (name == "emit") return &command->emit;
  for (const auto& [option, field] : kFailureOptions)
    if (option.substr(2) == name) return &(command->*field);
  return nullptr;
}

Status read_typed_job(const std::string& argument, const Console& console, io::Directory* files, ClientCommand* command,
                      JobDefinition* definition) {
  RS_ASSIGN_OR_RETURN(file, load_job(argument, console, files));
  if (!file.faults.empty()) return file.faults.front();
  for (const JobOption& option : file.options) {
    if (std::string* const text = text_option(option.name, command)) {
      if (text->empty()) *text = option.value;
    } else if (option.name == "at-least-once") {
      command->at_least_once |= option.value == "true";
    } else {
      definition->notes.push_back("note: " + option.place + ": `" + option.name + "` applies only to rainstorm run\n");
    }
  }
  definition->job = std::move(file.job);
  definition->name = file.name;
  definition->typed = names_job_file(argument) ? as_typed_job(definition->job) : definition->job;
  return Ok();
}

Status add_marks(const std::string& text, Json* body) {
  if (text.empty()) return Ok();
  std::pair<uint64_t, uint64_t> marks;
  const char* const end = text.data() + text.size();
  const auto low = std::from_chars(text.data(), end, marks.first);
  const bool dash = low.ec == std::errc() && low.ptr != end && *low.ptr == '-';
  const auto high = std::from_chars(dash ? low.ptr + 1 : end, end, marks.second);
  if (!dash || high.ec != std::errc() || high.ptr != end || marks.second == 0 || marks.first > marks.second)
    return make_error(ErrorId::kBadValue, "--autoscale " + text + ": expected LOW-HIGH, with LOW <= HIGH and HIGH > 0",
                      {{"next", "use --autoscale 35-50 to keep each task between 35 and 50 tuples per second"}});
  (*body)["marks"] = {marks.first, marks.second};
  return Ok();
}

Status add_policy(const ClientCommand& command, Json* body) {
  FailurePolicy policy;
  RS_RETURN_IF_ERROR(read_failure_options(command, &policy));
  if (!policy.quarantine_file.empty())
    return make_error(ErrorId::kBadValue,
                      "--on-error " + command.on_error + ": a cluster job does not accept a quarantine file",
                      {{"next", "use --on-error quarantine, and list the lines with rainstorm dlq ls JOB"}});
  if (command.kind != Kind::kSubmit && command.given.contains("--on-error") && !policy.quarantines)
    return make_error(ErrorId::kBadValue, "--on-error fail: a job that has a quarantine keeps it",
                      {{"next", "omit --on-error to keep the job's setting"}});
  if (policy.quarantines) (*body)["quarantine"] = true;
  for (const auto& [name, number] :
       {std::pair("max_line_bytes", policy.max_line_bytes), std::pair("batch_timeout_ms", policy.limits.timeout_ms),
        std::pair("program_memory_bytes", policy.limits.memory_bytes),
        std::pair("program_processes", policy.limits.processes), std::pair("memory_bytes", policy.memory_bytes),
        std::pair("latency_ms", policy.latency_ms), std::pair("backlog_bytes", policy.backlog_bytes)})
    if (number > 0) (*body)[name] = number;
  if (policy.retry_for_ms == kRetryWithoutLimit)
    (*body)["retry_for_ms"] = "forever";
  else if (policy.retry_for_ms)
    (*body)["retry_for_ms"] = *policy.retry_for_ms;
  return Ok();
}

Status add_lifetime(const ClientCommand& command, Json* body) {
  if (command.fresh && command.name.empty())
    return make_error(ErrorId::kOptionClash, "--fresh requires a name",
                      {{"next", "add --name NAME, or omit --fresh: a job without a name always starts over"}});
  if (command.overwrite && !command.fresh)
    return make_error(ErrorId::kOptionClash, "--overwrite requires --fresh",
                      {{"next", "use --name NAME --fresh --overwrite to replace a job and its output"}});
  if (!command.name.empty()) {
    RS_RETURN_IF_ERROR(check_job_name(command.name));
    (*body)["name"] = command.name;
  }
  if (command.keep_state.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(keep_ms, parse_period_ms(command.keep_state, "--keep-state"));
  (*body)["keep_state_ms"] = std::max<uint64_t>(keep_ms, 1);  // To the API, 0 means the default.
  return Ok();
}

Status add_snapshot_schedule(const ClientCommand& command, Json* body) {
  if (command.snapshot_every.empty() && command.snapshot_to.empty() && command.snapshot_keep.empty()) return Ok();
  if (command.snapshot_every.empty() || command.snapshot_to.empty())
    return make_error(ErrorId::kOptionClash, "regular snapshots require both --snapshot-every and --snapshot-to",
                      {{"next", "use --snapshot-every 1h --snapshot-to s3://BUCKET/PREFIX"}});
  RS_ASSIGN_OR_RETURN(every_ms, parse_period_ms(command.snapshot_every, "--snapshot-every"));
  uint64_t keep = 3;
  if (every_ms < 1000)
    return make_error(ErrorId::kBadValue, "--snapshot-every " + command.snapshot_every + ": the minimum is 1s");
  if (!command.snapshot_keep.empty() && (!absl::SimpleAtoi(command.snapshot_keep, &keep) || keep == 0))
    return make_error(ErrorId::kBadValue,
                      "--snapshot-keep " + command.snapshot_keep + ": expected a number, at least 1");
  if (!command.snapshot_to.starts_with('/') && !command.snapshot_to.starts_with("s3://"))
    return make_error(ErrorId::kBadValue,
                      "--snapshot-to " + command.snapshot_to + ": the nodes write it, so it cannot be relative",
                      {{"next", "use s3://BUCKET/PREFIX, or the absolute path of a directory that all nodes share"}});
  body->update({{"snapshot_every_ms", every_ms}, {"snapshot_to", command.snapshot_to}, {"snapshot_keep", keep}});
  return Ok();
}

Status check_encoding(const std::string& text, const std::string& what) {
  if (as_utf8(text) == text) return Ok();
  return make_error(ErrorId::kBadValue, what + " is not valid UTF-8", {{"next", "convert it to UTF-8"}});
}

// The programs of the job have been resolved.
Status complete_definition(const ClientCommand& command, io::Directory* files, ApiClient* client,
                           JobDefinition* definition) {
  JobSpec& job = definition->job;
  choose_revision(command, client, &job);
  const Status tables = read_lookup_tables(files, &job, {read_database_rows, storage_calls(client)});
  RS_RETURN_IF_ERROR(command.snapshot ? command.snapshot->restore_tables(tables, nullptr, &job) : tables);
  if (command.classic) add_classic_keys(&job);
  // A node must not need this machine's scripts or PATH to read the job as this machine does.
  const bool resolved = !job.notes.empty() || std::ranges::any_of(job.stages, &StageSpec::framed);
  definition->line = resolved ? one_line(job) : definition->typed.text;
  if (const auto stored = definition_of(job, job)) definition->encoded = encode_definition(*stored);
  RS_RETURN_IF_ERROR(pin_schema_files(files, &job));
  if (!job.sink.is_local_file() || job.sink.is_table()) return Ok();
  return make_error(
      ErrorId::kBadSink, "a cluster job cannot write a local file",
      {{"next", "use > hydfs:NAME or > stream:NAME, or omit the sink and redirect: rainstorm submit '...' > FILE"}});
}
}  // namespace

StatusOr<JobDefinition> read_job_definition(const std::string& argument, const Console& console,
                                            const ClientBackend& backend, ApiClient* client, ClientCommand* command) {
  RS_CHECK(command->kind == Kind::kSubmit || command->kind == Kind::kUpdate, "only these commands accept a job");
  io::Directory* const files = backend.directory;
  RS_ASSIGN_OR_RETURN(script, script_in_argument(argument, console, backend));
  if (argument.empty() && command->serve) script.emplace();
  JobDefinition definition{.query = std::move(script)};
  if (definition.query) definition.query->serves_views = command->serve;
  if (definition.query) return definition;
  RS_RETURN_IF_ERROR(read_typed_job(argument, console, files, command, &definition));
  resolve_local_programs(&definition.job, console, files);
  if (sql::has_query_stage(definition.job))
    definition.query = Query{.text = definition.typed.text, .job = definition.job};
  else
    RS_RETURN_IF_ERROR(complete_definition(*command, files, client, &definition));
  return definition;
}

Status take_compiled_job(const sql::CompiledQuery& compiled, const ClientCommand& command, const Console& console,
                         ApiClient* client, JobDefinition* definition) {
  io::Directory* const files = client->backend().directory;
  RS_CHECK(definition->query.has_value(), "the job was compiled from a query");
  RS_ASSIGN_OR_RETURN(job, compiled_job(compiled, *definition->query, console, files));
  definition->job = std::move(job);
  definition->typed = as_typed_job(*compiled.job);
  definition->typed.text = compiled.line();
  return complete_definition(command, files, client, definition);
}

StatusOr<Json> option_fields(const ClientCommand& command) {
  Json body = Json::object();
  if (!command.emit.empty() && command.emit != "changes")
    return make_error(ErrorId::kBadValue, "--emit " + command.emit + ": invalid value", {{"next", "--emit=changes"}});
  if (command.kind == Kind::kUpdate && command.rate == "none") {
    body["rate"] = "none";
  } else if (!command.rate.empty()) {
    RS_ASSIGN_OR_RETURN(rate, parse_rate(command.rate));
    body["rate"] = rate;
  }
  if (!command.submitted_by.empty()) body["submitted_by"] = command.submitted_by;
  if (command.at_least_once) body["exactly_once"] = false;
  for (const auto& [name, given] :
       {std::pair("classic", command.classic), std::pair("emit_changes", !command.emit.empty()),
        std::pair("dry_run", command.dry_run), std::pair("fresh", command.fresh),
        std::pair("overwrite", command.overwrite), std::pair("skip_missing", command.skip_missing),
        std::pair("accept_loss", command.accept_loss), std::pair("force", command.given.contains("--force"))})
    if (given) body[name] = true;
  RS_ASSIGN_OR_RETURN(history, history_option(command));
  if (history != History::kAsk) body["history"] = history == History::kReplay ? "replay" : "from_now";
  if (command.kind == Kind::kUpdate && command.plan) body["plan"] = true;
  RS_RETURN_IF_ERROR(add_marks(command.autoscale, &body));
  RS_RETURN_IF_ERROR(add_policy(command, &body));
  RS_RETURN_IF_ERROR(add_lifetime(command, &body));
  RS_RETURN_IF_ERROR(add_snapshot_schedule(command, &body));
  return body;
}

bool require_time_release(const JobSpec& job, Json* body) {
  if (needs_time_release(job) && !body->contains("memory_bytes")) (*body)["memory_bytes"] = 0;
  return body->contains("memory_bytes");
}

ShipOptions ship_options(const ClientCommand& command, const Console& console) {
  return {.files = command.shipped_files,
          .env = command.env,
          .requirements = command.requirements,
          .progress = command.is_verbose() && console.may_animate()};
}

Status add_shipped_fields(const ShippedJob& shipped, Json* body) {
  RS_CHECK(body->is_object() && !body->contains("programs"), "a request lists its programs once");
  for (const JobProgram& program : shipped.programs)
    (*body)["programs"].push_back(
        {{"argv0", program.argv0}, {"file", program.file}, {"hash", hash_text(program.hash)}});
  for (const UploadedFile& file : shipped.files) {
    RS_RETURN_IF_ERROR(check_encoding(file.path, "the file name " + file.path));
    (*body)["files"].push_back(
        {{"path", file.path}, {"file", file.file}, {"hash", hash_text(file.hash)}, {"executable", file.executable}});
  }
  RS_RETURN_IF_ERROR(check_encoding(shipped.requirements, "the requirements file"));
  if (!shipped.requirements.empty()) (*body)["requirements"] = shipped.requirements;
  for (const auto& [name, value] : shipped.env) {
    RS_RETURN_IF_ERROR(check_encoding(value, "the value of " + name));
    (*body)["env"][name] = value;
  }
  return Ok();
}

void print_notes(const std::vector<std::string>& notes, const ClientCommand& command, const Console& console) {
  if (command.json || command.quiet) return;
  for (const std::string& note : notes) console.err(note);
}

void print_warnings(const Json& job, const ClientCommand& command, const Console& console) {
  if (command.json) return;
  for (const std::string& line : warning_lines(job)) console.err(line);
}

void warn_of_omissions(const Json& job, const ClientCommand& command, const Console& console) {
  if (!command.quiet || command.json) return;
  console.err(omission_warnings(job));
  if (number_in(job, "quarantined") > 0) console.err("warning: " + quarantine_line(job));
}

Status older_node_error(const Status& refusal, const std::string& node) {
  RS_CHECK(!refusal.ok(), "the node refused a request");
  return make_error(ErrorId::kNotYet, node + " does not support this request; it probably runs an older version",
                    {{"why", std::string(report_of(refusal).message)},
                     {"next", "upgrade the nodes; rainstorm status --node NAME shows the version of each"}});
}
}  // namespace rs
