// Samples the output of one stage from the task processes that run it
// (docs/internals/design/cluster.md#taps-and-previews). The caller sets the pace: each round grants the tasks a bounded
// number of bytes.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/task/chunk_router.h"
#include "io/network.h"
#include "plan/bind/stage_output.h"
#include "worker/tap_message.h"

namespace rs {
struct SubmittedJob;

// A network that can dial the job's task processes, and wakes nobody. `key_file` is that of the cluster, for TLS.
std::unique_ptr<io::Network> real_tap_network(const SubmittedJob& job, const std::string& key_file);

struct TappedTask {
  TaskId task;
  io::Endpoint endpoint;             // Of its process.
  uint32_t chain = 0, position = 0;  // See ChainPlace.
};

class TapReader : private Emitter {
 public:
  static constexpr size_t kMaxTasks = 64;  // Of a larger stage, this many are chosen at even distances.

  // `network` belongs to the job (job_network()), and is used by nobody else.
  TapReader(io::Network* network, uint32_t layout, const StageOutput& output, const std::vector<TappedTask>& tasks);

  struct Round {
    std::string lines;  // In StageOutput::shape.
    size_t rows = 0;
    bool skipped = false;  // The stage has produced other rows too, or may have.
  };
  // Returns what has arrived since the last round, with an equal share for each task if that is more than `most_rows`.
  Round next_round(size_t most_rows);

  size_t answering() const;  // The number of tasks that have confirmed their tap, and still serve it.
  bool has_lost_task() const { return has_lost_task_; }  // One that had answered has ended.

 private:
  struct Link {
    TappedTask tapped;
    bool is_connected = false, has_answered = false;
    std::string lines = {};  // The stage's output of this round.
  };
  void handle(io::NetEvent event);
  Status emit(const Batch& batch) override;
  Status refuse(std::string_view, const Status&) override { return Ok(); }  // The job itself reports such lines.
  Round take_rows(size_t most_rows);

  io::Network& network_;
  const uint32_t layout_;
  const StageOutput output_;
  const size_t wanted_;
  const bool omits_tasks_;
  Chain finish_;
  std::map<io::ConnectionId, Link> links_;
  Link* receiving_ = nullptr;                   // While finish_ runs.
  uint32_t credit_bytes_ = kMaxTapCreditBytes;  // For all tasks together.
  bool skipped_ = false, has_lost_task_ = false;
};
}  // namespace rs
