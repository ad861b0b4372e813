// The storage requests of one task process. Its node carries them out, repeats those of an idle task, and answers large
// reads with places on its own disk. Belongs to the node's loop.
#pragma once
#include <functional>
#include <map>
#include <memory>

#include "control/submitted_job.h"
#include "node/files/deps.h"
#include "storage/service.h"
#include "worker/node_message.h"

namespace rs {
class TaskRequests {
 public:
  // All arguments but `say` are borrowed. Without a service, every request is refused.
  TaskRequests(const files::Deps& deps, const SubmittedJob& job, storage::Service* service,
               std::function<void(NodeMessage)> say)
      : deps_(deps), job_(job), service_(service), say_(std::move(say)) {}

  bool start(StorageRequest message);  // Returns false if the process may not make this request.
  void cancel(uint64_t call) { requests_.erase(call); }
  int64_t step();  // Returns the next time to call it. It is also due after each step of the file system.

 private:
  struct Request {
    std::unique_ptr<storage::Call> call;       // Null between two repetitions.
    std::optional<storage::Request> repeated;  // The other members count only if this is set.
    std::optional<uint64_t> known;
    int64_t until_ns = 0, sent_ns = 0, next_ns = 0;
  };

  bool repeats_watch() const;
  void send(uint64_t number, storage::Request request);
  void take(uint64_t number, StatusOr<storage::Reply> reply);
  void answer(uint64_t number, StorageReply reply);

  const files::Deps& deps_;
  const SubmittedJob& job_;
  storage::Service* const service_;
  const std::function<void(NodeMessage)> say_;
  std::map<uint64_t, Request> requests_;  // By the numbers that the process has given them.
};
}  // namespace rs
