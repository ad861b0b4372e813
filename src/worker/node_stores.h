// The logs and the output of a process's tasks, which its node keeps (node_message.h): the engine's stores over the
// connection to it. All of it runs on the process's one loop.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "engine/log/log.h"
#include "engine/sink.h"
#include "worker/node_message.h"

namespace rs {
class NodeStores final : public LogStore, public SinkStore {
 public:
  explicit NodeStores(std::function<void(NodeMessage)> say) : say_(std::move(say)) {}  // to the node

  // At most one log and one output for each task, except that several tasks can read one log of the former layout. What
  // is opened must end before this does.
  StatusOr<std::unique_ptr<Log>> open(TaskId task, Incarnation writer, LogContents* contents,
                                      std::function<void()> woken) override;
  std::unique_ptr<Sink> open(TaskId task, Incarnation writer, const std::string& output, std::string* last_token,
                             std::function<void()> woken) override;

  void handle(NodeMessage message);  // LogRecords, LogDurable, SinkOpened, SinkCommitted, SinkTaken, StoreFailed
  bool open() const;                 // all that were opened are
  bool fenced() const;               // a newer incarnation has opened one of them
  bool waits() const;                // for something to be durable
  Status failure() const;            // It is ok unless one of them has failed for good.

  uint64_t live_bytes(TaskId task) const;  // Of its log, which is open.
  // The next log that is opened without its records has so many bytes of them.
  void set_skipped_bytes(uint64_t bytes) { skipped_bytes_ = bytes; }

 private:
  class Store;
  class NodeLog;
  class NodeSink;
  enum class Kind { kLog, kSink };
  const std::function<void(NodeMessage)> say_;
  Store* first_opening(TaskId task, Kind kind) const;  // It is null if none of that task is still being opened.

  uint64_t skipped_bytes_ = 0;
  std::multimap<std::pair<TaskId, Kind>, Store*> stores_;  // each takes itself out
};
}  // namespace rs
