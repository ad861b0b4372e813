// A stateless sink whose output keeps tokens (E12). The append of an epoch is its commit. An epoch without output is
// committed in the task's log instead, so that the output does not grow
// (docs/internals/design/engine.md#empty-epochs-in-a-sink). If the server of the output rejects rows, the task logs
// them, appends their epochs again without them, and sends them to the quarantine once those epochs are committed
// (E21).
#pragma once
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "engine/errors/rejected_rows.h"
#include "engine/log/task_log.h"
#include "engine/sink.h"
#include "engine/task/task.h"

namespace rs {
class TokenSinkTask : public Task {
 public:
  TokenSinkTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world, std::function<void()> woken);

 private:
  // A closed epoch that is not known to be committed, or one part of it.
  struct Pending {
    InboxState inbox;  // For any part but the last, it is that of the epoch before.
    int64_t watermark = kNoWatermark;
    std::vector<WrittenChunk> chunks = {};      // Only a sink that rejects rows keeps them.
    std::vector<size_t> pieces = {};            // The indexes of those that still had rows when they were written.
    uint64_t tuples_before = 0;                 // The rows of all earlier epochs.
    std::optional<bool> has_open_windows = {};  // Set if the results are in event time (T7).
    uint64_t appends = 0;                       // It is committed once the sink has committed so many appends.
    TokenRecord::Part part = {};                // For any part but the last: how far the output has come with it.
    uint64_t part_tuples = 0;                   // The rows of the earlier parts of its epoch.
  };
  struct Logging {
    Epoch epoch;
    uint64_t position = 0;
  };
  Status recover(LogContents&& contents) override;
  StatusOr<io::Wake> work() override;
  bool finished() const override;
  void control(const Message& message) override;
  void inbox_chunk(size_t in, Chunk chunk) override;
  void inbox_discard() override;
  void outbox_base(Epoch base) override;
  void outbox_acknowledged(Epoch epoch) override;

  Status step_sink(int64_t* timer_ns);
  Status write_ahead();
  Status write(const Chunk& chunk);
  bool limits_appends() const;
  Status begin_parts();
  StatusOr<bool> append_leading_parts();
  void sort_repeatably();
  Status close_epoch();
  Status queue_leading_parts(const InboxState& before, std::vector<WrittenChunk>* chunks);
  StatusOr<size_t> count_present_chunks();
  Status append_closed();
  Status take_rejected();
  void commit(Epoch epoch);
  void acknowledge_committed();
  int64_t log_empty_epochs();
  void send_to_quarantine();
  void trim(uint64_t before);
  bool has_quarantine() const { return outbox_.size() > 0; }

  std::unique_ptr<Sink> sink_;
  std::string last_token_;  // As it was when the sink was opened.
  TokenRecord last_;        // Of the last epoch that was appended or found to be empty.
  // Of the open epoch: chunks that are not written, how many tuples the written ones have, and the split from which
  // each channel brought its last chunk.
  std::vector<Chunk> overlay_;
  std::vector<size_t> channels_;  // If appends are limited: the channel of each chunk, until the epoch is complete.
  TokenRecord::Part part_;        // What the output holds of it already.
  std::optional<uint64_t> unwritten_bytes_;  // Set once it is complete. It is zero unless the epoch is divided.
  uint64_t written_tuples_ = 0;
  uint64_t part_tuples_ = 0;  // In the parts of a closed epoch that have been appended.
  std::vector<std::optional<uint64_t>> reached_;
  bool writes_ahead_ = true;      // Chunks are written before their epoch is complete.
  std::deque<Pending> appended_;  // These come first.
  std::deque<Pending> closed_;    // These wait until the record of rejected rows is durable.
  uint64_t appends_ = 0;
  bool unlogged_ = false;           // The epoch of last_ has no output, and no record yet.
  std::optional<Logging> logging_;  // The one such record that is not yet durable.
  uint64_t replaced_before_ = 0;    // The records of empty epochs before this position are obsolete.
  InputRepair repair_{spec(), nullptr};
  RejectedRows rejected_;
  // A live job on a cluster logs several empty epochs with one record, unless it drains.
  bool delays_records_ = false;
  std::optional<int64_t> record_due_ns_;
};
}  // namespace rs
