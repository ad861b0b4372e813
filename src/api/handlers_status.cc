#include <algorithm>

#include "api/handlers.h"
#include "api/json.h"
#include "api/metric_sheet.h"
#include "base/check.h"

namespace rs {
namespace {
// Parts that are unknown (a disk without a bound) are left out.
Json json_of(const FilesHealth::Disk& disk) {
  Json json = {{"node", disk.node}, {"scrubbed_percent", disk.scrubbed_percent}, {"bad_records", disk.bad_records}};
  if (disk.bytes != UINT64_MAX) json["bytes"] = disk.bytes, json["free_bytes"] = disk.free_bytes;
  if (!disk.forbids.empty()) json["forbids"] = disk.forbids;
  return json;
}

Json json_of(const FilesHealth& health) {
  Json json = {{"copies", health.copies},         {"groups", health.groups},
               {"unwell", Json::array()},         {"disks", Json::array()},
               {"copy_bytes", health.copy_bytes}, {"copy_bytes_per_s", health.copy_bytes_per_s}};
  if (health.copy_bytes > 0 && health.copy_bytes_per_s > 0)
    json["copy_seconds"] = (health.copy_bytes + health.copy_bytes_per_s - 1) / health.copy_bytes_per_s;
  for (const FilesHealth::Group& group : health.unwell)
    json["unwell"].push_back({{"group", group.group},
                              {"replicas", group.replicas},
                              {"in_doubt", group.in_doubt},
                              {"copy_bytes", group.copy_bytes},
                              {"waits_for", group.waits_for}});
  for (const FilesHealth::Disk& disk : health.disks) json["disks"].push_back(json_of(disk));
  if (!health.silent.empty()) json["silent"] = health.silent;
  return json;
}

Json failed_jobs_json(const std::vector<JobInfo>& jobs) {
  constexpr size_t kMaxListed = 100;  // The newest are listed.
  Json json = Json::array();
  for (size_t i = jobs.size() - std::min(jobs.size(), kMaxListed); i < jobs.size(); ++i) {
    json.push_back({{"job", jobs[i].id}, {"reason", jobs[i].reason}, {"ended", time_text(jobs[i].ended_wall_ns)}});
    if (!jobs[i].name.empty()) json.back()["name"] = jobs[i].name;
  }
  return json;
}

// The status, once the file system has reported its health and the leader its jobs.
class StatusReply final : public LateReply {
 public:
  StatusReply(Json status, std::unique_ptr<FileOperation> health, std::unique_ptr<JobOperation> jobs)
      : status_(std::move(status)), health_(std::move(health)), jobs_(std::move(jobs)) {}

  std::optional<StatusOr<ApiReply>> poll(int64_t waited_ms) override {
    constexpr int64_t kJobsPatienceMs = 1'000;  // A status is wanted most when there is no leader.
    RS_CHECK(status_.is_object(), "what the others report is added to the node's own status");
    while (health_) {
      const FileStep step = health_->next();
      if (step.kind == FileStep::Kind::kNothing) break;
      if (step.kind == FileStep::Kind::kHealth) status_["files"] = json_of(step.health);
      if (step.kind == FileStep::Kind::kEnd) health_.reset();
    }
    if (const auto answer = jobs_ ? jobs_->poll() : std::nullopt) {
      jobs_.reset();
      if (answer->ok()) warn_of_retention((*answer)->jobs);
    }
    if (health_ || (jobs_ && waited_ms < kJobsPatienceMs)) return std::nullopt;
    return json_reply(status_);
  }

 private:
  void warn_of_retention(const std::vector<JobInfo>& jobs) {
    for (const JobInfo& job : jobs)
      if (job.expiring_bytes > 0)
        status_["warnings"].push_back(job.id + " is " + std::to_string(job.lag_bytes) +
                                      " bytes behind its stream, and retention will soon delete " +
                                      std::to_string(job.expiring_bytes) + " of them, which will stop the job");
  }

  Json status_;
  std::unique_ptr<FileOperation> health_;
  std::unique_ptr<JobOperation> jobs_;
};
}  // namespace

StatusOr<ApiReply> get_health(const ApiRequest&, const NodeService&) {
  return ApiReply{200, "text/plain; charset=utf-8", "ok\n", nullptr};  // the loop that answers is the node's own
}

StatusOr<ApiReply> get_readiness(const ApiRequest&, const NodeService& node) {
  const std::string why = node.status.why_not_ready();
  return ApiReply{why.empty() ? 200 : 503, "text/plain; charset=utf-8", why.empty() ? "ok\n" : why + "\n", nullptr};
}

StatusOr<ApiReply> get_metrics(const ApiRequest&, const NodeService& node) {
  MetricSheet sheet;
  node.status.measure(&sheet);
  return ApiReply{200, std::string(MetricSheet::kContentType), sheet.text(), nullptr};
}

StatusOr<ApiReply> get_status(const ApiRequest&, const NodeService& node) {
  const NodeStatus status = node.status.status();
  const MemberProtocol protocol = node.protocol.protocol();
  Json counts = {{"alive", 0}, {"suspect", 0}, {"failed", 0}, {"left", 0}};
  for (const NodeInfo& info : node.members.nodes()) {
    Json& count = counts[std::string(state_name(info.state))];
    count = count.get<uint64_t>() + 1;
  }
  Json warnings = Json::array();
  for (const std::string& warning : status.warnings) warnings.push_back(warning);
  Json json = {{"node", rs::json_of(node.members.self())},
               {"version", status.version},
               {"pid", status.pid},
               {"started", time_text(status.started_wall_ns)},
               {"folder", status.folder},
               {"meta", {{"store", status.meta.store}, {"at", status.meta.at}}},
               {"nodes", counts},
               {"protocol", {{"mode", mode_name(protocol.mode)}, {"suspicion", protocol.suspicion}}},
               {"drop", node.protocol.drop()},
               {"warnings", warnings}};
  if (!status.sql.empty()) json["sql"] = status.sql;
  if (node.jobs != nullptr) json["failed_jobs"] = failed_jobs_json(node.jobs->failed_jobs());
  if (node.files == nullptr) return json_reply(json);
  ApiReply reply;
  reply.late = std::make_unique<StatusReply>(
      json, node.files->begin({.kind = FileOrder::Kind::kHealth}),
      node.jobs != nullptr && node.jobs->has_live_jobs() ? node.jobs->begin({}) : nullptr);
  return reply;
}

StatusOr<ApiReply> post_recover_meta(const ApiRequest& request, const NodeService& node) {
  const auto body = read_object(request.http, {"without"});
  if (!body.ok()) return body.status();
  const Json given = body->contains("without") ? body->at("without") : Json::array();
  if (!given.is_array()) return bad_field("without", "a list of nodes");
  std::vector<std::string> without;
  for (const Json& name : given) {
    if (!name.is_string()) return bad_field("without", "a list of nodes");
    without.push_back(name.get<std::string>());
  }
  RS_RETURN_IF_ERROR(node.status.recover_meta(without));
  return json_reply({{"without", given}}, 202);
}

StatusOr<ApiReply> get_config(const ApiRequest&, const NodeService& node) {
  Json values = Json::array();
  for (const ConfigValue& value : node.status.config())
    values.push_back({{"name", value.name}, {"value", value.value}, {"origin", value.origin}});
  return json_reply({{"values", values}});
}
}  // namespace rs
