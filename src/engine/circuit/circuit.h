// A circuit: a graph of operators on changing rows that one DURABLE task runs as its operator (design.md R10).
//
// Each epoch runs the members in the order of their ids, so a member has all its input before it begins. What passes
// between members is neither sent nor logged, and a member without input does nothing. The task logs the changes of all
// states in one commit. It belongs to that task's thread, except for the counters.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "engine/circuit/member.h"
#include "engine/log/circuit_log.h"
#include "engine/task/kept_layout.h"
#include "engine/task/transport.h"

namespace rs {
class Circuit final : public StatefulOperator {
 public:
  // What the circuit uses of its task. All of it must outlive the circuit.
  struct Host {
    const TaskSpec& spec;  // From task_of_circuit().
    const TaskWorld& world;
    const ChunkRouter& router;  // It has the clocks of the epoch.
    ChunkSink* outputs = nullptr;
    TaskCounters* counters = nullptr;  // They count the work of the last operator.
  };
  Circuit(const Graph& graph, const Host& host);

  // Folds what each member had in the former layout into its state. kUnavailable: call again when woken.
  Status load_former_states(Incarnation reader, const std::function<void()>& woken, Spool* spool);
  // V10: the first leaves the circuit without operators. The second returns the payloads that it must still fold.
  void release_operators(std::map<TaskId, KeptOperator>* kept);
  std::vector<StoredPtr> take_operators(std::map<TaskId, KeptOperator>* kept);
  StatefulOperator* member(TaskId id) { return find(id)->work(); }
  Chain* chain(TaskId member, size_t number);  // By chain_number(). Null if there is no such chain.
  const TaskCounters& counters(TaskId member) const;
  // Returns the time since the last call that the counters of other members than the last have got.
  int64_t take_members_ns() { return std::exchange(members_ns_, 0); }

  void chunk(size_t in, Chunk chunk) override;
  void discard() override;
  void seal() override;
  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override;
  bool wants_another_part() const override { return next_ > 0 || members_[0]->is_in_epoch(); }
  const std::vector<Chunk>& changes() const override { return changes_; }
  Status note_durable() override;
  AggregateState* state() override { return state_.get(); }
  bool finals_follow_from_state() const override { return false; }
  Deadline deadline(const TimeProgress& progress) override;
  Status between_epochs(io::Wake* wake) override;
  std::unique_ptr<AggregateState> copy_state() override;
  bool suspend() override;

 private:
  struct Input {
    CircuitMember* member = nullptr;
    size_t in = 0;  // An index into its TaskSpec::in.
  };
  CircuitMember* find(TaskId id) const;
  Input input_of(ChannelId channel) const;
  void connect(CircuitMember* member);
  void pass_lack_of_input(const ClosedEpoch& closed);
  bool has_work(CircuitMember* member, const ClosedEpoch& closed) const;
  StatusOr<bool> step(CircuitMember* member, const ClosedEpoch& closed, uint64_t* step_bytes);

  const Graph& graph_;
  const Host host_;
  const TaskId id_;
  std::map<TaskId, TaskCounters> counters_;              // Of all members but the last operator.
  std::vector<std::unique_ptr<CircuitMember>> members_;  // The operators, by their ids.
  std::vector<Input> inputs_;                            // For each in-channel of the task.
  std::unique_ptr<AggregateState> state_;
  std::vector<Chunk> changes_;
  size_t next_ = 0;                       // The members before this one have applied the closing epoch.
  std::optional<bool> was_filling_;       // In the last epoch of this incarnation.
  std::vector<size_t> lacking_channels_;  // Those of the task that the members know of.
  int64_t members_ns_ = 0;

  struct TakeOver {
    explicit TakeOver(CircuitLogs unread) : logs(std::move(unread)) {}
    CircuitLogs logs;
    size_t member = 0;
    std::optional<FormerState> state;
  };
  std::unique_ptr<TakeOver> take_over_;
};
}  // namespace rs
