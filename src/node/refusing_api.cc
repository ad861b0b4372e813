#include "node/refusing_api.h"

#include "api/api.h"
#include "api/problem.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "io/real/http_server.h"
#include "io/real/signals.h"

namespace rs {
RefusingApi::RefusingApi(const NodePaths& node, Status why)
    : why_(std::move(why)), http_(io::real_http_server({.body_bound = Api::body_bound, .wake = [] {}})) {
  RS_CHECK(error_id(why_).has_value(), "the reason can be explained to people");
  io::catch_signals();
  // A disk may have no room even for the socket. Then stderr alone has the reason.
  const auto socket = io::parse_endpoint("unix:" + node.api_socket);
  if (socket.ok()) http_->listen(*socket).IgnoreError();
}

bool RefusingApi::serve(int64_t ns) {
  constexpr int64_t kStepNs = 50 * kMillisecond;
  for (; ns > 0; ns -= kStepNs) {
    if (io::caught_stops() > 0) return false;
    for (const io::HttpEvent& event : http_->take())
      if (const auto* asked = std::get_if<io::Asked>(&event)) http_->answer(asked->id, problem_answer(why_));
    io::nap_ns(kStepNs);
  }
  return true;
}

Status refusal_of(const NodePaths& node) {
  constexpr int kHealthy = 200;
  const auto socket = io::parse_endpoint("unix:" + node.api_socket);
  if (!socket.ok()) return Ok();
  const auto answer = io::http_call(*socket, {.target = "/healthz", .answer_ms = 1'000});
  if (!answer.ok() || answer->status == kHealthy) return Ok();
  const Status problem = problem_status(*answer);
  return error_id(problem) == ErrorId::kUnreachable ? Ok() : problem;  // It merely has too many connections.
}
}  // namespace rs
