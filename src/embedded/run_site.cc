#include "embedded/run_site.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/file/output.h"
#include "connectors/partitioned/partition_writer.h"
#include "connectors/tail/tail.h"
#include "embedded/check.h"
#include "format/packed_file.h"
#include "format/parquet/converter.h"
#include "io/path.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/pattern_files.h"
#include "plan/plan.h"
#include "plan/programs/recognize_operators.h"
#include "plan/table/parquet_ends.h"

namespace rs {
std::string RunSite::absolute(const std::string& path) const {
  return io::absolute_path(path, options_.working_directory);
}

Status RunSite::look() {
  job = options_.job;
  stdin_path_ = io::stdin_file();
  RS_RETURN_IF_ERROR(check_run(options_, stdin_path_.has_value()));
  RS_RETURN_IF_ERROR(check_runs_here(job));
  RS_RETURN_IF_ERROR(check_streams());
  RS_RETURN_IF_ERROR(check_temp_folder());
  RS_RETURN_IF_ERROR(take_in_patterns(&directory_, &job));
  unread_table = read_lookup_tables(&directory_, &job);
  if (!options_.state || options_.update) RS_RETURN_IF_ERROR(unread_table);
  recognize_operators(&job, &directory_);
  listed.assign(job.inputs(), {});
  for (size_t input = 0; input < job.inputs(); ++input)
    RS_RETURN_IF_ERROR(look_at_input(job.source_of(input), &listed[input]));
  if (!options_.quarantine.empty()) RS_RETURN_IF_ERROR(look_at_quarantine());
  if (!options_.picture.empty()) RS_RETURN_IF_ERROR(look_at_picture());
  if (job.sink.parquet) RS_RETURN_IF_ERROR(check_converter());
  if (job.sink.is_local_file()) {
    RS_RETURN_IF_ERROR(check_not_input(job.sink.path));
    return look_at_sink();
  }
  sink_is_stream = job.sink.is_stdout();
  return Ok();
}

Status RunSite::look_at_input(const SourceSpec& source, Listed* found) {
  StatusOr<std::vector<InputPath>> inputs = list_inputs(source, directory_);
  if (!inputs.ok() && !options_.state) return inputs.status();
  found->missing = inputs.status();  // A state that has begun knows its files, and may be finished.
  missing.Update(found->missing);
  if (inputs.ok()) found->paths = *std::move(inputs);
  for (const InputPath& input : found->paths) {
    found->files.push_back({absolute(input.path), input.stat});
    if (source.unbounded()) RS_RETURN_IF_ERROR(note_head(&found->files.back(), &directory_));
    found->packed |= input.packed;
  }
  return source.is_stdin() && stdin_path_ ? look_at_stdin(found) : Ok();
}

Status RunSite::check_not_input(const std::string& path) const {
  for (size_t input = 0; input < listed.size(); ++input)
    RS_RETURN_IF_ERROR(
        check_output(path, job.source_of(input), listed[input].paths, options_.working_directory, directory_));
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
  StatusOr<io::FileStat> stat = directory_.stat(*stdin_path_);
  if (!stat.ok()) return stat.status();
  found->files.push_back({*stdin_path_, *stat});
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

Status RunSite::look_at_sink() {
  job.sink.path = absolute(job.sink.path);
  if (StatusOr<std::string> target = io::follow_links_to_new(job.sink.path); target.ok()) job.sink.path = *target;
  StatusOr<io::FileStat> stat = directory_.stat(job.sink.path);
  if (absl::IsNotFound(stat.status()) || absl::IsFailedPrecondition(stat.status()))
    return look_at_folder(job.sink.path);
  if (absl::IsPermissionDenied(stat.status()))
    return make_error(ErrorId::kOutputDenied,
                      absl::StrCat("could not create the output ", job.sink.path, ": ", stat.status().message()),
                      {{"next", "choose an output in a writable directory"}});
  if (!stat.ok()) return stat.status();
  if (!job.sink.partitions.empty()) return look_at_partitions(*stat);
  if (stat->type == io::FileStat::Type::kDirectory) {
    return make_error(ErrorId::kBadSink, absl::StrCat(job.sink.path, " is a directory"),
                      {{"next", "specify a file in it"}});
  }
  output_exists = true;
  sink_is_stream = stat->type == io::FileStat::Type::kOther;
  if (sink_is_stream && job.sink.parquet)
    return make_error(ErrorId::kBadSink, "parquet: cannot write to a device or a pipe",
                      {{"next", "write to a regular file"}});
  if (!sink_is_stream || !options_.state) return Ok();
  return make_error(
      ErrorId::kStateStdout,
      absl::StrCat("--state guarantees exactly-once output, which is not possible because ", job.sink.path,
                   " is a device or a pipe"),
      {{"next", job.unbounded() ? "write to a regular file, or omit both --state and the sink to use standard output"
                                : "write to a regular file, or omit --state"}});
}

Status RunSite::look_at_partitions(const io::FileStat& root) {
  if (root.type != io::FileStat::Type::kDirectory)
    return make_error(ErrorId::kOutputPath, job.sink.path + " is not a directory, so it cannot hold partitions",
                      {{"next", "choose another output"}});
  const std::string prefix = directory_.real_path(job.sink.path).value_or(job.sink.path) + "/";
  for (const Listed& input : listed)
    for (const InputFile& file : input.files)
      if (directory_.real_path(file.path).value_or(file.path).starts_with(prefix))
        return make_error(ErrorId::kOutputIsInput, "the input " + file.path + " is in the directory of the output",
                          {{"next", "write to another directory"}});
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
  if (job.sink.is_local_file() && !sink_is_stream)
    output_exists =
        job.sink.partitions.empty() ? directory_.stat(job.sink.path).ok() : has_partitions(job.sink.path, &directory_);
  quarantine_exists = !quarantine.empty() && directory_.stat(quarantine).ok();
}

Status RunSite::check_quarantine(const std::string& path) const {
  RS_RETURN_IF_ERROR(check_not_input(path));
  const StatusOr<io::FileStat> stat = directory_.stat(path);
  const bool is_output = job.sink.is_local_file() && absolute(job.sink.path) == path;
  if (!is_output && (!stat.ok() || stat->type == io::FileStat::Type::kRegular)) return look_at_folder(path);
  return make_error(
      ErrorId::kBadSink,
      absl::StrCat(path, " cannot hold quarantined lines: it is ", is_output ? "the output" : "not a regular file"),
      {{"next", "use a separate file: --on-error quarantine:refused.tsv"}});
}

// It is written when the job is done, over what is there.
Status RunSite::look_at_picture() const {
  const std::string path = absolute(options_.picture);
  RS_RETURN_IF_ERROR(check_not_input(path));
  if (!job.sink.is_local_file() || absolute(job.sink.path) != path) return look_at_folder(path);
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
