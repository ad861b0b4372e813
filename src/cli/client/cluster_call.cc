#include "cli/client/cluster_call.h"

#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "cli/client/api_client.h"
#include "cli/client/failover.h"
#include "cli/client/jobs/job_definition.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/jobs/state_views.h"
#include "plan/released/recorded_job.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
constexpr int64_t kStorageAnswerMs = 20'000;  // A node itself gives up after 15 s.

// The connection of one thread. It moves to another node when its own fails.
class ClusterConnection {
 public:
  ClusterConnection(ClientCommand command, const Console& console, const ClientBackend& backend)
      : command_(std::move(command)),
        console_(console),
        client_(command_, console, backend),
        states_(console, backend.directory) {}

  // A cluster that has nodes is waited for, but a folder without any is a mistake.
  Status check_folder() {
    if (!client_.named_node().empty()) return Ok();
    RS_ASSIGN_OR_RETURN(folder, find_cluster(command_.cluster, console_.environment, console_.working_directory));
    RS_ASSIGN_OR_RETURN(names, client_.backend().node_names(folder));
    return names.empty() ? client_.choose(ApiClient::Whose::kAny) : Ok();
  }

  StatusOr<storage::Reply> call(const storage::Request& request, const std::function<bool()>& cancelled) {
    if (command_.cluster.empty() && command_.node.empty())
      if (std::optional<StatusOr<storage::Reply>> local = states_.answer(request)) return *std::move(local);
    if (!folder_) folder_ = check_folder();
    if (const auto* const view = std::get_if<storage::ReadView>(&request); view != nullptr && !folder_->ok())
      return make_error(ErrorId::kNoView, "no state " + view->job + " has served views, and there is no cluster",
                        {{"next", "start that job with --state " + view->job +
                                      " --listen PORT, or name its cluster with --cluster"}});
    if (!folder_->ok()) return storage::as_lasting(*folder_);
    client_.set_cancelled(cancelled);
    const StatusOr<std::string> body = post(request);
    if (body.ok()) {
      answered_ = true;
      return storage::decode_reply(*body);
    }
    if (absl::IsCancelled(body.status())) return body.status();
    if (failover_) client_.change_to_another();
    // Once a node has answered, a refusal may be passing: one that has just started does not know the tokens yet.
    if (!answered_ || storage::is_transient(body.status())) return body.status();
    return make_error(ErrorId::kUnreachable, report_of(body.status()).message);
  }

 private:
  StatusOr<std::string> post(const storage::Request& request) {
    if (!failover_) {
      RS_RETURN_IF_ERROR(client_.choose(ApiClient::Whose::kAny));
      failover_.emplace(&client_);
    }
    client_.learn_machines();
    io::HttpCall call = storage_call(request);
    return failover_->send(&call);
  }

  const ClientCommand command_;
  const Console& console_;
  ApiClient client_;
  StateViews states_;
  std::optional<Status> folder_;
  std::optional<Failover> failover_;
  bool answered_ = false;
};
}  // namespace

io::HttpCall storage_call(storage::Request request) {
  io::HttpCall call{.method = "POST", .target = "/api/v1/storage", .body = storage::encode(std::move(request))};
  call.headers.emplace_back("Content-Type", "application/octet-stream");
  call.answer_ms = kStorageAnswerMs;
  return call;
}

StatusOr<JobSpec> check_connections(const JobSpec& job, ApiClient* client, const std::string& sink_content) {
  const JobSpec sent = as_typed_job(job);
  Json body = Json::object();
  add_job_fields(sent, sent, client, &body);
  if (!sink_content.empty()) body["sink_content"] = sink_content;
  io::HttpCall call{
      .method = "POST", .target = "/api/v1/connections/check", .body = dumped(body), .answer_ms = kExternalAnswerMs};
  RS_ASSIGN_OR_RETURN(answer, ask_json(std::move(call), client));
  std::string definition;
  absl::Base64Unescape(text_in(answer, "definition"), &definition);
  return job_of_record(text_in(answer, "text"), definition);
}

ConnectCluster cluster_connector(const std::string& cluster, const std::string& node, const Console& console,
                                 const ClientBackend& backend) {
  ClientCommand command;
  command.cluster = cluster;
  command.node = node;
  return [command, &console, &backend]() -> StatusOr<ClusterCall> {
    // Shared only because a std::function has to be copyable.
    const auto connection = std::make_shared<ClusterConnection>(command, console, backend);
    return ClusterCall([connection](const storage::Request& request, const std::function<bool()>& cancelled) {
      return connection->call(request, cancelled);
    });
  };
}
}  // namespace rs
