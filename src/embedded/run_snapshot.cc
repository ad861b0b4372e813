#include "embedded/run_snapshot.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/packed_file.h"
#include "connectors/file/input_digest.h"
#include "embedded/journal/open_journal.h"
#include "embedded/new_layout.h"
#include "embedded/pinned_tables.h"
#include "engine/task/packed_output.h"
#include "io/real/new_file.h"
#include "io/real/processes.h"
#include "io/real/real.h"
#include "lifecycle/rebuild.h"
#include "plan/bind/lookup_tables.h"

namespace rs {
namespace {
Status check_same_content(const std::vector<InputFile>& before, std::vector<InputFile> files,
                          io::Directory* directory) {
  RS_CHECK(before.size() == files.size(), "the files were matched");
  RS_RETURN_IF_ERROR(digest_inputs(&files, directory));
  for (size_t i = 0; i < files.size(); ++i) {
    if (before[i].head_bytes == files[i].head_bytes && before[i].head_crc != files[i].head_crc)
      return snapshot_refused(files[i].path + " has other content than the snapshot's job read",
                              "give the job the same files");
  }
  return Ok();
}

// A member that was appended after plain text or after half a member could never be read, so this reads the whole file.
Status check_ends_with_member(const std::string& path, Packing packing, io::Directory* directory) {
  RS_ASSIGN_OR_RETURN(file, directory->open(path, io::OpenMode::kRead));
  RS_ASSIGN_OR_RETURN(found, packing_of(*file));
  if (found != packing) return other_packing(path, packing);
  const std::unique_ptr<io::File> text = unpacked(std::move(file), packing, path);
  std::string piece(kChunkBytes, '\0');
  for (uint64_t offset = 0;;) {
    const StatusOr<io::ReadResult> read = text->read(offset, piece);
    if (error_id(read.status()) == ErrorId::kInputDamaged) return other_packing(path, packing);
    if (!read.ok() || read->kind != io::ReadResult::Kind::kData) return read.status();
    offset += read->size;
  }
}

// The snapshot's logs become those of layout 0. This thread does the journal's work after each part.
Status copy_logs(const RunSnapshot& snapshot, Incarnation writer, Journal* journal) {
  std::map<uint32_t, std::unique_ptr<Log>> logs;
  for (const LogPart& part : snapshot.job.logs) {
    std::unique_ptr<Log>& log = logs[part.task];
    if (LogContents nothing; !log) {
      RS_ASSIGN_OR_RETURN(opened, journal->open(TaskId(part.task), writer, &nothing, [] {}));
      RS_CHECK(nothing.records.empty(), "the state is new");
      log = std::move(opened);
    }
    RS_ASSIGN_OR_RETURN(bytes, snapshot.read(part.name));
    uint64_t end = 0;
    for (ByteReader in(bytes); !in.done();) {
      const std::string_view record = in.string();
      if (!in.ok() || record.size() > kMaxRecordBytes)
        return make_error(ErrorId::kBadSnapshot, part.name + " of the snapshot is no log");
      end = log->append(std::string(record));
    }
    while (log->durable_end() < end && journal->status().ok()) journal->step();
    RS_RETURN_IF_ERROR(journal->status());
  }
  return Ok();
}

// The lines in which a live table was recognized, such as its header, may be gone by now.
Status keep_live_tables(const StateJob& record, const JobSpec& before, JobSpec* job) {
  for (size_t input = 0; input < std::min(before.inputs(), job->inputs()); ++input) {
    const SourceSpec& old = before.source_of(input);
    SourceSpec& source = job->source_of(input);
    const bool is_same = source.format == old.format && source.codec == old.codec && source.options == old.options;
    if (source.format == TableFormat::kNone || !source.unbounded() || !old.unbounded() || !is_same) continue;
    const StateInput recorded = record.copy_of_input(input);
    RS_ASSIGN_OR_RETURN(table, recorded_table(source.format, recorded.table, recorded.files.size()));
    source.table = std::move(table);
  }
  return Ok();
}
}  // namespace

Status RunSnapshot::restore_tables(const Status& unread, const std::function<void(const std::string&)>& warn,
                                   JobSpec* spec) const {
  if (state && job.definition && !job.restarts_input)
    RS_RETURN_IF_ERROR(keep_live_tables(*state, *job.definition, spec));
  io::MemoryDirectory files;
  for (const auto& [pin, table] : tables) files.put("/table" + pin, table);
  RS_RETURN_IF_ERROR(use_pinned_tables(job.identity, "", &files, warn, spec));
  return std::ranges::all_of(spec->stages, [](const StageSpec& stage) { return !is_lookup(stage) || stage.table; })
             ? Ok()
             : unread;
}

Status continue_inputs(const RunSnapshot& snapshot, const JobSpec& job, const JobIdentity& identity,
                       io::Directory* directory, StateJob* record) {
  StateJob before = snapshot.state.value_or(StateJob());
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    const StateJob::InputFields now = record->input(input);
    ResolvedInput found{now.files, now.config, now.packed};
    RS_RETURN_IF_ERROR(continue_input(snapshot.job, input, source, &found));
    const bool was_local = snapshot.state && snapshot.job.graph.source_of(input).connector != "hydfs";
    if (!source.on_cluster() && source.unbounded()) {
      if (!was_local || identity.sources != snapshot.job.identity.sources)
        return snapshot_refused("the snapshot's job followed other logs",
                                "continue it where it ran, with the same source");
      found.files = before.input(input).files;
    } else if (!source.on_cluster() && was_local) {
      RS_RETURN_IF_ERROR(check_same_content(before.input(input).files, found.files, directory));
    }
    now.files = std::move(found.files);
    now.config = std::move(found.config);
  }
  record->sources = static_cast<uint32_t>(snapshot.job.graph.sources.size());
  record->former_ends = snapshot.job.former_ends;
  return Ok();
}

StatusOr<uint32_t> write_restored_logs(const SnapshotStart& start, const std::string& folder,
                                       io::Directory* directory) {
  for (const TaskSpec& task : start.graph.tasks) {
    if (!task.sink || task.sink->refused || task.sink->mode != SinkMode::kAppend) continue;
    const Packing packing = packing_of_sink(*task.sink, start.graph.rules());
    if (packing != Packing::kNone && directory->stat(task.sink->path).value_or(io::FileStat()).size > 0)
      RS_RETURN_IF_ERROR(check_ends_with_member(task.sink->path, packing, directory));
  }
  RS_ASSIGN_OR_RETURN(journal, OpenJournal::open(folder, directory));
  RS_ASSIGN_OR_RETURN(writer, journal->get()->take_incarnations());
  Scratch scratch(start.scratch);
  LayoutMove move{start.snapshot.job.graph, start.graph, start.origins, 0, Incarnation(writer.value + 1), {}, &scratch};
  // The id of a new view follows from its layout, and a linked log keeps the rows of dropped views. The layouts of this
  // job therefore begin at a random multiple of 4,096, far from those of the job that has made the snapshot.
  if (views_task(start.graph)) move.last_tried = static_cast<uint32_t>(start.graph.job_id >> 45 | 1) << 12;
  move.filled = joins_to_fill(move.before, move.now, start.origins);
  for (const TaskSpec& task : start.graph.tasks) {
    if (!task.sink || task.sink->refused ||
        (task.sink->mode != SinkMode::kAppend && task.sink->mode != SinkMode::kAppendLean))
      continue;
    const io::FileStat output = directory->stat(task.sink->path).value_or(io::FileStat());
    if (output.type == io::FileStat::Type::kRegular) move.sink_offsets[task.sink->branch_id] = output.size;
  }
  const Status copied = copy_logs(start.snapshot, writer, journal->get());
  const StatusOr<uint32_t> layout = copied.ok() ? write_next_layout(move, journal->get()) : copied;
  RS_RETURN_IF_ERROR(journal->close());
  return layout;
}

Status stop_run(const std::string& folder) { return io::order_holder(folder + "/lock", io::ProcessOrder::kEnd); }

Status with_state_logs(const std::string& folder, uint32_t layout, const Graph& graph,
                       const std::function<Status(LogStore*, Incarnation)>& use) {
  RS_CHECK(!graph.tasks.empty(), "a state has a plan");
  const std::unique_ptr<io::Directory> directory = io::real_directory();
  RS_ASSIGN_OR_RETURN(journal, OpenJournal::open(folder, directory.get()));
  RS_ASSIGN_OR_RETURN(reader, journal->get()->take_incarnations());
  LayoutLogs logs(journal->get(), layout, graph);
  return use(&logs, reader);
}

Status create_restored_file(const std::string& path, std::string_view bytes, bool executable) {
  RS_CHECK(path.starts_with('/'), "the caller has resolved the path");
  return io::create_file(path, bytes, executable);
}

Status check_continues_state(const RunOptions& options, StateFolder* state, io::Directory* directory) {
  if (options.snapshot && read_mark(state->path(), StateMark::kRestored, directory) != options.snapshot->id)
    return snapshot_refused("the state " + options.state_name + " exists, and did not begin from this snapshot",
                            "choose another --state, or remove this one with rainstorm state rm");
  if (options.force) return state->clear_mark(StateMark::kHandedOver);
  if (!read_mark(state->path(), StateMark::kHandedOver, directory)) return Ok();
  return snapshot_refused("this state was stopped for a snapshot, and another job may be continuing from that",
                          "use --from-snapshot with a new --state; or, if no job has done so, add --force");
}
}  // namespace rs
