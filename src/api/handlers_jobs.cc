#include <algorithm>
#include <functional>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "api/caller.h"
#include "api/handlers.h"
#include "api/job_diagnosis_json.h"
#include "api/job_metrics_json.h"
#include "api/job_request.h"
#include "api/json.h"
#include "api/part_status_json.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
void add_event_time(const JobTime& time, Json* job) {
  if (time.watermark_micros)
    (*job)["watermark"] = time_text(std::clamp(*time.watermark_micros, int64_t{0}, INT64_MAX / 1000) * 1000);
  if (!time.partition.empty()) (*job)["held_by"] = {{"partition", time.partition}, {"state", time.partition_state}};
  job->update({{"late_rows", time.late_rows}, {"ahead_rows", time.ahead_rows}});
}

Json json_of(const DefinitionFacts& facts) {
  Json json = {{"sources", facts.sources}, {"sinks", facts.sinks}};
  if (facts.digest != 0) json["digest"] = absl::StrCat(absl::Hex(facts.digest, absl::kZeroPad16));
  if (facts.has_changing_rows) json["has_changing_rows"] = true;
  if (facts.follows_postgres) json["follows_postgres"] = true;
  if (!facts.branch_outputs.empty()) json["branch_outputs"] = facts.branch_outputs;
  if (!facts.scripts.empty()) json["scripts"] = facts.scripts;
  if (!facts.inferred_time.empty()) json["inferred_time"] = facts.inferred_time;
  return json;
}

Json json_of(const JobInfo& job) {
  Json json = {{"job", job.id}, {"state", job.state}};
  if (!job.reason.empty()) json["reason"] = job.reason;
  json.update({{"text", job.text},
               {"delivery", job.delivery},
               {"output", job.output},
               {"output_begin", job.output_begin},
               {"submitted", time_text(job.submitted_wall_ns)}});
  if (job.ended_wall_ns != 0) json["ended"] = time_text(job.ended_wall_ns);
  json.update({{"seconds", job.seconds},
               {"tuples_in", job.tuples_in},
               {"tuples_out", job.tuples_out},
               {"bytes_in", job.bytes_in},
               {"bytes_total", job.bytes_total},
               {"rate", job.rate},
               {"tasks", job.tasks},
               {"retries", job.restarts},
               {"duplicates_rejected", job.duplicates_rejected}});
  if (job.missing_numbers > 0) json["missing_numbers"] = job.missing_numbers;
  json["sink"] = job.sink;
  json["endless"] = job.endless;
  if (job.endless && job.ended_wall_ns == 0) json["lag_bytes"] = job.lag_bytes;
  if (job.wal_bytes) json["wal_bytes"] = *job.wal_bytes;
  if (job.expiring_bytes > 0) json["expiring_bytes"] = job.expiring_bytes;
  if (!job.name.empty()) json["name"] = job.name;
  json["partial"] = job.partial;
  if (job.resumable_until_wall_ns != 0) json["resumable_until"] = time_text(job.resumable_until_wall_ns);
  if (job.changing) json["changing"] = true;
  if (!job.failed_update.empty()) json["failed_update"] = job.failed_update;
  if (!job.plan_file.empty()) json["plan_file"] = job.plan_file;
  if (job.event_time) add_event_time(*job.event_time, &json);
  if (!job.submitted_by.empty()) json["submitted_by"] = job.submitted_by;
  if (!job.sql.empty()) json["sql"] = job.sql;
  if (job.facts) json["facts"] = json_of(*job.facts);
  if (job.why) json["why"] = diagnosis_json(*job.why);
  if (!job.parts.empty()) json["parts"] = parts_json(job.parts);
  return json;
}

Json json_of(const JobTask& task) {
  return {{"job", task.job},
          {"stage", task.stage},
          {"task", task.task},
          {"node", task.node},
          {"pid", task.pid},
          {"operator", task.operation},
          {"log", task.log},
          {"state", task.state},
          {"incarnation", task.incarnation},
          {"rate", task.rate},
          {"rate_out", task.rate_out},
          {"busy", task.busy},
          {"blocked", task.blocked},
          {"state_keys", task.state_keys},
          {"state_bytes", task.state_bytes},
          {"address", task.address}};
}

Json tasks_json(const JobAnswer& answer) {
  Json tasks = Json::array();
  for (const JobTask& task : answer.tasks) tasks.push_back(json_of(task));
  return {{"tasks", tasks}};
}

// What an operation answers, when it does.
class JobReply final : public LateReply {
 public:
  using Shape = std::function<StatusOr<ApiReply>(const JobAnswer& answer)>;
  JobReply(std::unique_ptr<JobOperation> operation, Shape shape)
      : operation_(std::move(operation)), shape_(std::move(shape)) {}

  std::optional<StatusOr<ApiReply>> poll(int64_t) override {
    RS_CHECK(operation_ != nullptr && shape_ != nullptr, "an operation was begun, and its answer has a form");
    const auto answer = operation_->poll();
    if (!answer) return std::nullopt;
    if (!answer->ok()) return answer->status();
    return shape_(**answer);
  }

 private:
  const std::unique_ptr<JobOperation> operation_;
  const Shape shape_;
};

StatusOr<ApiReply> begin(const NodeService& node, const JobOrder& order, const JobReply::Shape& shape) {
  if (node.jobs == nullptr)
    return make_error(ErrorId::kNotYet, "this node does not run jobs",
                      {{"next", "choose another node with --node NAME"}});
  ApiReply reply;
  reply.late = std::make_unique<JobReply>(node.jobs->begin(order), shape);
  return reply;
}

// The job, with what the request did to it.
Json outcome_json(const JobAnswer& answer) {
  RS_CHECK(!answer.jobs.empty(), "the request concerns a job");
  Json json = json_of(answer.jobs[0]);
  if (!answer.outcome.empty()) json["outcome"] = answer.outcome;
  if (!answer.warnings.empty()) json["warnings"] = answer.warnings;
  return json;
}

StatusOr<ApiReply> one_job(const JobAnswer& answer) {
  if (answer.jobs.empty())  // who was asked has not heard of it yet, or not any more
    return make_error(ErrorId::kNoJob, "unknown job", {{"next", "rainstorm jobs"}});
  return json_reply(outcome_json(answer));
}

Json with_meta_warning(Json answer, const MetaWhere& meta) {
  if (meta.store == "embedded")
    answer["warning"] =
        "the meta store is embedded in one node" + (meta.at.empty() ? "" : " (" + meta.at[0] + ")") +
        ", a single point of failure: while it is down, no task is replaced. To avoid this, use etcd (--meta-etcd)";
  return answer;
}

StatusOr<ApiReply> submitted_job(const JobAnswer& answer, const MetaWhere& meta) {
  constexpr int kOk = 200, kCreated = 201;
  const bool created = answer.outcome.empty() || answer.outcome == "started";
  return json_reply(with_meta_warning(outcome_json(answer), meta), created ? kCreated : kOk);
}
}  // namespace

StatusOr<ApiReply> get_jobs(const ApiRequest&, const NodeService& node) {
  return begin(node, {.kind = JobOrder::Kind::kList}, [](const JobAnswer& answer) -> StatusOr<ApiReply> {
    Json jobs = Json::array();
    for (const JobInfo& job : answer.jobs) jobs.push_back(json_of(job));
    return json_reply({{"jobs", jobs}});
  });
}

StatusOr<ApiReply> post_job(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(job, read_job_request(request.http, JobOrder::Kind::kSubmit));
  // Only the node's own user may name another submitter, which its inspectors do for the page.
  if (request.caller != nullptr && request.caller->name != "user") job.submitted_by = request.caller->token_name();
  return begin(node, {.kind = JobOrder::Kind::kSubmit, .request = std::move(job)},
               [meta = node.status.status().meta](const JobAnswer& answer) { return submitted_job(answer, meta); });
}

StatusOr<ApiReply> post_connection_check(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(job, read_connection_check(request.http));
  return begin(node, {.kind = JobOrder::Kind::kSubmit, .request = job},
               [defined = !job.definition.empty()](const JobAnswer& answer) -> StatusOr<ApiReply> {
                 Json json = {{"text", answer.changes.empty() ? "" : answer.changes.front()}};
                 if (defined && answer.changes.size() > 1) json["definition"] = absl::Base64Escape(answer.changes[1]);
                 return json_reply(json);
               });
}

StatusOr<ApiReply> post_resume(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(job, read_job_request(request.http, JobOrder::Kind::kResume));
  return begin(node, {.kind = JobOrder::Kind::kResume, .request = std::move(job), .job = request.words.at(0)}, one_job);
}

StatusOr<ApiReply> post_update(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(job, read_job_request(request.http, JobOrder::Kind::kUpdate));
  return begin(node, {.kind = JobOrder::Kind::kUpdate, .request = std::move(job), .job = request.words.at(0)},
               [](const JobAnswer& answer) -> StatusOr<ApiReply> {
                 Json json = outcome_json(answer);
                 json["changes"] = answer.changes;
                 if (answer.changes_views) json["changes_views"] = true;
                 if (answer.reads_history) json["reads_history"] = true;
                 if (!answer.backfilled_views.empty()) json["backfilled_views"] = answer.backfilled_views;
                 if (!answer.notices.empty()) json["notices"] = answer.notices;
                 return json_reply(json);
               });
}

StatusOr<ApiReply> delete_update(const ApiRequest& request, const NodeService& node) {
  return begin(node, {.kind = JobOrder::Kind::kCancelUpdate, .job = request.words.at(0)}, one_job);
}

StatusOr<ApiReply> delete_job(const ApiRequest& request, const NodeService& node) {
  return begin(node, {.kind = JobOrder::Kind::kRemove, .job = request.words.at(0)}, one_job);
}

StatusOr<ApiReply> get_job(const ApiRequest& request, const NodeService& node) {
  return begin(node, {.kind = JobOrder::Kind::kList, .job = request.words.at(0)}, one_job);
}

StatusOr<ApiReply> get_job_metrics(const ApiRequest& request, const NodeService& node) {
  JobOrder order{.kind = JobOrder::Kind::kMetrics, .job = request.words.at(0)};
  if (const std::string* after = request.parameter("after")) {
    RS_ASSIGN_OR_RETURN(second, read_number("after", *after));
    order.after_second = static_cast<int64_t>(std::min<uint64_t>(second, INT64_MAX));
  }
  return begin(node, order, [](const JobAnswer& answer) -> StatusOr<ApiReply> {
    if (answer.jobs.empty()) return one_job(answer);
    Json json = {{"job", json_of(answer.jobs[0])}};
    json.update(metrics_json(answer.jobs[0], answer.metrics.value_or(JobMetrics())));
    return json_reply(json);
  });
}

StatusOr<ApiReply> get_task_logs(const ApiRequest& request, const NodeService& node) {
  const auto shape = [](const JobAnswer& answer) -> StatusOr<ApiReply> {
    const JobTaskLogs& found = answer.logs.value();
    Json logs = Json::array();
    for (const JobTaskLogs::Log& log : found.logs) {
      Json files = Json::array();
      for (const JobTaskLogs::File& file : log.files)
        files.push_back({{"name", file.name}, {"id", file.id}, {"first", file.first}});
      logs.push_back({{"task", log.task}, {"needed", log.needed}, {"files", files}});
    }
    return json_reply({{"plan", found.plan},
                       {"begins_behind", found.begins_behind},
                       {"loading", found.is_loading},
                       {"committed", answer.committed.value_or(0)},
                       {"logs", logs}});
  };
  return begin(node, {.kind = JobOrder::Kind::kTaskLogs, .job = request.words.at(0)}, shape);
}

StatusOr<ApiReply> post_stop(const ApiRequest& request, const NodeService& node) {
  const auto body = read_object(request.http, {"drain", "for_snapshot"});
  if (!body.ok()) return body.status();
  const auto drain = read_boolean(*body, "drain", false);
  if (!drain.ok()) return drain.status();
  RS_ASSIGN_OR_RETURN(for_snapshot, read_boolean(*body, "for_snapshot", false));
  if (for_snapshot && *drain) return make_error(ErrorId::kApiRequest, "drain excludes for_snapshot");
  if (for_snapshot) return begin(node, {.kind = JobOrder::Kind::kStopForSnapshot, .job = request.words.at(0)}, one_job);
  return begin(node, {.kind = JobOrder::Kind::kStop, .job = request.words.at(0), .drain = *drain}, one_job);
}

StatusOr<ApiReply> post_rescale(const ApiRequest& request, const NodeService& node) {
  const auto body = read_object(request.http, {"sizes"});
  if (!body.ok()) return body.status();
  JobOrder order{.kind = JobOrder::Kind::kRescale, .job = request.words.at(0)};
  const auto is_number = [](const Json& word) {
    return word.is_number_unsigned() && word.get<uint64_t>() <= UINT32_MAX;
  };
  const Json sizes = body->value("sizes", Json());
  if (!sizes.is_array() || sizes.empty()) return bad_field("sizes", "a list");
  for (const Json& size : sizes) {
    const Json stage = size.is_object() ? size.value("stage", Json()) : Json();
    const Json tasks = size.is_object() ? size.value("tasks", Json()) : Json();
    if (!is_number(stage) || !is_number(tasks))
      return bad_field("sizes", "a list of objects with the integers stage and tasks");
    order.sizes.emplace_back(stage.get<uint32_t>(), tasks.get<uint32_t>());
  }
  return begin(node, order, one_job);
}

StatusOr<ApiReply> get_tasks(const ApiRequest& request, const NodeService& node) {
  const std::string* job = request.parameter("job");
  return begin(node, {.kind = JobOrder::Kind::kTasks, .job = job ? *job : ""},
               [](const JobAnswer& answer) -> StatusOr<ApiReply> { return json_reply(tasks_json(answer)); });
}

StatusOr<ApiReply> post_drain(const ApiRequest& request, const NodeService& node) {
  const auto body = read_object(request.http, {"node", "drained"});
  if (!body.ok()) return body.status();
  const auto name = read_text(*body, "node");
  if (!name.ok()) return name.status();
  const auto drained = read_boolean(*body, "drained", true);
  if (!drained.ok()) return drained.status();
  const JobOrder order{.kind = JobOrder::Kind::kDrain, .drain = *drained, .node = *name};
  return begin(node, order, [order, meta = node.status.status().meta](const JobAnswer& answer) -> StatusOr<ApiReply> {
    return json_reply(
        with_meta_warning({{"node", order.node}, {"drained", order.drain}, {"tasks", answer.tasks.size()}}, meta));
  });
}

StatusOr<ApiReply> post_kill(const ApiRequest& request, const NodeService& node) {
  const auto body = read_object(request.http, {"node", "pid"});
  if (!body.ok()) return body.status();
  const auto name = read_text(*body, "node");
  if (!name.ok()) return name.status();
  const Json pid = body->value("pid", Json());
  if (!pid.is_number_unsigned() || pid.get<uint64_t>() < 2 || pid.get<uint64_t>() > INT32_MAX)
    return bad_field("pid", "a process ID");
  return begin(node, {.kind = JobOrder::Kind::kKill, .node = *name, .pid = pid.get<int64_t>()},
               [](const JobAnswer& answer) -> StatusOr<ApiReply> { return json_reply(tasks_json(answer)); });
}
}  // namespace rs
