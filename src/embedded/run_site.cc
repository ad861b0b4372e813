#include "embedded/run_site.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/file/output.h"
#include "connectors/partitioned/partition_writer.h"
#include "connectors/range/range.h"
#include "connectors/tail/tail.h"
#include "embedded/check.h"
#include "embedded/external_ends.h"
#include "embedded/run_snapshot.h"
#include "embedded/state_folder.h"
#include "format/packer.h"
#include "io/path.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "plan/bind/inputs.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/output_names.h"
#include "plan/bind/pattern_files.h"
#include "plan/plan.h"
#include "plan/programs/recognize_operators.h"
#include "plan/sample/input_files.h"
#include "plan/stored/stored_plan.h"

namespace rs {
namespace {
// A state that cannot be read is reported when it is opened.
uint32_t revision_of_run(const RunOptions& options, io::Directory* directory) {
  if (options.snapshot) return options.snapshot->job.graph.revision;
  if (!options.state || options.fresh || !holds_job(*options.state, directory)) return options.job.revision.number;
  const StateJob record = read_job_record(*options.state, directory).value_or(std::nullopt).value_or(StateJob());
  const StatusOr<StoredPlan> stored = decode_plan(record.plan);
  return stored.ok() ? stored->graph.revision : kRevision030;
}
}  // namespace

std::string RunSite::absolute(const std::string& path) const {
  return io::absolute_path(path, options_.working_directory);
}

Status RunSite::look(bool is_for_spark) {
  job = options_.job;
  stdin_path_ = io::stdin_file();
  RS_RETURN_IF_ERROR(check_run(options_, stdin_path_.has_value()));
  RS_RETURN_IF_ERROR(check_runs_here(job));
  RS_RETURN_IF_ERROR(check_streams());
  RS_RETURN_IF_ERROR(check_temp_folder());
  RS_RETURN_IF_ERROR(take_in_patterns(&directory_, &job));
  if (std::ranges::any_of(job.stages, is_lookup)) job.revision.number = revision_of_run(options_, &directory_);
  unread_table = read_lookup_tables(&directory_, &job, {read_database_rows});
  job.revision = options_.job.revision;
  if (!options_.state || options_.update) RS_RETURN_IF_ERROR(unread_table);
  recognize_operators(&job, &directory_);
  listed.assign(job.inputs(), {});
  for (size_t input = 0; input < job.inputs(); ++input) RS_RETURN_IF_ERROR(look_at_input(input, &listed[input]));
  if (!options_.quarantine.empty()) RS_RETURN_IF_ERROR(look_at_quarantine());
  if (!options_.picture.empty()) RS_RETURN_IF_ERROR(look_at_picture());
  std::set<std::string> files;
  for (const uint32_t branch : job.sinks()) {
    const SinkSpec& spec = job.sink_of(branch);
    Output& output = outputs.emplace_back(Output{.branch = branch, .is_stream = spec.is_stdout()});
    if (!spec.is_local_file()) continue;
    RS_RETURN_IF_ERROR(check_not_input(spec.path));
    RS_RETURN_IF_ERROR(look_at_sink(&output));
    if (!output.is_stream && !files.insert(spec.path).second) return sink_named_twice(spec.path);
  }
  return is_for_spark ? Ok() : check_names();
}

// A state that cannot be read is reported when it is opened, and one without a plan keeps whatever names it has.
Status RunSite::check_names() const {
  std::optional<Graph> continued;
  if (options_.snapshot) continued = options_.snapshot->job.graph;
  if (options_.state && !options_.fresh && holds_job(*options_.state, &directory_)) {
    const std::optional<StateJob> record = read_job_record(*options_.state, &directory_).value_or(std::nullopt);
    if (!record || record->plan.empty()) return Ok();
    StatusOr<StoredPlan> stored = decode_plan(record->plan);
    if (!stored.ok()) return Ok();
    continued = std::move(stored->graph);
    continued->tasks.push_back({.sink = SinkSpecPhysical{.path = record->quarantine}});  // It may have been added.
  }
  const Graph* const earlier = continued ? &*continued : nullptr;
  RS_RETURN_IF_ERROR(check_output_names(job, earlier));
  if (!quarantine.empty()) RS_RETURN_IF_ERROR(check_output_name({{.scheme = "file", .path = quarantine}}, earlier));
  for (const Output& output : outputs) {
    const SinkSpec& typed = options_.job.sink_of(output.branch);
    const Packing wanted = output_packing(typed, earlier != nullptr ? earlier->rules() : job.rules());
    if (wanted == Packing::kNone || wanted == output_packing(sink(output)) || output.is_stream) continue;
    const std::string& target = sink(output).path;
    return make_error(ErrorId::kBadSink,
                      absl::StrCat(typed.path, " is a link to ", target, ", whose name does not end in ",
                                   std::string(extension_of(wanted))),
                      {{"next", "remove the link, or give both names the same extension"}});
  }
  return Ok();
}

bool RunSite::writes_files() const {
  return std::ranges::any_of(outputs, [this](const Output& output) { return !file_of(output).empty(); });
}

bool RunSite::is_output(const std::string& path) const {
  return job.any_sink([&](const SinkSpec& spec) { return spec.is_local_file() && absolute(spec.path) == path; });
}

Status RunSite::look_at_input(size_t number, Listed* found) {
  const SourceSpec& source = job.source_of(number);
  if (source.scheme == "range") found->files.push_back(range_file(source));
  StatusOr<std::vector<InputPath>> inputs = list_needed_inputs(job, number, directory_);
  if (!inputs.ok() && !options_.state) return inputs.status();
  found->missing = inputs.status();  // A state that has begun knows its files, and may be finished.
  missing.Update(found->missing);
  if (inputs.ok()) found->paths = *std::move(inputs);
  for (const InputPath& input : found->paths) {
    found->files.push_back({absolute(input.path), input.stat});
    if (source.unbounded()) RS_RETURN_IF_ERROR(note_head(&found->files.back(), &directory_));
    if (source.unbounded() && source.settings.contains("from") && source.settings.at("from") == kFromLatest)
      RS_RETURN_IF_ERROR(note_end(&found->files.back(), &directory_));
    found->packed |= input.packed;
  }
  return source.is_stdin() && stdin_path_ ? look_at_stdin(found) : Ok();
}

Status RunSite::check_not_input(const std::string& path) const {
  for (size_t input = 0; input < listed.size(); ++input)
    RS_RETURN_IF_ERROR(
        check_output(path, job.source_of(input), listed[input].paths, options_.working_directory, directory_));
  for (const StageSpec& stage : job.stages) {  // In SQL, the user has written such a table as a source.
    if (!is_lookup(stage) || !stage.origin) continue;
    RS_ASSIGN_OR_RETURN(table, lookup_source(parse_lookup_words(stage.argv).value_or(LookupWords())));
    if (table.scheme != "file") continue;
    const std::vector<InputPath> paths = expand_inputs(table, directory_).value_or(std::vector<InputPath>());
    RS_RETURN_IF_ERROR(check_output(path, table, paths, options_.working_directory, directory_));
  }
  return Ok();
}

LogFinder RunSite::log_finder(size_t input) const {
  const SourceSpec& followed = job.source_of(input);
  if (!followed.unbounded() || std::ranges::none_of(followed.paths, &PathPattern::glob)) return nullptr;
  return [source = followed, folder = options_.working_directory](io::Directory& directory) {
    std::vector<std::string> paths = list_logs(source, directory);
    for (std::string& path : paths) path = io::absolute_path(path, folder);
    return paths;
  };
}

Status RunSite::check_temp_folder() const {
  if (options_.temp_folder.empty()) return Ok();
  const StatusOr<io::FileStat> stat = directory_.stat(options_.temp_folder);
  if (stat.ok() && stat->type == io::FileStat::Type::kDirectory) return Ok();
  return make_error(
      ErrorId::kBadValue,
      absl::StrCat("--temp-dir ", options_.temp_folder, stat.ok() ? " is not a directory" : " does not exist"),
      {{"next", stat.ok() ? "specify a directory" : "create the directory first with mkdir -p"}});
}

// A state reads the file itself, again after a crash; a compressed one is read so in any case.
Status RunSite::look_at_stdin(Listed* found) {
  StatusOr<std::unique_ptr<io::File>> file = directory_.open(*stdin_path_, io::OpenMode::kRead);
  const StatusOr<Packing> packing = file.ok() ? packing_of(**file) : file.status();
  found->packed = packing.ok() && *packing != Packing::kNone;
  if (!options_.state && !found->packed) return Ok();
  RS_ASSIGN_OR_RETURN(stat, directory_.stat(*stdin_path_));
  found->files.push_back({*stdin_path_, stat});
  return Ok();
}

Status RunSite::check_streams() const {
  if (job.reads_stdin() && !io::stdin_is_open())
    return make_error(ErrorId::kStreamClosed, "the job reads standard input, which is closed",
                      {{"next", "add a source (file:PATH), or redirect standard input (< /dev/null)"}});
  if (job.sink.is_stdout() && !io::stdout_is_open())
    return make_error(ErrorId::kStreamClosed, "the job writes to standard output, which is closed",
                      {{"next", "end the job with > file:PATH, or leave standard output open"}});
  return Ok();
}

Status RunSite::look_at_sink(Output* output) {
  SinkSpec& spec = job.sink_of(output->branch);
  spec.path = absolute(spec.path);
  if (StatusOr<std::string> target = io::follow_links_to_new(spec.path); target.ok()) spec.path = *target;
  StatusOr<io::FileStat> stat = directory_.stat(spec.path);
  if (absl::IsNotFound(stat.status()) || absl::IsFailedPrecondition(stat.status())) return look_at_folder(spec.path);
  if (absl::IsPermissionDenied(stat.status()))
    return make_error(ErrorId::kOutputDenied,
                      absl::StrCat("could not create the output ", spec.path, ": ", stat.status().message()),
                      {{"next", "choose an output in a writable directory"}});
  if (!stat.ok()) return stat.status();
  if (!spec.partitions.empty()) return look_at_partitions(spec.path, *stat);
  if (stat->type == io::FileStat::Type::kDirectory) {
    return make_error(ErrorId::kBadSink, absl::StrCat(spec.path, " is a directory"),
                      {{"next", "specify a file in it"}});
  }
  output->exists = true;
  output->is_stream = stat->type == io::FileStat::Type::kOther;
  if (output->is_stream && spec.is_container())
    return make_error(ErrorId::kBadSink, "parquet: cannot write to a device or a pipe",
                      {{"next", "write to a regular file"}});
  if (!output->is_stream || !options_.state) return Ok();
  return make_error(
      ErrorId::kStateStdout,
      absl::StrCat("--state guarantees exactly-once output, which is not possible because ", spec.path,
                   " is a device or a pipe"),
      {{"next", job.unbounded() ? "write to a regular file, or omit both --state and the sink to use standard output"
                                : "write to a regular file, or omit --state"}});
}

Status RunSite::look_at_partitions(const std::string& path, const io::FileStat& root) {
  if (root.type != io::FileStat::Type::kDirectory)
    return make_error(ErrorId::kOutputPath, path + " is not a directory, so it cannot hold partitions",
                      {{"next", "choose another output"}});
  const std::string prefix = directory_.real_path(path).value_or(path) + "/";
  for (size_t input = 0; input < listed.size(); ++input) {
    std::vector<std::string> files;  // With those that a filter skips.
    if (job.source_of(input).scheme == "file") files = list_paths(job.source_of(input), directory_).value_or(files);
    for (const InputFile& file : listed[input].files) files.push_back(file.path);
    for (const std::string& file : files)
      if (directory_.real_path(file).value_or(file).starts_with(prefix))
        return make_error(ErrorId::kOutputIsInput, "the input " + absolute(file) + " is in the directory of the output",
                          {{"next", "write to another directory"}});
  }
  look_again();
  return Ok();
}

Status RunSite::look_at_quarantine() {
  quarantine = absolute(options_.quarantine);
  if (StatusOr<std::string> target = io::follow_links_to_new(quarantine); target.ok()) quarantine = *target;
  quarantine_exists = directory_.stat(quarantine).ok();
  return check_quarantine(quarantine);
}

void RunSite::look_again() {
  for (Output& output : outputs)
    if (const std::string path = file_of(output); !path.empty())
      output.exists = sink(output).partitions.empty() ? directory_.stat(path).ok() : has_partitions(path, &directory_);
  quarantine_exists = !quarantine.empty() && directory_.stat(quarantine).ok();
}

Status RunSite::check_quarantine(const std::string& path) const {
  RS_RETURN_IF_ERROR(check_not_input(path));
  const StatusOr<io::FileStat> stat = directory_.stat(path);
  if (!is_output(path) && (!stat.ok() || stat->type == io::FileStat::Type::kRegular)) return look_at_folder(path);
  return make_error(ErrorId::kBadSink,
                    absl::StrCat(path, " cannot hold quarantined lines: it is ",
                                 is_output(path) ? "the output" : "not a regular file"),
                    {{"next", "use a separate file: --on-error quarantine:refused.tsv"}});
}

// It is written when the job is done, over what is there.
Status RunSite::look_at_picture() const {
  const std::string path = absolute(options_.picture);
  RS_RETURN_IF_ERROR(check_not_input(path));
  if (!is_output(path)) return look_at_folder(path);
  return make_error(ErrorId::kBadSink, absl::StrCat("the profile would overwrite the output ", path),
                    {{"next", "use a separate file: --profile=profile.svg"}});
}

Status RunSite::look_at_folder(const std::string& path) const {
  const std::string folder = io::folder_of(path);
  StatusOr<io::FileStat> stat = directory_.stat(folder);
  if (stat.ok() && stat->type == io::FileStat::Type::kDirectory) return Ok();
  if (stat.ok() || absl::IsFailedPrecondition(stat.status()))
    return make_error(ErrorId::kOutputPath, absl::StrCat(folder, " is not a directory, so it cannot hold the output"),
                      {{"next", "choose another output"}});
  return make_error(ErrorId::kOutputPath, absl::StrCat("the output directory ", folder, " does not exist"),
                    {{"next", "create the directory first with mkdir -p"}});
}
}  // namespace rs
