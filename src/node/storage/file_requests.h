// Carries out the storage requests for files, all but watches (file_watches.h). Each becomes one or two questions to
// HyDFS, which keeps the sessions of writers itself (H8, H17). Belongs to the node's loop.
#pragma once
#include <map>
#include <memory>
#include <set>

#include "node/files/deps.h"
#include "storage/service.h"

namespace rs {
// Fails unless FileRequests can carry out this request, which is neither for a stream nor a watch.
Status check_file_request(const storage::Request& request);

class FileRequests {
 public:
  explicit FileRequests(const files::Deps& deps) : deps_(deps) {}
  std::unique_ptr<storage::Call> call(storage::Request request, storage::Service::Done done);
  void step();

 private:
  class FileCall;
  class Listing;
  // What the primary has shown of a file. A replica that shows this index can serve these bytes (H10).
  struct Shown {
    hydfs::LogIndex index;
    uint64_t size = 0;
    bool nearby = true;  // The replica on this node has not failed to serve them.
  };

  const files::Deps& deps_;
  std::map<Uuid, Shown> shown_;  // A cache of the files that were read lately.
  std::set<Listing*> listings_;  // Each removes itself when it is destroyed.
};
}  // namespace rs
