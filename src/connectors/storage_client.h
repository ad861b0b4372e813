// How a connector reaches the streams and files of a cluster: through its node in a task process, and over HTTP in
// `rainstorm run`.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "base/error.h"
#include "storage/protocol.h"

namespace rs {
// A request in flight. It belongs to the thread that sent it. Destroying it gives up on the reply.
class PendingReply {
 public:
  virtual ~PendingReply() = default;
  virtual std::optional<StatusOr<storage::Reply>> take() = 0;  // Returns nothing until the reply has arrived.
  virtual bool is_repeated() const { return false; }           // See StorageClient::send_repeatedly().
};

class StorageClient {
 public:
  virtual ~StorageClient() = default;
  // The client of a running job repeats a request for as long as the cluster is away, so every error is final. `woken`
  // may be called from any thread when the reply has arrived.
  virtual std::unique_ptr<PendingReply> send(storage::Request request, std::function<void()> woken) = 0;

  // Like send(), for a watch or a report that is sent every second. A client may have it repeated elsewhere, so that an
  // idle task is not woken. The reply is then the first error, the first with news, or the last one within `span_ns`.
  struct Repetition {
    int64_t span_ns = 0;
    std::optional<uint64_t> known = {};  // storage::news_digest() of a reply without news. Nothing: none has any.
  };
  virtual std::unique_ptr<PendingReply> send_repeatedly(storage::Request request, const Repetition& /*repetition*/,
                                                        std::function<void()> woken) {
    return send(std::move(request), std::move(woken));
  }

  // True if large reads of the target are currently made on the caller's thread (H20), so that nothing overlaps them.
  virtual bool reads_directly(const storage::Target& /*target*/) const { return false; }
  // Takes back the text of a reply that is no longer needed. Reading into it again saves clearing a new buffer.
  virtual void recycle(std::string&& /*text*/) {}
};

// The reply as the kind that its request is answered with.
template <class Kind>
StatusOr<Kind> reply_as(StatusOr<storage::Reply> reply) {
  if (!reply.ok()) return reply.status();
  if (auto* wanted = std::get_if<Kind>(&*reply)) return std::move(*wanted);
  return make_error(ErrorId::kApiAnswer, "unexpected response to a storage request");
}

// Takes the reply of `pending` if there is a request and it has been answered, and then resets `pending`.
template <class Kind>
std::optional<StatusOr<Kind>> take_reply(std::unique_ptr<PendingReply>* pending) {
  std::optional<StatusOr<storage::Reply>> reply = *pending ? (*pending)->take() : std::nullopt;
  if (!reply) return std::nullopt;
  pending->reset();
  return reply_as<Kind>(*std::move(reply));
}
}  // namespace rs
