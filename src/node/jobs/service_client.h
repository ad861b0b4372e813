// Lets the connectors of a job that is being submitted ask this node's storage service.
#pragma once
#include <memory>
#include <utility>

#include "connectors/storage_client.h"
#include "storage/pending_reply.h"

namespace rs {
// Unlike the client of a running job it does not repeat requests, so a submission fails if the cluster is away. The
// node's loop is stepped after each reply, so nobody has to be woken.
class ServiceClient final : public StorageClient {
 public:
  explicit ServiceClient(storage::Service* service) : service_(*service) {}

  std::unique_ptr<PendingReply> send(storage::Request request, std::function<void()>) override {
    auto reply = std::make_unique<Reply>();
    reply->pending.send(&service_, std::move(request));
    return reply;
  }

 private:
  struct Reply final : PendingReply {
    std::optional<StatusOr<storage::Reply>> take() override { return pending.take(); }
    storage::PendingReply pending;
  };
  storage::Service& service_;
};
}  // namespace rs
