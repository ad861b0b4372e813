#include "connectors/resolver.h"

#include "base/check.h"

namespace rs {
StatusOr<storage::Reply> Resolver::next_reply(storage::Request request) {
  RS_CHECK(next_ <= replies_.size(), "a function returns when a reply is outstanding");
  if (next_ == replies_.size()) {
    if (!pending_) pending_ = client_.send(std::move(request), woken_);
    std::optional<StatusOr<storage::Reply>> reply = pending_->take();
    if (!reply) {
      ++next_;
      return absl::UnavailableError("the cluster has not responded yet");
    }
    pending_.reset();
    replies_.push_back(*std::move(reply));
  }
  return replies_[next_++];
}
}  // namespace rs
