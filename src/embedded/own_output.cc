#include "embedded/own_output.h"

#include "connectors/file/file_writer.h"
#include "connectors/partitioned/partition_writer.h"
#include "embedded/sink_log.h"
#include "io/path.h"

namespace rs {
namespace {
Status note(const std::string& path, OutputFile which, StateFolder* state, io::Directory* directory) {
  const StatusOr<std::optional<OutputRecord>> noted = state->output(which);
  if (!noted.ok() || *noted) return noted.status();
  const bool is_partitioned = directory->stat(path).value_or(io::FileStat()).type == io::FileStat::Type::kDirectory;
  if (!is_partitioned) RS_RETURN_IF_ERROR(directory->open(path, io::OpenMode::kCreate).status());
  RS_ASSIGN_OR_RETURN(stat, directory->stat(path));
  // A state writes nothing before it has noted its output, so any content belongs to somebody else.
  if (is_partitioned ? has_partitions(path, directory) : stat.size > 0) return Ok();
  RS_RETURN_IF_ERROR(directory->sync(io::folder_of(path)));
  return state->save_output(which, {stat.inode});
}

bool appended_to(const io::FileStat& found, OutputFile which, StateFolder* state) {
  const StatusOr<std::optional<OutputRecord>> noted = state->output(which);
  if (!noted.ok()) return false;
  return *noted ? (*noted)->inode == found.inode : found.size == 0;  // killed before it noted what it made
}
}  // namespace

Status note_output(const StateJob& record, StateFolder* state, io::Directory* directory) {
  if (!record.quarantine.empty())
    RS_RETURN_IF_ERROR(note(record.quarantine, {.is_quarantine = true}, state, directory));
  for (const StateSink& sink : record.sinks())
    if (!sink.final_values && !sink.path.empty())
      RS_RETURN_IF_ERROR(note(sink.path, {.sink = sink.id}, state, directory));
  return Ok();
}

bool wrote_output(const StateSink& sink, StateFolder* state, io::Directory* directory) {
  const StatusOr<io::FileStat> found = directory->stat(sink.path);
  if (found.ok() && found->type == io::FileStat::Type::kDirectory) {
    const std::optional<OutputRecord> noted = state->output({.sink = sink.id}).value_or(std::nullopt);
    return noted && noted->inode == found->inode;
  }
  if (!found.ok() || found->type != io::FileStat::Type::kRegular) return false;
  if (!sink.final_values)  // a new file may have got the inode of one that was removed
    return appended_to(*found, {.sink = sink.id}, state) &&
           found->size >= synced_length(state->path(), sink.log, directory);
  const std::optional<FinalRecord> result = final_result(state->path(), sink.log, directory);
  return result && result->inode == found->inode && result->length == found->size;
}

bool wrote_quarantine(const StateJob& record, StateFolder* state, io::Directory* directory) {
  const StatusOr<io::FileStat> found = directory->stat(record.quarantine);
  return !record.quarantine.empty() && found.ok() && found->type == io::FileStat::Type::kRegular &&
         appended_to(*found, {.is_quarantine = true}, state);
}

void remove_kept_result(const StateJob& record, io::Directory* directory) {
  for (const StateSink& sink : record.sinks())
    if (!sink.path.empty()) remove_unpublished(sink.path, record.job_id, directory);
}
}  // namespace rs
