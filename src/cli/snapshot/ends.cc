#include "cli/snapshot/ends.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/packed_file.h"
#include "connectors/external/resolve.h"
#include "connectors/storage_client.h"
#include "embedded/external_ends.h"
#include "embedded/source_facts.h"
#include "format/table/record_view.h"
#include "lifecycle/log_copy.h"
#include "plan/sample/cluster_table.h"

namespace rs {
namespace {
using TargetKind = storage::Target::Kind;
constexpr size_t kMostCheckedFiles = 16;  // The limit applies to each followed name, and to each input.
constexpr uint64_t kHeadBytes = 64 << 10;

// Files whose names begin with a dot or an underscore are a writer's own.
uint64_t local_bytes(const std::string& path, io::Directory* directory) {
  const io::FileStat file = directory->stat(path).value_or(io::FileStat());
  if (file.type != io::FileStat::Type::kDirectory) return file.type == io::FileStat::Type::kRegular ? file.size : 0;
  uint64_t bytes = 0;
  for (const std::string& name : directory->list(path).value_or(std::vector<std::string>()))
    if (name[0] != '.' && !(name[0] == '_' && name.find("rainstorm") != name.npos))
      bytes += local_bytes(absl::StrCat(path, "/", name), directory);
  return bytes;
}

StatusOr<std::optional<uint64_t>> measure_output(const SinkSpec& sink, const JobEnds& ends) {
  if (sink.is_external()) {
    RS_CHECK(sink.connector().external != nullptr, "an external sink has its functions");
    const ExternalSink& connector = *sink.connector().external;
    const ExternalAccess access = own_access(nullptr);
    if (!connector.is_linked(access.libraries)) return not_linked(sink.scheme);
    if (connector.measure == nullptr) return std::nullopt;
    RS_ASSIGN_OR_RETURN(url, parse_url(sink.scheme, sink.path));
    StatusOr<std::optional<uint64_t>> size = connector.measure({.url = url, .settings = sink.settings}, access);
    const bool may_be_down = ends.job.any_sink(&SinkSpec::is_view);  // See I5.
    return may_be_down && error_id(size.status()) == ErrorId::kServerAway ? std::nullopt : size;
  }
  if (sink.is_view()) return 0;
  if (!sink.on_cluster())
    return sink.is_local_file() && ends.reads_local_outputs ? local_bytes(sink.path, ends.directory) : 0;
  if (sink.scheme == "stream") {
    const StatusOr<storage::Info> info = reply_as<storage::Info>(ends.cluster(storage::Stat{{.name = sink.path}}));
    if (!info.ok() && !absl::IsNotFound(info.status())) return info.status();
    return info.ok() ? info->range.end : 0;
  }
  const auto listed = reply_as<storage::FileChanges>(
      ends.cluster(storage::ListFiles{sink.path + (sink.partitions.empty() ? "" : "/")}));
  if (!listed.ok()) return absl::IsNotFound(listed.status()) ? StatusOr<std::optional<uint64_t>>(0) : listed.status();
  uint64_t bytes = 0;
  for (const storage::FileChange& file : listed->files) bytes += file.size;
  return bytes;
}

StatusOr<std::string> read_start(io::File* file, uint64_t bytes) {
  std::string head(bytes, '\0');
  size_t filled = 0;
  while (filled < bytes) {
    RS_ASSIGN_OR_RETURN(read, file->read(filled, std::span(head).subspan(filled)));
    if (read.kind != io::ReadResult::Kind::kData) break;
    filled += read.size;
  }
  head.resize(filled);
  return head;
}

StatusOr<std::string> read_head(const JobEnds& ends, const InputFile& file, bool is_local) {
  RS_CHECK(!is_local || ends.directory != nullptr, "a job on a cluster has no local input");
  const uint64_t bytes = std::min(file.at_start.size, kHeadBytes);
  if (!is_local) return read_stored({TargetKind::kFile, file.path, file.id}, 0, bytes, ends.cluster);
  RS_ASSIGN_OR_RETURN(opened, ends.directory->open(file.path, io::OpenMode::kRead));
  return read_start(opened.get(), bytes);
}

// `submit` uploads a local file as decoded text, with one record in each line. A job on a cluster has read only that.
StatusOr<std::string> read_head_of_upload(const JobEnds& ends, size_t input, size_t index, const std::string& path,
                                          bool has_reading) {
  JobSpec job = ends.job;
  const SourceSpec& source = job.source_of(input);
  if (source.format != TableFormat::kNone && !source.table)
    RS_RETURN_IF_ERROR(inspect_input(input, {.files = ends.directory}, &job).status());
  RS_ASSIGN_OR_RETURN(opened, ends.directory->open(path, io::OpenMode::kRead));
  std::unique_ptr<io::File> text =
      as_text(std::move(opened), path, "FILE", nullptr, has_reading && source.table ? source.table->reading : "");
  if (source.table && index < source.table->files.size())
    text = record_view(std::move(text), source.table->files[index]);
  return read_start(text.get(), kHeadBytes);
}

Status check_same_heads(const Snapshot& snapshot, const JobEnds& ends, size_t input) {
  std::multiset<InputHead> wanted;
  std::ranges::copy_if(snapshot.heads, std::inserter(wanted, wanted.end()),
                       [input](const InputHead& head) { return head.input == input; });
  const SourceSpec& source = ends.job.source_of(input);
  if (wanted.empty() || !reads_fixed_files(source.scheme)) return Ok();
  RS_CHECK(source.on_cluster() || source.connector().list != nullptr, "a local source lists its files");
  std::vector<InputFile> files;
  if (source.on_cluster()) {
    RS_ASSIGN_OR_RETURN(listed, list_cluster_files(source, ends.cluster));
    files = std::move(listed);
  } else {
    RS_ASSIGN_OR_RETURN(listed, source.connector().list(source, *ends.directory));
    for (const InputPath& each : listed) files.push_back({.path = each.path, .at_start = each.stat});
  }
  const auto recognize = [&wanted](std::string_view head) {
    return std::erase_if(wanted, [head](const InputHead& each) {
             return checksum_text(head.substr(0, each.bytes)) == each.checksum;
           }) > 0;
  };
  std::string unknown;
  for (size_t i = 0; i < files.size() && !wanted.empty(); ++i) {
    RS_ASSIGN_OR_RETURN(head, read_head(ends, files[i], !source.on_cluster()));
    bool is_known = recognize(head);
    for (const bool has_reading : {true, false})  // The jobs of 0.4.0 have none.
      if (!is_known && !source.on_cluster())
        is_known = recognize(read_head_of_upload(ends, input, i, files[i].path, has_reading).value_or(""));
    if (!is_known && unknown.empty()) unknown = files[i].path;
  }
  if (wanted.empty()) return Ok();
  return snapshot_refused(unknown.empty() ? "an input file that the snapshot's job read is missing"
                                          : unknown + " has other content than the file that the snapshot's job read",
                          "give the job the same files");
}

std::string output_label(const SinkSpec& sink) {
  return sink.is_stdout() ? "standard output" : sink.scheme + ":" + sink.path;
}

// Returns the sinks in whose backlogs the snapshot has rows.
StatusOr<std::vector<const TaskSpec*>> sinks_with_waiting_rows(const Snapshot& snapshot) {
  std::map<uint32_t, std::vector<std::string>> backlogs;
  for (const LogPart& part : snapshot.job.logs) {
    if (!keeps_backlog(snapshot.job.graph.tasks.at(part.task))) continue;
    RS_ASSIGN_OR_RETURN(bytes, snapshot.read(part.name));
    backlogs[part.task].push_back(std::move(bytes));
  }
  std::vector<const TaskSpec*> sinks;
  for (const auto& [task, parts] : backlogs) {
    RS_ASSIGN_OR_RETURN(rows, waiting_rows(parts));
    if (rows > 0) sinks.push_back(&snapshot.job.graph.tasks[task]);
  }
  return sinks;
}

Status output_advanced(const Snapshot& snapshot, const SinkSpec& sink, const std::string& how) {
  return make_error(ErrorId::kOutputAdvanced, output_label(sink) + " " + how,
                    {{"snapshot", "of " + snapshot.label + ", taken at " + snapshot.taken},
                     {"next",
                      "use a newer snapshot; or repeat the job after the options with a new output; or add "
                      "--repeat-rows to write those rows again"}});
}
}  // namespace

StatusOr<std::vector<std::optional<uint64_t>>> measure_outputs(const JobEnds& ends) {
  std::vector<std::optional<uint64_t>> sizes;
  for (const uint32_t branch : ends.job.sinks()) {
    const StatusOr<std::optional<uint64_t>> size = measure_output(ends.job.sink_of(branch), ends);
    const bool may_be_down = storage::is_transient(size.status()) && ends.job.any_sink(&SinkSpec::is_view) &&
                             !ends.job.sink_of(branch).is_external();  // See I5.
    if (!may_be_down) RS_RETURN_IF_ERROR(size.status());
    sizes.push_back(size.value_or(std::nullopt));
  }
  return sizes;
}

StatusOr<std::vector<InputId>> find_input_ids(const JobEnds& ends, const Graph& graph) {
  std::vector<InputId> input_ids;
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const SourceBinding& source = graph.source_of(input);
    for (const std::string& name : source.names) {
      if (source.connector == "stream") {
        RS_ASSIGN_OR_RETURN(info, reply_as<storage::Info>(ends.cluster(storage::Stat{{.name = name}})));
        input_ids.push_back({{TargetKind::kStream, name, info.id}, input});
      } else if (source.connector == "tail:hydfs") {
        RS_ASSIGN_OR_RETURN(listed, reply_as<storage::FileChanges>(ends.cluster(storage::ListFiles{name})));
        for (const storage::FileChange& file :
             std::span(listed.files).last(std::min(listed.files.size(), kMostCheckedFiles)))
          input_ids.push_back({{TargetKind::kFile, file.name, file.id}, input});
      }
    }
  }
  return input_ids;
}

StatusOr<std::vector<InputHead>> checksum_heads(const JobEnds& ends, const Graph& graph) {
  std::vector<InputHead> heads;
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const std::string& scheme = graph.source_of(input).connector;
    const std::span<const InputFile> files = graph.files_of(input);
    for (const InputFile& file :
         files.first(reads_fixed_files(scheme) ? std::min(files.size(), kMostCheckedFiles) : 0)) {
      const StatusOr<std::string> head = read_head(ends, file, scheme != "hydfs");
      if (head.ok()) heads.push_back({input, head->size(), checksum_text(*head)});
      if (!head.ok() && !absl::IsNotFound(head.status())) return head.status();
    }
  }
  return heads;
}

Status check_same_inputs(const Snapshot& snapshot, const JobEnds& ends) {
  for (size_t input = 0; input < ends.job.inputs(); ++input)
    RS_RETURN_IF_ERROR(check_same_heads(snapshot, ends, input));
  std::map<size_t, std::string> replaced;
  for (const auto& [target, input] : snapshot.input_ids) replaced[input] = target.name;
  for (const auto& [target, input] : snapshot.input_ids) {
    const Status found = ends.cluster(storage::Stat{target}).status();
    if (found.ok()) replaced.erase(input);
    if (!found.ok() && !absl::IsNotFound(found)) return found;
  }
  if (replaced.empty()) return Ok();
  return snapshot_refused("this cluster does not have the " + replaced.begin()->second +
                              " that the snapshot's job read, so its position there is lost",
                          "add --restart-input to keep the state and read this cluster's input as a new job would");
}

Status check_backlogs_fit_cluster(const Snapshot& snapshot) {
  RS_ASSIGN_OR_RETURN(waiting, sinks_with_waiting_rows(snapshot));
  const auto sink = std::ranges::find_if(waiting, [](const TaskSpec* task) { return writes_to_cluster(*task); });
  if (sink == waiting.end()) return Ok();
  return snapshot_refused("rows are waiting for " + (*sink)->sink->connector + ":" + (*sink)->sink->path +
                              ", and a job on a cluster keeps no backlog for that sink",
                          "continue the snapshot with --state until the sink has them, and then take another one");
}

StatusOr<std::vector<std::string>> check_outputs_unchanged(const Snapshot& snapshot, const JobEnds& ends,
                                                           bool may_repeat) {
  RS_ASSIGN_OR_RETURN(sizes, measure_outputs(ends));
  if (sizes.size() != snapshot.outputs.size())
    return snapshot_refused("this job has other branches than the snapshot's job", "continue the job as it was");
  RS_ASSIGN_OR_RETURN(waiting, sinks_with_waiting_rows(snapshot));
  std::vector<std::string> warnings;
  for (size_t i = 0; i < sizes.size(); ++i) {
    const SinkSpec& sink = ends.job.sink_of(ends.job.sinks()[i]);
    const std::optional<uint64_t> before = snapshot.outputs[i], now = sizes[i];
    if (now == 0U && (before != 0U || sink.is_stdout()))
      warnings.push_back(output_label(sink) + " is empty, and gets only the rows after the snapshot of " +
                         snapshot.taken);
    // Its output may have got some of those rows just before the job stopped.
    const auto has_scheme = [&sink](const TaskSpec* task) { return task->sink->connector == sink.scheme; };
    const bool was_behind = now.has_value() && std::ranges::any_of(waiting, has_scheme);
    if (now == 0U || (snapshot.is_exact && now == before && !was_behind)) continue;
    const std::string how =
        now && before && *now < *before
            ? "is smaller than the output was at the snapshot, so rows may be missing or repeated"
        : was_behind && snapshot.is_exact ? "may have some of the rows that were waiting for it at the snapshot"
        : snapshot.is_exact               ? "has changed since the snapshot, so rows would be repeated"
                                          : "may have rows from after the snapshot, which was taken without --stop";
    if (!may_repeat) return output_advanced(snapshot, sink, how);
    warnings.push_back(output_label(sink) + " " + how);
  }
  return warnings;
}
}  // namespace rs
