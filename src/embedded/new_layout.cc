#include "embedded/new_layout.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "embedded/linked_log.h"
#include "engine/circuit/members.h"
#include "engine/errors/added_quarantine.h"
#include "engine/framed/operator_work.h"
#include "engine/log/circuit_log.h"
#include "engine/log/task_log.h"
#include "engine/task/backlog.h"
#include "engine/task/fold_work.h"
#include "engine/task/spool.h"
#include "engine/time/stage_time.h"
#include "lifecycle/fill.h"
#include "lifecycle/kept_measures.h"

namespace rs {
namespace {
// The number of a log in the journal has the last bits of its layout, so it is used again after 4,096 layouts.
constexpr uint32_t kLayoutBits = 12, kTaskBits = 32 - kLayoutBits;
constexpr uint32_t kAddedQuarantineLog = (1U << kTaskBits) - 1;
constexpr uint64_t kPendingBytes = 4u << 20;

bool is_of_layout(TaskId in_journal, uint32_t layout) {
  return in_journal.value >> kTaskBits == layout % (1U << kLayoutBits);
}

std::vector<std::vector<TaskId>> task_groups(const Graph& graph) {
  std::vector<std::vector<TaskId>> groups;
  for (uint32_t id = 0; id < graph.tasks.size(); ++id) {
    if (id == 0 || begins_group(graph.tasks[id])) groups.emplace_back();
    groups.back().emplace_back(id);
  }
  return groups;
}

StatusOr<TaskHistory> history_of(TaskId in_journal, Incarnation writer, Journal* journal) {
  LogContents contents{.may_stay_on_disk = true};
  const auto log = journal->open(in_journal, writer, &contents, [] {});
  return log.ok() ? read_history(std::move(contents)) : log.status();
}

// It knows logs by their numbers in the journal.
class LinkedLogs final : public LogStore {
 public:
  explicit LinkedLogs(Journal* journal) : journal_(journal) {}
  StatusOr<std::unique_ptr<Log>> open(TaskId log, Incarnation writer, LogContents* contents,
                                      std::function<void()> woken) override {
    return open_linked_log(journal_, log, writer, contents, std::move(woken));
  }

 private:
  Journal* const journal_;
};

class LayoutWriter {
 public:
  LayoutWriter(const LayoutMove& move, Journal* journal, Epoch last, uint32_t next)
      : move_(move),
        journal_(*journal),
        last_(last),
        old_logs_(journal, move.layout, move.before),
        new_logs_(journal, next, move.now),
        linked_logs_(journal),
        circuits_(&linked_logs_, reader(), [] {}) {}

  Status stage(const std::vector<TaskId>& before, const std::vector<TaskId>& now, uint32_t group) {
    const auto filled = std::ranges::find(move_.filled, group);
    const bool is_replaced = filled != move_.filled.end() && fill_replaces_state(move_.now.tasks[now[0].value]);
    FormerStage former = stage_with_logs(move_.before, is_replaced ? std::vector<TaskId>() : before, last_);
    former.tasks = static_cast<uint32_t>(now.size());
    former.is_sink = keeps_backlog(move_.now.tasks[now[0].value]);
    if (former.is_sink && broken(Variant::kBacklogNotCarried)) former.logs.clear();
    if (filled != move_.filled.end())
      former.fill = old_logs_.in_journal(TaskId(
          static_cast<uint32_t>(move_.before.tasks.size() + static_cast<size_t>(filled - move_.filled.begin()))));
    for (TaskId& log : former.logs) log = old_logs_.in_journal(log);
    if (const std::optional<TaskId> last = move_.now.tasks[now[0].value].circuit) {
      members_[now[0]] = former;
      return now[0] == *last ? circuit(*last) : Ok();
    }
    for (; former.number < now.size(); ++former.number) RS_RETURN_IF_ERROR(task(former, now[former.number]));
    return Ok();
  }

  // A sink that an update has added has no predecessor, and begins after the last epoch.
  Status sink(std::optional<TaskId> before, TaskId now) {
    const SinkSpecPhysical& sink = move_.now.tasks[now.value].sink.value();
    const auto offset = move_.sink_offsets.find(sink.branch_id);
    const bool has_offset = !sink.refused && offset != move_.sink_offsets.end();
    if (!before) return write_synced(now, {.offset = has_offset ? offset->second : 0, .inbox = {.last = last_}});
    const uint64_t old_branch = move_.before.tasks[before->value].sink.value().branch_id;
    if (sink.mode == SinkMode::kToken)  // Its last token is of this epoch or older.
      return write_synced(now, {.tuples = move_.sink_tuples.at(old_branch), .inbox = {.last = last_}});
    RS_ASSIGN_OR_RETURN(history, history_of(old_logs_.in_journal(*before), reader(), &journal_));
    if (!history.synced || history.synced->inbox.last != last_)
      return make_error(ErrorId::kStateDamaged, "the output's log and the stages' logs end at different epochs");
    history.synced->inbox = {.last = last_};
    return write_synced(now, *history.synced);
  }

 private:
  Status task(const FormerStage& former, TaskId id) {
    const TaskSpec& spec = move_.now.tasks[id.value];
    Chain unused(std::span<const OperatorSpecPtr>(), nullptr);
    const auto work = spec.fold ? make_fold_work(spec, &unused, move_.scratch) : nullptr;
    Spool spool(move_.scratch);
    const std::unique_ptr<AggregateState> own_state = work             ? nullptr
                                                      : former.is_sink ? std::make_unique<Backlog>(&spool)
                                                                       : make_task_state(move_.now, id);
    AggregateState* const state = work ? work->state() : own_state.get();
    StageTime time(move_.now, spec);
    if (state != nullptr || time.has_clock()) {
      RS_ASSIGN_OR_RETURN(times, load(former, state));
      RS_RETURN_IF_ERROR(time.inherit(times));
    }
    return write(id, [&](SectionWriter* writer) {
      writer->snapshot_begin();
      if (state != nullptr) RS_RETURN_IF_ERROR(write_groups(state, std::nullopt, writer));
      writer->snapshot(
          {.epoch = last_, .incarnation = move_.writer, .inbox = {.last = last_}, .time = time.for_snapshot()});
      return Ok();
    });
  }

  // Only one member's state is in memory at a time.
  Status circuit(TaskId id) {
    return write(id, [&](SectionWriter* writer) -> Status {
      writer->snapshot_begin();
      for (const TaskId member : members_of(move_.now, id)) {
        const TaskSpec& spec = move_.now.tasks[member.value];
        if (!spec.fold) continue;
        Chain unused(std::span<const OperatorSpecPtr>(), nullptr);
        const auto work = make_fold_work(spec, &unused, move_.scratch);
        RS_RETURN_IF_ERROR(load(members_.at(member), work->state()).status());
        RS_RETURN_IF_ERROR(write_groups(work->state(), member, writer));
      }
      const std::optional<TimeRecord> time = StageTime(move_.now, task_of_circuit(move_.now, id)).for_snapshot();
      writer->snapshot({.epoch = last_, .incarnation = move_.writer, .inbox = {.last = last_}, .time = time});
      return Ok();
    });
  }

  StatusOr<std::vector<FormerTime>> load(const FormerStage& former, AggregateState* state) {
    FormerState former_state(
        former, &linked_logs_, reader(), [] {}, nullptr, &circuits_);
    Status folded;
    do folded = former_state.fold_into(state);
    while (absl::IsUnavailable(folded));  // The journal's logs are open, so this only means that more is to be read.
    RS_RETURN_IF_ERROR(folded);
    return former_state.times();
  }

  // This thread does the journal's work itself whenever it gets ahead, so that the records do not pile up.
  Status write_groups(AggregateState* state, std::optional<TaskId> member, SectionWriter* writer) {
    const auto put = [writer](KeyGroup group, std::string_view payload) { writer->group(group, payload); };
    for (uint64_t bytes = 0;;) {
      RS_ASSIGN_OR_RETURN(done, member ? member_snapshot_step(*member, state, put) : put_groups(state, writer, &bytes));
      while (writer->is_congested(kPendingBytes) && journal_.status().ok()) journal_.step();
      if (done || !journal_.status().ok()) return journal_.status();
    }
  }

  Status write_synced(TaskId task, const SyncedRecord& record) {
    return write(task, [&](SectionWriter* writer) {
      writer->synced(record);
      return Ok();
    });
  }

  // Each task reads the logs that hold its keys, and who opens a log is newer than who did before.
  Incarnation reader() { return Incarnation(move_.writer.value + ++readers_); }

  template <class Put>
  Status write(TaskId task, const Put& put) {
    LogContents nothing;
    RS_ASSIGN_OR_RETURN(log, new_logs_.open(task, move_.writer, &nothing, [] {}));
    RS_CHECK(nothing.records.empty(), "no other layout has records under this number");
    SectionWriter writer(log.get());
    RS_RETURN_IF_ERROR(put(&writer));
    writer.end();
    return Ok();
  }

  const LayoutMove& move_;
  Journal& journal_;
  const Epoch last_;
  uint64_t readers_ = 0;
  LayoutLogs old_logs_, new_logs_;
  LinkedLogs linked_logs_;
  CircuitLogs circuits_;
  std::map<TaskId, FormerStage> members_;  // Those of the circuits whose last operator has not come yet.
};
}  // namespace

bool is_added_quarantine_log(TaskId in_journal) {
  return (in_journal.value & kAddedQuarantineLog) == kAddedQuarantineLog;
}

uint32_t log_of_sink(uint32_t layout, TaskId task) { return layout << kTaskBits | task.value; }

LayoutLogs::LayoutLogs(Journal* journal, uint32_t layout, const Graph& graph)
    : journal_(*journal),
      layout_(layout),
      sources_(static_cast<uint32_t>(graph.sources.size())),
      tasks_(static_cast<uint32_t>(graph.tasks.size())) {
  if (has_added_quarantine(graph)) added_quarantine_ = TaskId(static_cast<uint32_t>(graph.tasks.size() - 1));
}

TaskId LayoutLogs::in_journal(TaskId task) const {
  RS_CHECK(task.value < kAddedQuarantineLog, "a job has fewer tasks");
  if (task == added_quarantine_) task = TaskId(kAddedQuarantineLog);
  return task.value < sources_ ? task : TaskId(layout_ << kTaskBits | task.value);
}

StatusOr<std::unique_ptr<Log>> LayoutLogs::open(TaskId task, Incarnation writer, LogContents* contents,
                                                std::function<void()> woken) {
  return open_linked_log(&journal_, in_journal(task), writer, contents, std::move(woken));
}

Status LayoutLogs::forget_others(Incarnation writer) {
  const std::vector<TaskId> logs = journal_.tasks();
  std::set<TaskId> needed;
  for (const TaskId log : logs) {
    const bool is_of_task = (log.value & kAddedQuarantineLog) < tasks_ || is_added_quarantine_log(log);
    if (log.value >= sources_ && !(is_of_layout(log, layout_) && is_of_task)) continue;
    RS_ASSIGN_OR_RETURN(chain, chain_of_log(log, &journal_));
    needed.insert(chain.begin(), broken(Variant::kLinkedLogForgotten) ? chain.begin() + 1 : chain.end());
  }
  for (const TaskId task : logs) {
    if (needed.contains(task)) continue;
    LogContents unread{.skips_records = true};
    RS_ASSIGN_OR_RETURN(log, journal_.open(task, writer, &unread, [] {}));
    log->trim(journal_.row_of(task).end);
  }
  return Ok();
}

// A change that was cut off may have left logs under the next numbers. They are deleted when the job runs again.
StatusOr<uint32_t> next_free_layout(uint32_t after, const Graph& before, const Journal& journal) {
  std::vector<TaskId> logs = journal.tasks();
  std::erase_if(logs, [&before](TaskId log) { return log.value < before.sources.size(); });
  for (uint32_t next = after + 1; next < after + (1U << kLayoutBits); ++next)
    if (std::ranges::none_of(logs, [next](TaskId log) { return is_of_layout(log, next); })) return next;
  return make_error(ErrorId::kJobChanged, "too many changes of this state have been interrupted",
                    {{"next", "run its current job once, and then repeat the change"}});
}

namespace {
Status run_fill(const LayoutMove& move, Journal* journal) {
  LayoutLogs logs(journal, move.layout, move.before);
  const TaskId first_log(static_cast<uint32_t>(move.before.tasks.size()));
  FillSetup setup{move.before, move.now, move.origins, move.filled, &logs, first_log, move.writer, move.scratch};
  if (move.warn) setup.warn = move.warn;
  Fill fill(std::move(setup));
  while (!move.is_cancelled || !move.is_cancelled()) {
    RS_ASSIGN_OR_RETURN(step, fill.step());
    if (step == io::Wake::Kind::kDone) return Ok();
    if (step == io::Wake::Kind::kIdle) journal->step();
  }
  return absl::CancelledError("the update was cancelled");
}
}  // namespace

StatusOr<uint32_t> write_next_layout(LayoutMove move, Journal* journal) {
  if (!move.filled.empty()) {
    RS_RETURN_IF_ERROR(run_fill(move, journal));
    failpoint("layout.filled");
    move.writer = Incarnation(move.writer.value + 1);
  }
  RS_ASSIGN_OR_RETURN(next, next_free_layout(std::max(move.layout, move.last_tried), move.before, *journal));
  RS_RETURN_IF_ERROR(write_other_logs(move, next, journal));
  return next;
}

Status write_other_logs(const LayoutMove& move, uint32_t next, Journal* journal) {
  RS_CHECK(move.before.sources == move.now.sources, "the sources keep their logs");
  RS_ASSIGN_OR_RETURN(pacer, history_of(move.before.sources[0], move.writer, journal));
  if (pacer.sources.empty()) return Ok();  // nothing was committed yet
  const auto before = task_groups(move.before), now = task_groups(move.now);
  RS_CHECK(move.origins.size() == now.size(), "each group was compared");
  LayoutWriter writer(move, journal, pacer.sources.back().record.epoch, next);
  for (uint32_t group = 0; group < now.size(); ++group) {
    if (move.written_groups.contains(group)) continue;
    const std::optional<uint32_t> origin = move.origins[group];
    const TaskKind kind = move.now.tasks[now[group][0].value].kind;
    const bool has_state = kind == TaskKind::kDurable || keeps_backlog(move.now.tasks[now[group][0].value]);
    if (has_state)
      RS_RETURN_IF_ERROR(writer.stage(origin ? before[*origin] : std::vector<TaskId>(), now[group], group));
    if (has_state || kind != TaskKind::kSink || !has_own_log(move.now, now[group][0])) continue;
    RS_RETURN_IF_ERROR(writer.sink(origin ? std::optional(before[*origin][0]) : std::nullopt, now[group][0]));
  }
  return Ok();
}
}  // namespace rs
