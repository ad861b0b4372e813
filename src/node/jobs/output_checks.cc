#include "node/jobs/output_checks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/hydfs/lookup.h"
#include "connectors/partitioned/partitioning.h"

namespace rs {
namespace {
bool is_missing_target(const Status& status) {
  return error_id(status) == ErrorId::kFileMissing || error_id(status) == ErrorId::kStreamMissing;
}

Status check_stream_is_empty(const std::string& name, Resolver* resolver) {
  const auto stream = resolver->ask<storage::Info>(storage::Stat{{storage::Target::Kind::kStream, name}});
  if (!stream.ok()) return is_missing_target(stream.status()) ? Ok() : stream.status();
  if (stream->range.first == stream->range.end) return Ok();
  return make_error(ErrorId::kOutputExists, absl::StrCat("stream:", name, " holds earlier results"),
                    {{"why", "a stream is never replaced, because others may be reading or writing it"},
                     {"next", absl::StrCat("remove it with rainstorm stream rm ", name, ", or write to another one")}});
}

Status check_no_writer(const FreshStart& start, const std::string& file) {
  for (const auto& [id, job] : start.jobs.all()) {
    const JobRecord& record = job.record;
    const bool writes = record.output == file || record.output == start.sink.path;
    if (has_ended(record.state) || record.sink != start.sink.scheme || !writes) continue;
    return make_error(ErrorId::kOutputBusy, absl::StrCat("job ", id, " is writing to hydfs:", record.output),
                      {{"next", absl::StrCat("stop it with rainstorm stop ", id, ", or write to another file")}});
  }
  return Ok();
}
}  // namespace

StatusOr<std::vector<storage::FileChange>> outputs_to_replace(const FreshStart& start, Resolver* resolver) {
  RS_CHECK(start.sink.on_cluster(), "an output that only the submitter sees is always new");
  const std::string& path = start.sink.path;
  std::vector<storage::FileChange> doomed;
  if (start.sink.scheme != "hydfs") {
    RS_RETURN_IF_ERROR(check_stream_is_empty(path, resolver));
    return doomed;
  }
  const bool is_partitioned = !start.sink.partitions.empty();
  RS_ASSIGN_OR_RETURN(found, look_up_files(is_partitioned ? path + "/" : path, resolver));
  for (const storage::FileChange& file : found) {
    const bool is_result = is_partitioned ? is_partition_file(file.name, path.size())
                                          : !path.ends_with('/') || file.name.starts_with(path + "part-");
    if (!is_result || (file.size == 0 && !start.replaces_job)) continue;
    if (std::ranges::count(start.inputs, file.name, &InputFile::path) > 0)
      return make_error(ErrorId::kOutputIsInput, absl::StrCat(file.name, " is both an input and the output"),
                        {{"next", "write to another file"}});
    if (file.size > 0 && !start.overwrite)
      return make_error(ErrorId::kOutputExists, absl::StrCat("hydfs:", file.name, " holds earlier results"),
                        {{"next", "add --overwrite to replace them, or write to another file"}});
    RS_RETURN_IF_ERROR(check_no_writer(start, file.name));
    doomed.push_back(file);
  }
  return doomed;
}

Status check_outputs_remain(const SubmittedJob& job, Resolver* resolver) {
  std::vector<storage::Target> targets;
  for (uint32_t id = 0; id < job.graph.tasks.size(); ++id) {
    const std::optional<SinkSpecPhysical>& sink = job.graph.tasks[id].sink;
    const JobOutput* const file = output_of(job, TaskId(id));
    if (file != nullptr && file->file != Uuid())
      targets.push_back({storage::Target::Kind::kFile, file->name, file->file});
    else if (sink && !writes_file(job.graph.tasks[id]) && sink->partitioning.empty() &&
             find_sink(sink->connector)->close != nullptr)
      targets.push_back(*storage::target_of(find_sink(sink->connector)->close(*sink, {})));
  }
  for (const storage::Target& target : targets) {
    const Status found = resolver->ask<storage::Info>(storage::Stat{target}).status();
    if (found.ok()) continue;
    if (!is_missing_target(found)) return found;
    return make_error(
        ErrorId::kNotResumable,
        absl::StrCat("job ", job.id, " cannot be resumed: its output ", target.name, " was removed or replaced"),
        {{"next", "to start over, repeat the submit command; for a named job, add --fresh"}});
  }
  return Ok();
}
}  // namespace rs
