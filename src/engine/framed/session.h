// Runs the steps of an operator against its state (docs/internals/formats/operator.md). It starts the process, keeps
// the process's cache equal to the state, and changes the state only when a step has succeeded. The caller decides what
// each step contains, and what follows a failure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "engine/framed/keyed_state.h"
#include "engine/framed/operator_process.h"
#include "engine/graph.h"
#include "engine/task/chunk.h"
#include "io/child.h"
#include "io/runner.h"

namespace rs::framed {
struct Step {
  int64_t time_ms = 0;
  std::vector<Timer> timers = {};
  std::vector<Chunk> input = {};
  bool is_end = false;
  bool is_probe = false;  // Its changes are rolled back.
  // For a probe: the value that the key of its only line has during the step. Empty: the key has none.
  std::optional<std::optional<std::string>> probe_value = {};
  // Set if the operator follows event time. The step fires all timers up to it, among the lines.
  std::optional<int64_t> watermark_ms = {};
  std::optional<int64_t> hold_ms = {};  // For the timers that it sets. See KeyedState::set_timer().
};

bool follows_event_time(const ProgramSpec& program);

struct StepOutcome {
  std::optional<Failure> failure = {};
  std::vector<std::string> output = {};  // Blocks of complete lines.
};

class Session {
 public:
  // `state` is null for an operator without keys. All arguments must outlive the session.
  Session(const ProgramSpec& program, const ProgramLimits& limits, uint64_t output_bytes, KeyedState* state,
          io::Children* children);

  // Starts the process unless there is one, without waiting for it.
  Status start();
  void stop() { process_.reset(); }  // Kills it. The next step starts another.
  bool is_starting() const { return process_ && process_->phase() == OperatorProcess::Phase::kStarting; }
  // Between steps: serves the pipes, and forgets a process that has died after it was ready.
  Status poll(int64_t now_ns);
  // Deletes the keys that have expired by then. The process learns of that with its next step.
  void expire(int64_t time_ms);
  std::optional<int64_t> next_expiry_ms();  // Nothing if no key will expire, as far as the process has said.

  void begin(Step step);
  bool in_step() const { return step_.has_value(); }
  // Returns nothing if it must be called again at *wake. Errors are not worth a retry: kOperatorProtocol,
  // kProgramStart.
  StatusOr<std::optional<StepOutcome>> run(int64_t now_ns, io::Wake* wake);
  std::string last_words();  // The end of the process's stderr. The caller shows it, and the process no longer does.
  uint64_t held_bytes() const { return process_ ? process_->held_bytes() : 0; }

  // After the last step: closes the process's input and gives it a moment to exit. Returns true once it is gone.
  bool close(int64_t now_ns, io::Wake* wake);

 private:
  StatusOr<bool> pump(int64_t now_ns);
  Status violation(std::string_view what) const;
  bool fill_cache();
  void replace_cache();
  void open_step(int64_t now_ns);
  void send_input();
  StatusOr<std::optional<StepOutcome>> finish_step();
  Status apply(const std::vector<Frame>& changes);
  Status apply_frame(const Frame& frame);

  const ProgramSpec& program_;
  const ProgramLimits limits_;
  const uint64_t output_bytes_;
  KeyedState* const state_;
  io::Children* const children_;
  std::optional<OperatorProcess> process_;
  bool lost_ = false;               // It has ended in the last step, and is kept only for last_words().
  std::vector<std::string> stale_;  // Keys for which the process's cache may differ from the state.
  // What the process has of the state. A partial cache gets the keys of each step anew.
  enum class Cache { kEmpty, kFilling, kWhole, kPartial } cache_ = Cache::kWhole;
  std::optional<Step> step_;
  bool step_sent_ = false;                              // The process has been told of it.
  size_t next_chunk_ = 0;                               // Of its input.
  std::unordered_set<std::string_view, KeyHash> keys_;  // Those sent in the step. They point into it.
  int64_t moved_ns_ = 0;                                // When a byte last passed through a pipe.
  std::optional<int64_t> closed_ns_;
  std::vector<char> buffer_ = std::vector<char>(kChunkBytes);
};
}  // namespace rs::framed
