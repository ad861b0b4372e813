#include "node/full_disk.h"

#include "api/api.h"
#include "api/problem.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "io/disk_space.h"
#include "io/real/http_server.h"
#include "io/real/real.h"
#include "io/real/signals.h"

namespace rs {
bool wait_for_room(const NodePaths& node, const Status& refusal, const std::function<void(const Status&)>& tell) {
  RS_CHECK(absl::IsResourceExhausted(refusal), "waiting helps only against a lack of room");
  constexpr int64_t kStepNs = 50 * kMillisecond;
  constexpr int64_t kLongestNs = 30 * kSecond;  // A raised quota or a freed inode does not show as free space.
  const Status why = make_error(
      ErrorId::kNodeDiskFull, "the disk of " + node.folder + " is full: the node waits",
      {{"where", std::string(refusal.message())}, {"next", "make room on that disk; the node then goes on by itself"}});
  io::catch_signals();
  const auto lock = lock_node(node, io::real_directory().get());
  const auto http = io::real_http_server({.body_bound = Api::body_bound, .wake = [] {}});
  // A new folder may have no room even for its lock or its socket. Then only `tell` is heard.
  if (const auto socket = io::parse_endpoint("unix:" + node.api_socket); socket.ok())
    http->listen(*socket).IgnoreError();
  tell(why);
  const io::DiskGauge disk = io::real_disk_gauge(node.folder);
  const uint64_t free = disk().free;
  for (int64_t waited_ns = 0; waited_ns < kLongestNs; waited_ns += kStepNs) {
    if (io::caught_signals() > io::caught_hangups()) return false;
    if (waited_ns >= kSecond && disk().free > free) break;
    for (const io::HttpEvent& event : http->take())
      if (const auto* asked = std::get_if<io::Asked>(&event)) http->answer(asked->id, problem_answer(why));
    io::nap_ns(kStepNs);
  }
  return true;
}

Status check_room(const NodePaths& node) {
  const auto socket = io::parse_endpoint("unix:" + node.api_socket);
  if (!socket.ok()) return Ok();
  const auto answer = io::http_call(*socket, {.target = "/healthz", .answer_ms = 1'000});
  if (!answer.ok() || answer->status != http_status(absl::StatusCode::kUnavailable)) return Ok();
  const Status problem = problem_status(*answer);
  return error_id(problem) == ErrorId::kNodeDiskFull ? problem : Ok();
}
}  // namespace rs
