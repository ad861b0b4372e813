#include "cli/client/jobs/send_submission.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/cluster_call.h"
#include "cli/client/failover.h"
#include "cli/client/jobs/job_request.h"
#include "cli/client/jobs/jobs.h"

namespace rs {
namespace {
io::HttpCall submission_call(const Json& body, bool is_external) {
  return {.method = "POST",
          .target = "/api/v1/jobs",
          .body = dumped(body),
          .answer_ms = is_external ? kExternalAnswerMs : kJobAnswerMs};
}

SentSubmission unknown_outcome(const Status& lost, const Json& body) {
  RS_CHECK(is_node_lost(lost), "only a lost node leaves the outcome unknown");
  const char* const next = body.contains("name") && !body.contains("fresh")
                               ? "repeat the command; a named job is never started twice"
                               : "check rainstorm jobs before you submit it again";
  return {make_error(error_id(lost).value_or(ErrorId::kUnreachable),
                     "it is not known whether the job started: " + std::string(lost.message()), {{"next", next}})};
}

SentSubmission read_answer(const StatusOr<std::string>& answer) {
  if (!answer.ok()) return {answer.status(), false};
  Json job = read_json(*answer);
  if (text_in(job, "job").empty())
    return {make_error(ErrorId::kApiAnswer, "unexpected response from the node",
                       {{"next", "check rainstorm jobs before you submit the job again"}})};
  const bool is_new = is_new_job(job);
  return {std::move(job), is_new};
}

// The request has no option that the node lacks, but it may list files that were found without being asked for.
SentSubmission send_to_older_node(Json body, bool is_external, ApiClient* client) {
  RS_CHECK(!body.contains("name") && !body.contains("env"), "an option that the user gave is never dropped");
  body.erase("request_id");
  const bool drops_files = body.erase("files") > 0;
  const StatusOr<std::string> answer = client->send(submission_call(body, is_external));
  if (is_node_lost(answer.status())) return unknown_outcome(answer.status(), body);
  SentSubmission sent = read_answer(answer);
  sent.lacks_files = drops_files;
  return sent;
}
}  // namespace

SentSubmission send_submission(Json body, bool needs_new_node, bool is_external, ApiClient* client) {
  RS_CHECK(body.contains("text") && !body.contains("request_id"), "each submission gets an id of its own");
  const auto& random = client->backend().random;
  body["request_id"] = absl::StrCat(absl::Hex(random(), absl::kZeroPad16), absl::Hex(random(), absl::kZeroPad16));
  Failover failover(client);
  // A node that is down from the start has certainly not started the job, which a failed submission cannot tell.
  io::HttpCall probe{.target = "/healthz"};
  for (Status up = failover.send(&probe).status(); !up.ok(); up = failover.send(&probe).status())
    if (const Status lost = failover.recover(up); !lost.ok()) return {lost, false};

  io::HttpCall call = submission_call(body, is_external);
  StatusOr<std::string> answer = failover.send(&call);
  if (error_id(answer.status()) == ErrorId::kApiRequest && body.erase("query") > 0) {
    call = submission_call(body, is_external);
    answer = failover.send(&call);
  }
  if (error_id(answer.status()) == ErrorId::kApiRequest) {
    if (needs_new_node) return {older_node_error(answer.status(), client->node()), false};
    return send_to_older_node(std::move(body), is_external, client);
  }
  if (!is_node_lost(answer.status())) return read_answer(answer);

  // From here on the first request may still take effect, so its uploads stay. An older node cannot tell whether it
  // has, and is passed over like a lost one.
  const Status lost = answer.status();
  while (is_node_lost(answer.status()) || error_id(answer.status()) == ErrorId::kApiRequest) {
    if (!failover.recover(lost).ok()) return unknown_outcome(lost, body);
    call = submission_call(body, is_external);
    answer = failover.send(&call);
  }
  if (answer.ok()) return {read_answer(answer).job};
  ErrorReport report = report_of(answer.status());
  report.details.emplace_back("note",
                              "an earlier attempt got no response and may have started the job; check rainstorm jobs");
  return {make_error(report.row->id, report.message, report.details)};
}

bool is_new_job(const Json& answer) { return !has(answer, "outcome") || text_in(answer, "outcome") == "started"; }
}  // namespace rs
