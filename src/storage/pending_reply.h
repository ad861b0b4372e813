// A storage request whose caller polls for the reply instead of being called back.
#pragma once
#include <memory>
#include <optional>
#include <utility>

#include "base/check.h"
#include "storage/service.h"

namespace rs::storage {
class PendingReply {
 public:
  PendingReply() = default;
  PendingReply(const PendingReply&) = delete;
  PendingReply& operator=(const PendingReply&) = delete;

  void send(Service* service, Request request) {
    RS_CHECK(!in_flight(), "the previous reply was taken");
    call_ = service->call(std::move(request), [this](StatusOr<Reply> reply) { reply_ = std::move(reply); });
  }
  bool in_flight() const { return call_ != nullptr; }  // True from send() until take() has returned the reply.
  std::optional<StatusOr<Reply>> take() {
    if (reply_) call_ = nullptr;
    return std::exchange(reply_, std::nullopt);
  }

 private:
  std::unique_ptr<Call> call_;
  std::optional<StatusOr<Reply>> reply_;
};
}  // namespace rs::storage
