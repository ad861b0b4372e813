// The task of an S3 sink (E12c). It commits each epoch with its bytes to its own log, and acknowledges it. Later it
// logs a seal over a run of epochs, uploads their objects, logs that they are complete, and trims the log.
//
// TaskCounters::settled is the last epoch that is in the bucket, so that a drain waits for the uploads.
#pragma once
#include <deque>
#include <optional>
#include <vector>

#include "connectors/s3/uploader.h"
#include "engine/log/task_log.h"
#include "engine/task/task.h"

namespace rs::s3 {
class ObjectSinkTask final : public Task {
 public:
  ObjectSinkTask(const Graph& graph, TaskId id, const TaskWorld& world, const ExternalSinkContext& context);

 private:
  // An epoch that has closed, and is not known to be in the bucket.
  struct Held {
    EpochRecord record;
    std::vector<StoredPtr> chunks;
    uint64_t first_position = 0;
    uint64_t position = UINT64_MAX;  // Of its COMMIT, once that has been appended.
  };
  struct Seal {
    SealRecord record;
    uint64_t position = 0;
  };

  Status recover(LogContents&& contents) override;
  StatusOr<io::Wake> work() override;
  bool finished() const override;
  void control(const Message& message) override;
  void inbox_chunk(size_t in, Chunk chunk) override;
  void inbox_discard() override;

  Status restore_seal(const SealRecord& record);
  void close_epoch();
  Status record_epoch();
  void acknowledge_durable();
  bool is_full() const;
  bool may_close_epoch() const { return inbox_.complete() && !recording_ && !is_full(); }
  bool is_seal_due() const;
  void seal();
  uint64_t digest_through(Epoch last) const;
  StatusOr<bool> upload();
  void pass_front();
  void record_progress();

  const Rolling rolling_;
  const ObjectFormat format_;
  Client client_;

  std::vector<Chunk> overlay_;  // Of the open epoch.
  std::deque<Held> held_;
  std::optional<SectionWriter> recording_;  // Of held_.back(), while the log is congested.
  size_t recorded_chunks_ = 0;
  Epoch acknowledged_;

  uint64_t unsealed_bytes_ = 0;
  int64_t seal_at_ns_ = kNever;  // When the oldest unsealed bytes reach their age.
  bool drains_ = false;
  std::optional<Seal> seal_;  // One seal is uploaded at a time.
  std::optional<Uploader> uploader_;

  // What is in the bucket. Its offset is the sequence number of the next object.
  SyncedRecord complete_;
  uint64_t passed_epochs_ = 0;                 // That complete_ has gained since it was last logged.
  std::optional<uint64_t> complete_position_;  // Of its last record, until that is durable.
  uint64_t trim_position_ = 0;                 // That record replaces all before this position.
};
}  // namespace rs::s3
