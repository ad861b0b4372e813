#include "cli/stream/session.h"

#include "cli/notes.h"

namespace rs {
StatusOr<storage::Reply> send_storage_request(storage::Request request, int64_t patience_ms, ApiClient* client,
                                              Failover* failover, bool* repeated) {
  constexpr int64_t kAnswerMs = 50'000;  // A node gives up each of a request's few steps after 15 s.
  constexpr int64_t kRetryMs = 50;
  const ClientBackend& backend = client->backend();
  io::HttpCall call{.method = "POST",
                    .target = "/api/v1/storage",
                    .headers = {{"Content-Type", "application/octet-stream"}},
                    .body = storage::encode(std::move(request)),
                    .answer_ms = kAnswerMs};
  const int64_t give_up_ms = backend.now_ms() + patience_ms;
  for (*repeated = false;; *repeated = true) {
    const StatusOr<std::string> answer = failover->send(&call);
    if (!answer.ok()) {
      RS_RETURN_IF_ERROR(failover->recover(answer.status()));
      continue;
    }
    failover->progressed();
    StatusOr<storage::Reply> reply = storage::decode_reply(*answer);
    if (!storage::is_transient(reply.status()) || backend.now_ms() >= give_up_ms) return reply;
    if (client->cancelled() && client->cancelled()()) return absl::CancelledError("cancelled");
    backend.nap(kRetryMs);
    // A node that is cut off from the others answers, but cannot serve.
    if (!absl::IsResourceExhausted(reply.status())) client->change_to_another();
  }
}

Uuid StreamSession::new_id() const {
  const uint64_t high = client_.backend().random();
  return random_uuid(high, client_.backend().random());
}

void StreamSession::warn(const std::string& text) const { console_.err(warning_line(text, command_.json)); }
}  // namespace rs
