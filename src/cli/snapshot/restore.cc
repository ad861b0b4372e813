#include "cli/snapshot/restore.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/files/local_file.h"
#include "cli/client/files/upload.h"
#include "cli/notes.h"
#include "control/submitted_job.h"
#include "io/path.h"
#include "lifecycle/log_copy.h"
#include "lifecycle/rebuild.h"

namespace rs {
namespace {
constexpr const char* kRestoredRequirements = "snapshot-requirements.txt";
constexpr const char* kInheritedOptions[] = {
    "--emit",    "--rate",    "--on-error",      "--max-line",       "--memory",
    "--latency", "--backlog", "--batch-timeout", "--program-memory", "--program-processes"};

// A snapshot creates files only below the working directory, and never replaces one.
Status restore_file(const SnapshotFile& file, const std::string& bytes, const CommandOptions& options,
                    const Console& console, io::Directory* directory) {
  const std::string path = io::absolute_path(file.path, console.working_directory);
  if (const StatusOr<std::string> present = io::read_whole(path, bytes.size() + 1, directory);
      !absl::IsNotFound(present.status())) {
    if (!present.ok() || *present != bytes)
      console.err(warning_line(
          file.path + " differs from its copy " + file.name + " in the snapshot; the job gets the one that is here",
          options.json));
    return Ok();
  }
  const std::string inside = console.working_directory + (console.working_directory.ends_with('/') ? "" : "/");
  if (!path.starts_with(inside) || file.path.find("..") != std::string::npos)
    return snapshot_refused("the job needs " + file.path + ", which is missing and not below the working directory",
                            "copy the snapshot's file " + file.name + " there");
  RS_RETURN_IF_ERROR(directory->make_shared(io::folder_of(path)));
  RS_RETURN_IF_ERROR(create_restored_file(path, bytes, file.executable));
  if (!options.quiet) console.err(note_line("created " + file.path + " from the snapshot", options.json));
  return Ok();
}

Status restore_files(const Snapshot& snapshot, bool for_cluster, const Console& console, io::Directory* directory,
                     CommandOptions* options) {
  for (const SnapshotFile& file : snapshot.files) {
    RS_ASSIGN_OR_RETURN(bytes, snapshot.read(file.name));
    RS_RETURN_IF_ERROR(restore_file(file, bytes, *options, console, directory));
    if (for_cluster && !file.executable) options->shipped_files.push_back(file.path);
  }
  if (snapshot.requirements.empty() || !options->requirements.empty()) return Ok();
  if (for_cluster) options->requirements = kRestoredRequirements;
  return restore_file({kRestoredRequirements, "requirements.txt"}, snapshot.requirements, *options, console, directory);
}

// Each source's log is replaced by one without positions, which is held in memory.
Status forget_positions(Snapshot* snapshot) {
  const Graph& graph = snapshot->job.graph;
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (const std::string& connector = graph.source_of(input).connector;
        connector != "stream" && connector != "tail:hydfs")
      return snapshot_refused("--restart-input applies only to jobs whose sources are all stream: or tail:hydfs:",
                              "omit it");
  RS_CHECK(!graph.sources.empty(), "a plan that was decoded has a pacer");
  std::map<std::string, std::string> replaced;
  for (uint32_t task = 0; task < graph.sources.size() && snapshot->job.epoch.value > 0; ++task) {
    std::vector<std::string> parts;
    for (const LogPart& part : snapshot->job.logs) {
      if (part.task != task) continue;
      RS_ASSIGN_OR_RETURN(bytes, snapshot->read(part.name));
      parts.push_back(std::move(bytes));
    }
    RS_ASSIGN_OR_RETURN(records, without_positions(parts, snapshot->job.epoch));
    std::erase_if(snapshot->job.logs, [task](const LogPart& part) { return part.task == task; });
    snapshot->job.logs.push_back({task, absl::StrCat("source-", task), records.size()});
    for (const std::string& record : records) put_string(&replaced[snapshot->job.logs.back().name], record);
  }
  snapshot->read = [replaced, read = std::move(snapshot->read)](const std::string& name) {
    return replaced.contains(name) ? replaced.at(name) : read(name);
  };
  snapshot->job.restarts_input = true;
  snapshot->input_ids.clear();
  return Ok();
}

Status check_restore_options(bool for_cluster, const CommandOptions& options) {
  const auto clash = [](const std::string& message, const char* next) {
    return make_error(ErrorId::kOptionClash, message, {{"next", next}});
  };
  if (options.from_snapshot.empty()) {
    if (!options.repeat_rows && !options.restart_input) return Ok();
    return clash(std::string(options.repeat_rows ? "--repeat-rows" : "--restart-input") + " requires --from-snapshot",
                 "omit it");
  }
  if (options.given.contains("--update"))
    return clash("--update cannot be used with --from-snapshot",
                 "restore the job as it was, unless its state exists already; then update it without --from-snapshot");
  for (const char* other : {"--fresh", "--classic", "--engine", "--save", "--plan"})
    if (options.given.contains(other))
      return clash(std::string(other) + " cannot be used with --from-snapshot", "remove one of them");
  return for_cluster || !options.state.empty()
             ? Ok()
             : clash("--from-snapshot requires --state", "add --state NAME, with a name that is new");
}
}  // namespace

StatusOr<std::shared_ptr<Snapshot>> prepare_restore(bool for_cluster, const Console& console, io::Directory* directory,
                                                    CommandOptions* options) {
  RS_RETURN_IF_ERROR(check_restore_options(for_cluster, *options));
  if (options->from_snapshot.empty()) return nullptr;
  RS_ASSIGN_OR_RETURN(snapshot, open_snapshot(options->from_snapshot, directory));
  if (for_cluster) RS_RETURN_IF_ERROR(check_backlogs_fit_cluster(snapshot));
  if (options->restart_input) RS_RETURN_IF_ERROR(forget_positions(&snapshot));
  if (options->words.empty()) options->words = {snapshot.text};
  for (const char* name : kInheritedOptions) {
    std::string& value = options->*std::get<std::string CommandOptions::*>(option_field(name));
    if (value.empty() && snapshot.options.contains(name)) value = snapshot.options.at(name);
  }
  // The stages of such a job must stay in their groups of tasks.
  if (!for_cluster && snapshot.state && rebuilds_states({snapshot.job.identity, snapshot.job.graph}))
    options->no_chain |= snapshot.state->no_chain;
  if (options->rate == "none") options->rate.clear();
  if (for_cluster) options->env.insert(options->env.end(), snapshot.variables.begin(), snapshot.variables.end());
  RS_RETURN_IF_ERROR(restore_files(snapshot, for_cluster, console, directory, options));
  return std::make_shared<Snapshot>(std::move(snapshot));
}

Status check_restore(const Snapshot& snapshot, const JobEnds& ends, const CommandOptions& options,
                     const Console& console) {
  RS_RETURN_IF_ERROR(check_same_inputs(snapshot, ends));
  RS_ASSIGN_OR_RETURN(warnings, check_outputs_unchanged(snapshot, ends, options.repeat_rows));
  for (const std::string& warning : warnings) console.err(warning_line(warning, options.json));
  if (!snapshot.was_stopped)
    console.err(warning_line(
        snapshot.label + " was not stopped for this snapshot; if it still runs, both jobs write the same rows",
        options.json));
  if (snapshot.options.contains("--snapshot-every") && options.snapshot_every.empty())
    console.err(warning_line("this job takes no regular snapshots, unlike " + snapshot.label + "; add --snapshot-every",
                             options.json));
  if (!options.quiet)
    console.err(note_line("continuing " + snapshot.label + " from its snapshot of " + snapshot.taken, options.json));
  return Ok();
}

StatusOr<std::string> upload_snapshot(const Snapshot& snapshot, ApiClient* client, ShippedJob* shipped) {
  const std::string folder =
      absl::StrCat(std::string(kUploadFolder), absl::Hex(client->backend().random(), absl::kZeroPad16), "/");
  const auto send = [&](const std::string& name, std::string bytes) -> StatusOr<Uuid> {
    LocalInput input = LocalInput::of(std::move(bytes));
    RS_ASSIGN_OR_RETURN(done,
                        upload({.name = name, .cancelled = client->cancelled()}, &input, client, client->backend()));
    shipped->uploads.push_back(name);
    return parse_uuid(text_in(read_json(done.file), "id")).value_or(Uuid());
  };
  RestoredJob job = snapshot.job;
  for (LogPart& part : job.logs) {
    RS_ASSIGN_OR_RETURN(bytes, snapshot.read(part.name));
    part.name = folder + part.name;
    RS_ASSIGN_OR_RETURN(id, send(part.name, std::move(bytes)));
    RS_CHECK(id != Uuid(), "a node names the file that it has created");
    part.id = id;
  }
  RS_RETURN_IF_ERROR(send(folder + "snapshot", encode_restored_job(job)).status());
  return folder + "snapshot";
}
}  // namespace rs
