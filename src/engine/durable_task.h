// A DURABLE task (E4): an aggregate, a batch program or an operator. One append commits an epoch with its state
// changes, outputs, input digests and final flags. The outputs are released when that append is durable.
#pragma once
#include <deque>
#include <optional>

#include "engine/chunk_router.h"
#include "engine/stateful_operator.h"
#include "engine/task.h"
#include "engine/task_log.h"

namespace rs {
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

  std::unique_ptr<StatefulOperator> make_work();
  // An operator works on the next epoch while the last commit is being synced, since its process would otherwise idle.
  bool is_operator() const { return spec().program && spec().program->framed; }
  Status run_epoch(io::Wake* wake);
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
  bool has_run_ = false;                           // The closing epoch only waits for its commit.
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
