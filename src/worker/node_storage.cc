#include "worker/node_storage.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "base/time.h"
#include "control/node_releases.h"

namespace rs {
namespace {
constexpr int64_t kStorageRetryNs = 100 * kMillisecond;
constexpr uint32_t kLeastDirectBytes = 256u << 10;  // The node is asked for the places of such reads only.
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
  ~Pending() override {
    if (client_.unanswered_.erase(call) > 0 && is_repeated()) client_.say_(CancelRequest{call});
  }
  std::optional<StatusOr<storage::Reply>> take() override { return std::exchange(reply, std::nullopt); }
  bool is_repeated() const override { return repetition.span_ns > 0; }

  const storage::Request request;
  const std::function<void()> woken;
  const uint64_t call;
  int64_t sent_ns;
  int64_t retry_ns = kNever;
  Repetition repetition;
  bool takes_places = false;
  std::optional<StatusOr<storage::Reply>> reply;

 private:
  NodeStorageClient& client_;
};

NodeStorageClient::NodeStorageClient(io::Clock* clock, std::function<void(NodeMessage)> say, uint32_t node_level,
                                     io::Directory* directory)
    : clock_(*clock), node_repeats_(node_level >= kRestLevel), say_(std::move(say)) {
  if (node_level >= kRestLevel && directory != nullptr) replicas_.emplace(directory);
}

NodeStorageClient::~NodeStorageClient() = default;

std::unique_ptr<PendingReply> NodeStorageClient::send(storage::Request request, std::function<void()> woken) {
  auto pending = std::make_unique<Pending>(this, std::move(request), std::move(woken));
  if (const auto* read = std::get_if<storage::Read>(&pending->request); read != nullptr && replicas_) {
    if (!replicas_->covers(*read))
      pending->takes_places = read->length >= kLeastDirectBytes;
    else if (read_directly(pending.get()))
      return pending;
  }
  say(*pending);
  return pending;
}

std::unique_ptr<PendingReply> NodeStorageClient::send_repeatedly(storage::Request request, const Repetition& repetition,
                                                                 std::function<void()> woken) {
  auto pending = std::make_unique<Pending>(this, std::move(request), std::move(woken));
  if (node_repeats_) pending->repetition = repetition;
  say(*pending);
  return pending;
}

void NodeStorageClient::say(const Pending& pending) {
  StorageRequest message = storage_request(pending.call, pending.request);
  message.takes_places = pending.takes_places;
  message.repeat_ns = pending.repetition.span_ns;
  message.known = pending.repetition.known;
  say_(std::move(message));
}

// After a failure the node reads the bytes itself. It thereby finds any damage, repairs it, and asks another replica.
bool NodeStorageClient::read_directly(Pending* pending) {
  std::optional<std::string> text = replicas_.value().read(std::get<storage::Read>(pending->request));
  pending->takes_places = false;
  if (!text) return false;
  answer(pending, storage::Bytes{*std::move(text)});
  return true;
}

void NodeStorageClient::answer(Pending* pending, StatusOr<storage::Reply> reply) {
  RS_CHECK(unanswered_.contains(pending->call), "a request is answered once");
  unanswered_.erase(pending->call);
  pending->reply = std::move(reply);
  pending->woken();
}

void NodeStorageClient::take(StorageReply message) {
  const auto found = unanswered_.find(message.call);
  if (found == unanswered_.end()) return;  // Its sender has given up.
  Pending& pending = *found->second;
  if (!message.places.empty() && pending.takes_places) {
    replicas_.value().add(std::get<storage::Read>(pending.request).target.id, std::move(message.places));
    if (!read_directly(&pending)) say(pending);
    return;
  }
  StatusOr<storage::Reply> reply = reply_of(std::move(message));
  if (!storage::is_transient(reply.status())) return answer(&pending, std::move(reply));
  if (pending.is_repeated()) pending.sent_ns = clock_.now_ns();
  pending.repetition = {};
  pending.retry_ns = clock_.now_ns() + kStorageRetryNs;
}

int64_t NodeStorageClient::step() {
  int64_t next_ns = kNever;
  for (const auto& [call, pending] : unanswered_) {
    if (pending->retry_ns <= clock_.now_ns()) {
      pending->retry_ns = kNever;
      say(*pending);
    }
    next_ns = std::min(next_ns, pending->retry_ns);
  }
  return next_ns;
}

int64_t NodeStorageClient::waiting_since_ns() const {
  int64_t since_ns = kNever;
  for (const auto& [call, pending] : unanswered_)
    if (!pending->is_repeated()) since_ns = std::min(since_ns, pending->sent_ns);
  return since_ns;
}
}  // namespace rs
