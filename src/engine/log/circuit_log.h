// The log of a circuit holds the states of all its members. Each payload in it is the id of one member, followed by
// entries of that member's state (docs/internals/formats/task-log.md).
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/graph.h"
#include "engine/log/former_state.h"

namespace rs {
struct MemberPayload {
  TaskId member;
  std::string_view entries;
};
std::string encode_member_payload(const MemberPayload& payload);
StatusOr<MemberPayload> decode_member_payload(std::string_view bytes);  // Error: kStateDamaged.

// Does AggregateState::snapshot_step() for a member. The payloads are small enough for one section each.
StatusOr<bool> member_snapshot_step(TaskId member, AggregateState* state, const AggregateState::Groups& sink);

// Returns where the state of these tasks of one group lies after the epoch `last`. The logs have the ids of their
// tasks.
FormerStage stage_with_logs(const Graph& graph, const std::vector<TaskId>& group, Epoch last);

// Reads the log of each circuit of a former layout once, for all the states that continue its members.
class CircuitLogs {
 public:
  // The arguments are those of FormerState.
  CircuitLogs(LogStore* logs, Incarnation reader, std::function<void()> woken, Spool* spool = nullptr)
      : store_(logs), reader_(reader), woken_(std::move(woken)), spool_(spool) {}

  // Returns the entries of FormerStage::member, in the order of the log. kUnavailable: call again when woken.
  StatusOr<std::vector<StoredPtr>> entries_of(const FormerStage& stage);

 private:
  struct CircuitLog {
    std::unique_ptr<FormerState> reader;
    std::optional<std::deque<StoredPtr>> undivided;  // It is set once the log has been read.
    std::map<TaskId, std::vector<StoredPtr>> entries;
  };
  LogStore* const store_;
  const Incarnation reader_;
  const std::function<void()> woken_;
  Spool* const spool_;
  std::map<TaskId, CircuitLog> logs_;
};
}  // namespace rs
