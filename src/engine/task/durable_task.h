// A DURABLE task (E4): an aggregate, a circuit, a batch program, an operator or a sink with a backlog. One logical
// append commits an epoch with its state changes, outputs, input digests, final flags and watermarks. The outputs are
// released when that append is durable. Large epochs, commits and snapshots are handled in steps. Recovery is in
// durable_recovery.cc.
#pragma once
#include <deque>
#include <optional>

#include "engine/log/circuit_log.h"
#include "engine/log/state_replay.h"
#include "engine/log/task_log.h"
#include "engine/task/chunk_router.h"
#include "engine/task/fold_work.h"
#include "engine/task/kept_layout.h"
#include "engine/task/repair.h"
#include "engine/task/stateful_operator.h"
#include "engine/task/task.h"
#include "engine/time/stage_time.h"

namespace rs {
class BacklogSink;
class Circuit;

class DurableTask : public Task, ChunkSink {
 public:
  DurableTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world, std::function<void()> woken);
  Chain* chain(size_t number) override { return number == 0 ? &chain_ : router_.fork_chain(number); }
  Chain* chain_of_member(TaskId member, size_t number) override;
  const TaskCounters& counters_of(TaskId member) const override;
  void release_states(KeptLayout* kept) override;
  void take_states(KeptLayout* kept) override;

 private:
  struct Commit {  // on its way to the disk
    Epoch epoch;
    uint64_t position = 0;
  };
  using Chunks = std::deque<std::pair<size_t, Chunk>>;  // Each with the index of its channel.
  // An epoch from the end of its input until its commit has been appended.
  struct Closing {
    enum class Phase { kFeed, kRun, kLogChanges, kLogOutputs };
    ClosedEpoch epoch;
    Phase phase = Phase::kFeed;
    Chunks input = {};      // What the operator has not been given yet.
    ClosedEpoch part = {};  // What the operator is told about the part that it has.
    Chunks outputs = {};
    std::optional<SectionWriter> writer = {};
    size_t logged = 0;     // The number of changes or outputs that this phase has written.
    uint32_t flushes = 0;  // Of the combiner.
    size_t parts = 0;      // The operator has been given so many.
    bool has_more_parts = false;
  };
  struct Snapshotting {  // While its sections are being written.
    SectionWriter writer;
    InboxState inbox;
    std::optional<TimeRecord> time;
    std::shared_ptr<AggregateState> copy = nullptr;  // Without a copy of the state, no epoch closes.
    uint64_t bytes = 0;
  };
  struct Recovery {
    std::optional<HistoryReader> reader;
    std::optional<TaskHistory> history;
    std::optional<CircuitLogs> former_circuits;
    std::optional<FormerState> former;
    std::optional<InboxState> inbox;  // Set once the history has been applied.
    bool skips_former = false;
    std::optional<KeptTask> kept;         // It takes the place of the history.
    std::vector<StoredPtr> kept_entries;  // See KeptOperator::entries.
  };

  Status recover(LogContents&& contents) override;
  StatusOr<io::Wake> work() override;
  // A circuit may have no receiver that waits for it, and must first show its views again (V2).
  bool finished() const override { return outbox_.drained() && (circuit_ == nullptr || replay_.done()); }
  std::optional<Deadline> deadline(const Deadline& later) override;
  void control(const Message& message) override;
  void note_stopped() override;
  void note_settled() override;
  void inbox_chunk(size_t in, Chunk chunk) override;
  void inbox_discard() override;
  void outbox_acknowledged(Epoch epoch) override;
  void made(size_t out, Chunk chunk) override;
  void quarantined() override { counters_.quarantined_rows.add(1); }

  std::unique_ptr<StatefulOperator> make_work();
  // An operator works on the next epoch while the last commit is being synced, since its process would otherwise idle.
  bool is_operator() const { return spec().program && spec().program->framed; }
  // Otherwise the operator collects it.
  bool holds_input() const { return takes_parts() || by_partition_ || !spec().input_repair.empty(); }
  bool takes_parts() const { return spec().fold || backlog_ != nullptr; }  // It can get a large epoch in parts.

  Status recover_later();
  Status take_over();
  Status fold_former_state();
  StatusOr<InboxState> restore_history(TaskHistory* history);
  StatusOr<InboxState> restore_kept();
  void restore_outputs(const EpochRecord& record, Chunks outputs);
  Status restore_state(size_t bytes);
  Status recompute_finals();

  Status deliver(io::Wake* wake);
  bool can_close_epoch() const;
  void close_epoch();
  Status advance_epoch(io::Wake* wake);
  Status feed();
  void describe_part(bool continues_partition);
  StatusOr<bool> run(io::Wake* wake);
  bool log_changes();
  StatusOr<bool> log_outputs();
  bool outputs_follow_from_state() const;
  void commit();
  void remember_digests(SectionWriter* writer);
  void count_own_state();
  Status note_durable();
  bool settle();  // commits that have become durable
  void snapshot();
  void begin_snapshot(const InboxState& inbox, std::shared_ptr<AggregateState> copy = nullptr);
  std::shared_ptr<AggregateState> copy_of_state();
  void continue_snapshot();
  bool is_stopped_by_snapshot() const { return unwritten_ && unwritten_->copy == nullptr; }
  // The sections of a snapshot must not come between those of an epoch.
  bool may_continue_snapshot() const { return unwritten_ && !(closing_ && closing_->writer); }
  bool is_congested(const SectionWriter& writer) const { return writer.is_congested(spool_.limit_bytes()); }
  bool is_snapshot_congested() const;
  bool is_idle() const { return !closing_ && !commit_ && replay_.done() && time_ns_ != 0; }
  uint64_t log_bytes_while_spilled() const;
  void trim();

  ChunkRouter router_;
  Chain chain_;
  InputRepair input_repair_{spec(), &router_};
  const bool by_partition_;  // The input carries partitions, and the operator gets one at a time (T7).
  StageTime time_;
  Circuit* circuit_ = nullptr;  // It is work_, if the task runs a circuit. Its members then count the rows and states.
  BacklogSink* backlog_ = nullptr;  // It is work_, if the task is a sink.
  OperatorSpecPtr kept_spec_;       // A state that was taken over may refer to it.
  std::unique_ptr<StatefulOperator> work_;
  Recovery recovery_;
  StateReplay replay_;  // What the log holds of the state, and the state not yet.
  Chunks open_;         // The open epoch, if holds_input().
  std::optional<Closing> closing_;
  std::optional<Commit> commit_;
  std::deque<std::pair<Epoch, uint64_t>> positions_;  // epoch, first record
  uint64_t snapshot_position_ = 0;                    // of the last one that is durable
  Epoch snapshot_epoch_;
  std::deque<uint64_t> older_snapshots_;  // Where those begin that unacknowledged epochs keep in the log.
  std::optional<Snapshotting> unwritten_;
  std::optional<Commit> snapshotting_;
  uint64_t snapshot_first_ = 0, snapshot_bytes_ = 0;
  double snapshot_share_ = 1;   // The size of the last snapshot, divided by that of its state in memory.
  uint64_t logged_bytes_ = 0;   // Since the last snapshot.
  std::string row_error_;       // The one that has been reported.
  int64_t time_ns_ = 0;         // Of the last epoch. It is 0 if this process has committed none.
  bool has_committed_ = false;  // In this incarnation.
  bool is_suspended_ = false;   // See StatefulOperator::suspend().
};
}  // namespace rs
