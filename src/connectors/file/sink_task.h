// A sink in a local file or a stream: E12a. The writing itself is FileWriter's (file_writer.h).
#pragma once
#include <deque>
#include <map>
#include <optional>

#include "connectors/file/epoch_packer.h"
#include "connectors/file/file_writer.h"
#include "engine/log/task_log.h"
#include "engine/task/task.h"

namespace rs {
class SinkTask : public Task {
 public:
  SinkTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world, std::function<void()> woken);

 private:
  struct Pending {  // closed; its record is on its way, or its bytes are
    EpochRecord record;
    std::vector<Chunk> chunks;
    uint64_t position = 0;  // Of its last record. UINT64_MAX until that has been appended.
    uint64_t first_position = 0;
    bool written = false;
    InboxState inbox;            // as of this epoch's end
    std::string placement = {};  // Of a partitioned output (partition_writer.h).
  };

  Status recover(LogContents&& contents) override;
  StatusOr<io::Wake> work() override;
  bool finished() const override { return finished_; }
  void inbox_chunk(size_t in, Chunk chunk) override;
  void inbox_discard() override;
  void control(const Message& message) override;

  Status publish() override;
  Status recover_append(TaskHistory* history);
  Status check_length(uint64_t size) const;
  Status close_epoch();
  Status record();
  Status record_placement();
  Status write_epoch(const Pending& pending);
  Status write_chunks(const std::vector<Chunk>& chunks);
  Status compare(Pending* pending);
  Status write_recorded();
  Status sync_output();
  Status sync_recorded();
  void settle_sync();
  Status publish_parquet();
  Status seal_staged_file();
  Status finish();
  bool lean() const { return mode_ == SinkMode::kAppendLean; }
  bool appends() const { return mode_ == SinkMode::kAppend || lean(); }
  bool sync_due() const;

  SinkMode mode_;
  FileWriter writer_;
  EpochPacker packer_;
  std::vector<std::pair<size_t, Chunk>> overlay_;  // Each with its channel.
  std::deque<Pending> pending_;                    // recorded or to be recorded; leaves when synced
  std::optional<SectionWriter> recording_;         // Of the last pending epoch, until its COMMIT has been appended.
  size_t recorded_chunks_ = 0;
  std::map<Epoch, LoggedEpoch> recorded_;  // lean: recorded in an earlier life, bytes must come again
  Epoch durable_;                          // acknowledged
  uint64_t end_ = 0;                       // where the next epoch's bytes begin
  uint64_t unsynced_ = 0;
  int64_t oldest_unsynced_ns_ = 0;
  std::optional<std::pair<Epoch, uint64_t>> syncing_;  // SYNCED record on its way: epoch, position
  std::optional<uint64_t> finishing_;                  // FINAL or FINISHED record on its way
  uint64_t sealed_position_ = 0;  // Of the FINAL record of a Parquet file whose rows were appended.
  Epoch synced_;                  // The last epoch that a durable SYNCED record covers.
  std::optional<FinalRecord> final_;
  bool finished_ = false;
  bool drains_ = false;
};
}  // namespace rs
