// The half of a fill beside the job that runs on the circuit's thread (design.md V9). It reads copies of states,
// records what their members emit afterwards, and builds the tables and indexes that the next layout adds to kept
// members.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/circuit/circuit_reader.h"
#include "engine/log/task_log.h"
#include "lifecycle/fill_queue.h"
#include "operators/weighted/join_paths.h"
#include "views/definition.h"

namespace rs {
class FillFeed {
 public:
  // `kept` has the members that continue in `after`. `before` and the queue must outlive this.
  FillFeed(const Graph& before, const Graph& after, const MemberIds& kept, std::deque<MemberRead> reads,
           FillQueue* queue);

  bool step(const IdleCircuit& circuit);  // See CircuitReader. An error goes to the queue.
  // Makes the members forget the fill, while they still exist. Unless it has taken effect, they drop what it has built.
  void leave(bool has_taken_effect);

 private:
  struct Copy {
    MemberRead read;
    std::unique_ptr<AggregateState> state;
    uint64_t keys = 0;
  };

  Status begin(const IdleCircuit& circuit);
  void pass_changes(const IdleCircuit& circuit);
  StatusOr<bool> read_copy();
  StatusOr<bool> build();

  const Graph& before_;
  const std::vector<views::Definition> views_;                 // Those of the next layout.
  std::map<TaskId, std::vector<weighted::IndexKey>> indexes_;  // Those that it needs of each kept table.
  const std::deque<MemberRead> reads_;
  FillQueue& queue_;

  std::function<StatefulOperator*(TaskId)> member_;  // It is set between begin() and leave().
  Epoch epoch_;
  std::deque<Copy> copies_;  // Those that have not been read to their end.
  std::map<TaskId, std::string> results_;
  bool may_index_ = false, has_indexes_ = false, has_ended_ = false;
};
}  // namespace rs
