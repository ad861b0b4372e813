// Answers ReadView on any node, from its own files or by asking the node that has the views. Belongs to the node's
// loop.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "hydfs/links.h"
#include "io/sorted_file.h"
#include "node/views/view_places.h"
#include "storage/service.h"

namespace rs {
class ViewRequests final : public storage::Service {
 public:
  struct Deps {  // They outlive the object.
    const files::Deps& files;
    io::Network& network;
    ViewPlaces& places;
    std::function<StatusOr<io::Endpoint>()> port;  // Where this node serves the connections that other nodes relay.
  };
  ViewRequests(const Uuid& self, Deps deps);

  std::unique_ptr<storage::Call> call(storage::Request request, Done done) override;  // REQUIRES: it is a ReadView.
  bool handle(const io::NetEvent& event);  // Returns false if the event is for somebody else.
  int64_t step();                          // Returns when it is due again, unless something happens before.

 private:
  struct Waiting {
    storage::ReadView request;
    Done done;
    int64_t until_ns = 0;
    bool may_forward = true, is_sent = false;
  };
  class Pending;
  uint64_t add(storage::ReadView request, Done done, bool may_forward);
  std::optional<StatusOr<storage::Reply>> advance(uint64_t id, Waiting* waiting);
  StatusOr<storage::Reply> read_here(const storage::ReadView& request, const std::string& job);
  void finish(uint64_t id, StatusOr<storage::Reply> reply);

  const Uuid self_;
  const Deps deps_;
  hydfs::Links links_;
  uint64_t seen_view_ = UINT64_MAX, last_id_ = 0;
  const std::shared_ptr<std::map<uint64_t, Waiting>> waiting_;  // A call may outlive this object.
  // An open file keeps its space after it has been removed, so a reader is closed soon after its last request.
  std::map<std::string, std::pair<std::unique_ptr<io::SortedFileReader>, int64_t>> readers_;
};
}  // namespace rs
