// The engine's side of one operator process (docs/internals/formats/operator.md): queues frames, moves bytes through
// both pipes, and checks that the answers come in a legal order. It knows nothing of state or epochs. No call blocks.
#pragma once
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/framed/frame.h"
#include "engine/program/batch_process.h"
#include "io/child.h"

namespace rs::framed {
// In ProgramSpec::env, this marks an operator whose lines are JSON objects in both directions.
constexpr char kRowsVariable[] = "RAINSTORM_ROWS=1";
// This one marks an operator that follows event time, and whose lines begin with their time (timed_input.h).
constexpr char kEventTimeVariable[] = "RAINSTORM_EVENT_TIME=1";

struct Hello {
  bool keyed = false, rows = false, event_time = false;
};

struct StepResult {
  std::vector<std::string> output;  // Blocks of complete lines.
  std::vector<Frame> changes;       // The frames `put`, `delete` and `timer`, in order.
  uint64_t bytes = 0;               // Of both.
};

struct Failure {
  std::string how;          // Such as "exit 1".
  std::string record = {};  // The line or key that an `error` frame named.
  std::string text = {};    // The text of that frame. Without one, the end of the process's stderr.
  bool reported = false;    // It came in an `error` frame.
};

class OperatorProcess {
 public:
  enum class Phase {
    kStarting,  // Until it has answered `hello` and taken all frames that were queued with it.
    kIdle,
    kInStep,
    kFailing,  // It has sent `error` in a step, and has a moment to answer `flush`.
    kGone,
  };

  // Queues `hello`. The bounds apply to each step.
  OperatorProcess(std::unique_ptr<io::Child> child, Hello hello, BatchBounds bounds);

  Phase phase() const { return phase_; }
  bool was_ready() const { return was_ready_; }
  // True if it takes rows although `hello` announced lines, or the reverse.
  bool disagrees() const { return answered_hello_ && takes_rows_ != hello_.rows; }
  int64_t expire_ms() const { return expire_ms_; }  // 0: keys never expire.

  // True if it needs only the keys of a step, which is the last one if `is_end`.
  bool takes_partial_state(bool is_end) const { return takes_partial_state_ && !(is_end && needs_all_keys_at_end_); }
  bool has_room() const;  // Its queue is running low.

  void send(std::string_view name, std::string body);
  void send(std::string_view name, std::shared_ptr<const std::string> body);
  void begin_step(int64_t time_ms, int64_t now_ns, std::optional<int64_t> watermark_ms = {});
  void end_step();
  bool takes_input() const;  // A step is open, and its queue is running low.

  // Moves what the pipes allow, and returns true if any byte moved. `buffer` is scratch space. kInvalidArgument means
  // that the process has violated the protocol; it is then useless.
  StatusOr<bool> pump(int64_t now_ns, std::span<char> buffer);

  // After a step, the phase is kIdle or kGone. There is a failure unless the step has succeeded.
  const std::optional<Failure>& failure() const { return failure_; }
  StepResult take_result() { return std::exchange(result_, {}); }
  uint64_t held_bytes() const { return result_.bytes; }
  io::Child& child() { return *child_; }

 private:
  void queue(std::shared_ptr<const std::string> bytes);
  Status write(bool* moved);
  Status read(int64_t now_ns, std::span<char> buffer, bool* moved);
  Status receive(Frame frame, int64_t now_ns);
  Status receive_ready(const Frame& frame);
  void receive_error(std::string_view body, int64_t now_ns);
  void check_bounds(int64_t now_ns);
  void lose(std::string how);

  const std::unique_ptr<io::Child> child_;
  const Hello hello_;
  const BatchBounds bounds_;
  Phase phase_ = Phase::kStarting;
  std::deque<std::shared_ptr<const std::string>> queue_;  // Shared, so that a chunk is sent without a copy.
  size_t written_ = 0;                                    // Of the first part in the queue.
  size_t queued_bytes_ = 0;
  FrameReader reader_;
  bool answered_hello_ = false, was_ready_ = false, takes_rows_ = false, step_ended_ = false;
  bool takes_partial_state_ = false, needs_all_keys_at_end_ = false;
  int64_t expire_ms_ = 0, step_began_ns_ = 0;
  std::optional<int64_t> kill_at_ns_;  // Set once it has reported an error or closed its output.
  StepResult result_;
  std::optional<Failure> failure_;
};
}  // namespace rs::framed
