// One operator of a circuit, with its chain and its outputs. It does for that operator what a DURABLE task does, but
// has no channels and no log.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/metrics.h"
#include "engine/task/chunk_router.h"
#include "engine/task/spool.h"
#include "engine/task/stateful_operator.h"

namespace rs {
class JobEvents;

class CircuitMember final : ChunkSink {
 public:
  using Receiver = std::function<void(Chunk)>;

  // The graph and the other arguments must outlive it. `scratch` may be null.
  CircuitMember(CircuitPlace place, Scratch* scratch, TaskCounters* counters);
  void add_receiver(Receiver receiver);  // Call it for each out-channel, in the order of the outputs.

  TaskId id() const { return id_; }
  StatefulOperator* work() { return work_.get(); }
  std::unique_ptr<StatefulOperator> release_work() { return std::move(work_); }  // It can then only be destroyed.
  AggregateState* state() { return work_->state(); }
  Chain* chain(size_t number) { return number == 0 ? &chain_ : router_.fork_chain(number); }
  Deadline deadline();

  void receive(size_t in, Chunk chunk);  // `in` is an index into TaskSpec::in.
  bool has_input() const { return !input_.empty() || has_other_lack_; }
  void set_lacking_channels(std::vector<size_t> channels);  // See ClosedEpoch. A change counts as input.

  // Applies an epoch whose input has all been received. It does a few MiB of work, adds them to *step_bytes, appends
  // the operator's changes to *changes as payloads of a circuit, and returns true after the last step.
  StatusOr<bool> step(const ClosedEpoch& closed, const SetClocks& clocks, std::vector<Chunk>* changes,
                      uint64_t* step_bytes);
  bool is_in_epoch() const { return is_in_epoch_; }
  Status note_durable(JobEvents* events);  // It does nothing if the operator has not run since the last call.

 private:
  void made(size_t out, Chunk chunk) override;
  void quarantined() override { counters_.quarantined_rows.add(1); }
  void begin_epoch(Epoch epoch, const SetClocks& clocks);
  Status feed(uint64_t* step_bytes);

  const CircuitPlace place_;
  const TaskId id_;
  const TaskSpec& spec_;
  Scratch* const scratch_;
  TaskCounters& counters_;
  Spool spool_;
  ChunkRouter router_;
  Chain chain_;
  std::unique_ptr<StatefulOperator> work_;
  std::vector<Receiver> receivers_;
  std::vector<size_t> output_of_;  // For each out-channel, the index of its OutputSpec.
  std::deque<std::pair<size_t, Chunk>> input_;
  std::vector<size_t> lacking_channels_;
  bool has_other_lack_ = false;  // They have changed since its last epoch.
  bool is_in_epoch_ = false;
  bool has_part_ = false;             // The operator has been given a part that it has not finished.
  bool has_changed_ = true;           // Since note_durable().
  uint32_t flushes_ = 0;              // In this epoch.
  std::optional<Deadline> deadline_;  // It stays valid until the operator runs.
  std::string row_error_;             // The one that has been reported.
};
}  // namespace rs
