// A stateless sink whose output keeps tokens (E12). The append of an epoch is its commit. An epoch without output is
// committed in the task's log instead, so that the output does not grow (docs/design/0039-empty-epochs.md).
#pragma once
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "engine/sink.h"
#include "engine/task.h"
#include "engine/task_log.h"

namespace rs {
class TokenSinkTask : public Task {
 public:
  TokenSinkTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world, std::function<void()> woken);

 private:
  struct Pending {
    Epoch epoch;
    uint64_t appends = 0;  // durable with so many of this life
  };
  struct Logging {
    Epoch epoch;
    uint64_t position = 0;
  };
  Status recover(LogContents&& contents) override;
  StatusOr<io::Wake> work() override;
  bool finished() const override { return inbox_.all_final() && pending_.empty() && !logging_ && !unlogged_; }
  void inbox_chunk(size_t in, Chunk chunk) override;
  void inbox_discard() override;
  Status write_ahead();
  Status write(const Chunk& chunk);
  void close_epoch();
  void commit(Epoch epoch);
  void acknowledge_committed();
  void log_empty_epochs();

  std::unique_ptr<Sink> sink_;
  std::string last_token_;  // when it was opened
  TokenRecord recovered_;   // The later of the log's last record and the output's last token.
  // Of the open epoch: chunks that are not written, how many tuples the written ones have, and the split from which
  // each channel brought its last chunk.
  std::vector<Chunk> overlay_;
  uint64_t written_tuples_ = 0;
  std::vector<std::optional<uint64_t>> reached_;
  bool in_order_ = true;         // the senders make their chunks in the order of the splits
  std::deque<Pending> pending_;  // appended, and not known to be in the output
  uint64_t appends_ = 0;
  bool unlogged_ = false;           // The last closed epoch has no output, and no record yet.
  std::optional<Logging> logging_;  // The one record that is not yet durable.
};
}  // namespace rs
