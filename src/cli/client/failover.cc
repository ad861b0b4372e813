#include "cli/client/failover.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "cli/client/fields.h"

namespace rs {
namespace {
constexpr int64_t kFailoverMs = 15'000, kFailoverNapMs = 100;
constexpr int64_t kAfterSilenceMs = 2'000;  // A call that timed out has used up most of the command's patience.
constexpr int64_t kMostQuietMs = 3'200;

// The HTTP server refuses a connection over its limit with 503. Unlike the errors of the API, that has no error code.
bool is_turned_away(const StatusOr<io::HttpAnswer>& answer) {
  constexpr int kServiceUnavailable = 503;
  if (!answer.ok() || answer->status != kServiceUnavailable) return false;
  const Json problem = read_json(answer->body);
  return has(problem, "detail") && !has(problem, "code");
}
}  // namespace

ClientBackend waiting_for_connections(const ClientBackend& backend) {
  ClientBackend waiting = backend;
  waiting.call = [&backend](const io::Endpoint& to, const io::HttpCall& call, const io::HttpReader& reader,
                            const std::function<bool()>& cancelled) {
    for (int64_t waited_ms = 0;;) {
      auto answer = backend.call(to, call, reader, cancelled);
      if (!is_turned_away(answer) || waited_ms >= call.answer_ms) return answer;
      const int64_t nap_ms = std::clamp<int64_t>(waited_ms, 10, 2 * kFailoverNapMs);
      backend.nap(nap_ms);
      waited_ms += nap_ms;
    }
  };
  return waiting;
}

// Nodes that do not run refuse at once, so a round that took long has met one that does.
Status choose_patiently(ApiClient* client) {
  constexpr int64_t kSlowRoundMs = 1'000, kLastRoundMs = 10'000;
  const auto& now_ms = client->backend().now_ms;
  for (const int64_t begun_ms = now_ms();;) {
    const int64_t round_ms = now_ms();
    Status chosen = client->choose(ApiClient::Whose::kAny);
    if (!is_node_lost(chosen) || now_ms() - round_ms < kSlowRoundMs || now_ms() - begun_ms > kLastRoundMs)
      return chosen;
  }
}

bool is_node_lost(const Status& status) {
  return error_id(status) == ErrorId::kUnreachable || error_id(status) == ErrorId::kTimedOut;
}

StatusOr<std::string> Failover::send(io::HttpCall* call, int* status) {
  StatusOr<std::string> answer;
  RS_RETURN_IF_ERROR(watched([&] {
    answer = client_.send(call, status);
    return answer.status();
  }));
  reached_ = true;
  return answer;
}

Status Failover::stream(const io::HttpCall& call, const io::HttpReader& reader) {
  return watched([&] {
    return client_.stream(call, [&](std::string_view piece) {
      const bool more = reader(piece);
      reached_ = true;
      heard_ms_ = client_.backend().now_ms();
      return more;
    });
  });
}

Status Failover::watched(const std::function<Status()>& call) {
  RS_CHECK(!client_.node().empty(), "a node was chosen");
  std::function<bool()> cancelled = client_.cancelled();
  bool silent = false;
  heard_ms_ = client_.backend().now_ms();
  client_.set_cancelled([&] {
    if (cancelled && cancelled()) return true;
    silent = stands_still();
    return silent;
  });
  Status ended = call();
  client_.set_cancelled(std::move(cancelled));
  if (!silent) return ended;
  reached_ = true;
  quiet_ms_ = std::min(2 * quiet_ms_, kMostQuietMs);  // If all nodes are slow, changing them only adds load.
  return make_error(ErrorId::kUnreachable, client_.node() + " is not responding");
}

bool Failover::stands_still() {
  if (client_.backend().now_ms() - heard_ms_ < quiet_ms_) return false;
  ApiClient probe = client_;
  probe.set_cancelled(nullptr);
  const Status health = probe.send({.target = "/healthz", .answer_ms = quiet_ms_}).status();
  const bool replaceable = error_id(health) == ErrorId::kTimedOut && probe.change_to_another();
  heard_ms_ = client_.backend().now_ms();
  return replaceable;
}

void Failover::progressed() {
  reached_ = true;
  tries_ = 0;
}

Status Failover::recover(const Status& why) {
  RS_CHECK(!why.ok(), "only a failed call is recovered from");
  if (!is_node_lost(why)) return why;
  const ClientBackend& backend = client_.backend();
  const bool timed_out = error_id(why) == ErrorId::kTimedOut;
  if (tries_++ == 0) give_up_ms_ = backend.now_ms() + (timed_out ? kAfterSilenceMs : kFailoverMs);
  if (backend.now_ms() > give_up_ms_ || tries_ > kFailoverMs / kFailoverNapMs) return why;
  if (!reached_ && !client_.named_node().empty()) return why;
  if (tries_ > 1) backend.nap(kFailoverNapMs);
  if (client_.change_to_another()) return Ok();
  if (client_.cancelled() && client_.cancelled()()) return absl::CancelledError("cancelled");
  return reached_ && !timed_out ? Ok() : why;  // The same node may be restarting.
}
}  // namespace rs
