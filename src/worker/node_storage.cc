#include "worker/node_storage.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kStorageRetryNs = 100 * kMillisecond;
}  // namespace

class NodeStorageClient::Pending final : public PendingReply {
 public:
  Pending(NodeStorageClient* client, storage::Request request, std::function<void()> woken)
      : request(std::move(request)),
        woken(std::move(woken)),
        call(++client->last_call_),
        sent_ns(client->clock_.now_ns()),
        client_(*client) {
    RS_CHECK(client_.unanswered_.emplace(call, this).second, "calls have numbers of their own");
  }
  ~Pending() override { client_.unanswered_.erase(call); }
  std::optional<StatusOr<storage::Reply>> take() override { return std::exchange(reply, std::nullopt); }

  const storage::Request request;
  const std::function<void()> woken;
  const uint64_t call;
  const int64_t sent_ns;
  int64_t retry_ns = kNever;
  std::optional<StatusOr<storage::Reply>> reply;

 private:
  NodeStorageClient& client_;
};

std::unique_ptr<PendingReply> NodeStorageClient::send(storage::Request request, std::function<void()> woken) {
  auto pending = std::make_unique<Pending>(this, std::move(request), std::move(woken));
  say_(storage_request(pending->call, pending->request));
  return pending;
}

void NodeStorageClient::take(StorageReply message) {
  const auto found = unanswered_.find(message.call);
  if (found == unanswered_.end()) return;  // Its sender has given up.
  Pending& pending = *found->second;
  StatusOr<storage::Reply> reply = reply_of(std::move(message));
  if (storage::is_transient(reply.status())) {
    pending.retry_ns = clock_.now_ns() + kStorageRetryNs;
    return;
  }
  unanswered_.erase(found);
  pending.reply = std::move(reply);
  pending.woken();
}

int64_t NodeStorageClient::step() {
  int64_t next_ns = kNever;
  for (const auto& [call, pending] : unanswered_) {
    if (pending->retry_ns <= clock_.now_ns()) {
      pending->retry_ns = kNever;
      say_(storage_request(call, pending->request));
    }
    next_ns = std::min(next_ns, pending->retry_ns);
  }
  return next_ns;
}

int64_t NodeStorageClient::waiting_since_ns() const {
  return unanswered_.empty() ? kNever : unanswered_.begin()->second->sent_ns;
}
}  // namespace rs
