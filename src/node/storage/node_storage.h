// The storage service of a node. It routes the requests of the node's tasks and API, and answers those that other
// nodes route here. It belongs to the node's loop.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "node/files/deps.h"
#include "node/storage/file_requests.h"
#include "node/storage/file_watches.h"
#include "storage/service.h"
#include "streams/owner.h"
#include "streams/router.h"

namespace rs {
class NodeStorage final : public storage::Service {
 public:
  NodeStorage(const files::Deps& deps, const streams::Limits& limits);
  ~NodeStorage() override;
  NodeStorage(const NodeStorage&) = delete;
  NodeStorage& operator=(const NodeStorage&) = delete;

  std::unique_ptr<storage::Call> call(storage::Request request, Done done) override;
  // A stream with several partitions is created only if this function agrees.
  void check_partitions_with(std::function<Status()> check) { may_partition_ = std::move(check); }
  void read_views_with(storage::Service* views) { views_ = views; }  // While it is null, ReadView is refused.
  int64_t step();  // Returns when to call it next. It is also due after each step of the file system.

 private:
  struct Refusal;
  std::unique_ptr<storage::Call> refuse(Status why, Done done);  // `done` runs in the next step.
  void serve(hydfs::GroupId group, const hydfs::ServiceAsk& ask, hydfs::Server::Done done);

  const files::Deps& deps_;
  streams::Owner streams_;
  streams::Router router_{&deps_.fs, &deps_.random};
  std::function<Status()> may_partition_;
  storage::Service* views_ = nullptr;
  FileRequests files_{deps_};
  FileWatches watches_{deps_};
  std::vector<std::weak_ptr<std::function<void()>>> refusals_;  // Weak, because their calls may be cancelled.
};
}  // namespace rs
