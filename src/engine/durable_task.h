// A DURABLE task (E4): an aggregate, or a program that runs once for each epoch. One append commits an epoch: state
// changes, outputs, input digests and final flags; what it made leaves when that append is durable.
#pragma once
#include <deque>
#include <optional>

#include "engine/bisection.h"
#include "engine/chunk_router.h"
#include "engine/stateful_operator.h"
#include "engine/task.h"
#include "engine/task_log.h"

namespace rs {
struct ProgramPolicy {
  bool tries_borders = true;  // engine/border_check.h
  int tries = kProgramTries;  // of a whole batch
  ProgramLimits limits = {};
  uint64_t output_bytes = UINT64_MAX;  // The most that one batch may yield.
  ChunkRouter* quarantine = nullptr;   // Takes the lines on which the program fails. Null: they fail the task.
  uint32_t stage = 1;                  // Its number in the job as that was written.
};
ProgramPolicy program_policy(const Graph& graph, TaskId task, const TaskWorld& world, ChunkRouter* router);
std::unique_ptr<StatefulOperator> make_program_work(const TaskSpec& spec, Chain* chain, io::Children* children,
                                                    io::Clock* clock, const ProgramPolicy& policy = {});

class DurableTask : public Task, ChunkSink {
 public:
  DurableTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world, std::function<void()> woken);

 private:
  struct Commit {  // on its way to the disk
    Epoch epoch;
    uint64_t position = 0;
  };

  Status recover(LogContents&& contents) override;
  StatusOr<io::Wake> work() override;
  bool finished() const override { return outbox_.drained(); }
  void inbox_chunk(size_t in, Chunk chunk) override;
  void inbox_discard() override;
  void outbox_acknowledged(Epoch epoch) override;
  void made(size_t out, Chunk chunk) override;

  Status take_over();
  Status restore_outputs(LoggedEpoch* logged);
  Status restore_state(size_t pieces);
  void count_state();
  bool settle();  // commits that have become durable
  void commit();
  void remember_digests(SectionWriter* writer);
  void snapshot();
  void write_snapshot(const InboxState& inbox);
  void trim();

  ChunkRouter router_;
  Chain chain_;
  std::unique_ptr<StatefulOperator> work_;
  std::deque<std::string> unfolded_;  // what the log holds of the state, and the state not yet
  std::optional<ClosedEpoch> closing_;
  std::vector<std::pair<size_t, Chunk>> outputs_;  // of the closing epoch
  std::optional<Commit> commit_;
  std::deque<std::pair<Epoch, uint64_t>> positions_;  // epoch, first record
  uint64_t snapshot_position_ = 0;                    // of the last one that is durable
  Epoch snapshot_epoch_;
  std::optional<Commit> snapshotting_;
  uint64_t snapshot_first_ = 0, snapshot_bytes_ = 0;
  std::optional<FormerState> former_;  // while it is read
};
}  // namespace rs
