// Lets a connector look things up in the cluster with straight-line code, although nothing may block. Its function is
// called again after each reply, and gets the replies to its earlier requests at once, so it must send the same
// requests in the same order each time.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "connectors/storage_client.h"

namespace rs {
class Resolver {
 public:
  // `fresh_id` is a random id for something that the function creates. `woken` is called when a reply has arrived.
  Resolver(StorageClient* client, Uuid fresh_id, std::function<void()> woken)
      : client_(*client), fresh_id_(fresh_id), woken_(std::move(woken)) {}

  // Calls resolve(this). Returns nothing while a reply is outstanding; call it again after `woken`.
  template <class Function>
  auto run(const Function& resolve) -> std::optional<decltype(resolve(this))> {
    next_ = 0;
    auto result = resolve(this);
    if (pending_) return std::nullopt;
    return result;
  }

  // For the function, which returns at once if this fails.
  template <class Kind>
  StatusOr<Kind> ask(storage::Request request) {
    return reply_as<Kind>(next_reply(std::move(request)));
  }
  StatusOr<storage::Reply> next_reply(storage::Request request);  // The same, for a reply of any kind.
  Uuid fresh_id() const { return fresh_id_; }

 private:
  StorageClient& client_;
  const Uuid fresh_id_;
  const std::function<void()> woken_;
  std::vector<StatusOr<storage::Reply>> replies_;
  size_t next_ = 0;
  std::unique_ptr<PendingReply> pending_;
};
}  // namespace rs
