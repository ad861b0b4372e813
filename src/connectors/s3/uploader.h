// Turns the chunks of one seal into objects, and uploads them (E12c). The names and the lines of the objects depend on
// nothing but the seal and its chunks, so a successor or a zombie makes the same ones.
#pragma once
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "connectors/partitioned/partitioning.h"
#include "connectors/s3/client.h"
#include "connectors/s3/settings.h"
#include "engine/log/stored_bytes.h"
#include "engine/log/task_log.h"

namespace rs::s3 {
// How a sink names and encodes its objects.
struct ObjectFormat {
  std::string root;  // The prefix of the keys. It is empty, or ends in a slash.
  std::string stem;  // Names the writer.
  SinkContent content = {};
  Compression compression = Compression::kNone;

  // `directory` is empty, or the partition with a slash at its end. A job of release 0.3 may have logged a partition
  // that S3 refuses in a key. It gets another name, which no other partition has.
  std::string key(std::string_view directory, uint64_t sequence) const;
};
std::string root_of(const Url& url);
// A backlog numbers its objects through all layouts, so they have a stem of their own.
ObjectFormat format_of(const ExternalSinkContext& context, bool has_backlog = false);

class Uploader {
 public:
  Uploader(Client* client, const ObjectFormat* format, const SealRecord& seal, std::deque<StoredPtr> chunks);

  enum class Progress { kAgain, kWaiting, kDone };  // After kWaiting, the client wakes the task.
  StatusOr<Progress> step();
  uint64_t next_sequence() const { return sequence_; }

 private:
  struct Upload;
  Status collect();
  void end_objects();
  void start(std::shared_ptr<Upload> upload);

  Client* const client_;
  const ObjectFormat& format_;
  const uint64_t object_bytes_;
  uint64_t sequence_;
  std::deque<StoredPtr> chunks_;

  // The lines for the present sequence number, in one text or by partition.
  std::string text_;
  std::optional<PartitionedLines> partitions_;
  uint64_t collected_bytes_ = 0;

  std::deque<std::shared_ptr<Upload>> ready_;
  std::list<Call<uint64_t>> running_;  // Each yields the size of its lines.
  uint64_t held_bytes_ = 0;            // Of the ready and the running uploads.
};
}  // namespace rs::s3
