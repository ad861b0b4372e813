#include <charconv>
#include <cmath>
#include <functional>

#include "api/handlers.h"
#include "api/json.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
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
  if (job.expiring_bytes > 0) json["expiring_bytes"] = job.expiring_bytes;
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
          {"state_bytes", task.state_bytes}};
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

StatusOr<ApiReply> one_job(const JobAnswer& answer) {
  if (answer.jobs.empty())  // who was asked has not heard of it yet, or not any more
    return make_error(ErrorId::kNoJob, "unknown job", {{"next", "rainstorm jobs"}});
  return json_reply(json_of(answer.jobs[0]));
}

Json with_meta_warning(Json answer, const MetaWhere& meta) {
  if (meta.store == "embedded")
    answer["warning"] =
        "the meta store is embedded in one node" + (meta.at.empty() ? "" : " (" + meta.at[0] + ")") +
        ", a single point of failure: while it is down, no task is replaced. To avoid this, use etcd (--meta-etcd)";
  return answer;
}

StatusOr<ApiReply> new_job(const JobAnswer& answer, const MetaWhere& meta) {
  constexpr int kCreated = 201;
  RS_CHECK(answer.jobs.size() == 1, "a submission makes one job");
  ApiReply reply = json_reply(with_meta_warning(json_of(answer.jobs[0]), meta));
  reply.status = kCreated;
  return reply;
}

StatusOr<std::string> read_text(const Json& object, std::string_view name) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_string() || found->get_ref<const std::string&>().empty())
    return bad_field(name, "a string");
  return found->get<std::string>();
}

StatusOr<bool> read_boolean(const Json& object, std::string_view name, bool usual) {
  const auto found = object.find(name);
  if (found == object.end()) return usual;
  if (!found->is_boolean()) return bad_field(name, "true or false");
  return found->get<bool>();
}

StatusOr<std::vector<JobProgram>> read_programs(const Json& body) {
  std::vector<JobProgram> programs;
  const auto given = body.find("programs");
  if (given == body.end()) return programs;
  if (!given->is_array()) return bad_field("programs", "a list of objects");
  for (const Json& each : *given) {
    if (!each.is_object()) return bad_field("programs", "a list of objects");
    const auto argv0 = read_text(each, "argv0"), file = read_text(each, "file"), hash = read_text(each, "hash");
    for (const auto* field : {&argv0, &file, &hash})
      if (!field->ok()) return field->status();
    JobProgram program{*argv0, *file};
    const char* const end = hash->data() + hash->size();
    const auto read = std::from_chars(hash->data(), end, program.hash, 16);
    if (read.ec != std::errc() || read.ptr != end) return bad_field("hash", "up to 16 hexadecimal digits");
    programs.push_back(std::move(program));
  }
  return programs;
}

StatusOr<JobRequest> read_job(const Json& body) {
  const auto text = read_text(body, "text");
  if (!text.ok()) return text.status();
  JobRequest job{.text = *text};
  if (body.contains("typed")) {
    const auto typed = read_text(body, "typed");
    if (!typed.ok()) return typed.status();
    job.typed = *typed;
  }
  for (const auto& [name, value] : {std::pair("classic", &job.classic), std::pair("exactly_once", &job.exactly_once),
                                    std::pair("emit_changes", &job.emit_changes), std::pair("dry_run", &job.dry_run),
                                    std::pair("quarantine", &job.quarantine)}) {
    const auto given = read_boolean(body, name, *value);
    if (!given.ok()) return given.status();
    *value = *given;
  }
  for (const auto& [name, value] :
       {std::pair("max_line_bytes", &job.max_line_bytes), std::pair("batch_timeout_ms", &job.batch_timeout_ms),
        std::pair("program_memory_bytes", &job.program_memory_bytes),
        std::pair("program_processes", &job.program_processes)}) {
    if (body.contains(name) && !body[name].is_number_unsigned())
      return bad_field(name, "a non-negative integer (0 for the default)");
    *value = body.value(name, uint64_t{0});
  }
  if (const auto rate = body.find("rate"); rate != body.end()) {
    if (!rate->is_number() || !(rate->get<double>() >= 0) || !std::isfinite(rate->get<double>()))
      return bad_field("rate", "tuples per second (0 for no limit)");
    job.rate = rate->get<double>();
  }
  if (const auto marks = body.find("marks"); marks != body.end()) {
    const bool two =
        marks->is_array() && marks->size() == 2 && (*marks)[0].is_number_unsigned() && (*marks)[1].is_number_unsigned();
    if (two) job.marks.emplace((*marks)[0].get<uint64_t>(), (*marks)[1].get<uint64_t>());
    if (!two || job.marks->second == 0 || job.marks->first > job.marks->second)
      return bad_field("marks", "[LOW, HIGH] in tuples per second, with LOW <= HIGH and HIGH > 0");
  }
  auto programs = read_programs(body);
  if (!programs.ok()) return programs.status();
  job.programs = *std::move(programs);
  return job;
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
  const auto body = read_object(
      request.http, {"text", "typed", "classic", "exactly_once", "emit_changes", "rate", "marks", "dry_run", "programs",
                     "quarantine", "max_line_bytes", "batch_timeout_ms", "program_memory_bytes", "program_processes"});
  if (!body.ok()) return body.status();
  auto job = read_job(*body);
  if (!job.ok()) return job.status();
  return begin(node, {.kind = JobOrder::Kind::kSubmit, .request = *std::move(job)},
               [meta = node.status.status().meta](const JobAnswer& answer) { return new_job(answer, meta); });
}

StatusOr<ApiReply> get_job(const ApiRequest& request, const NodeService& node) {
  return begin(node, {.kind = JobOrder::Kind::kList, .job = request.words.at(0)}, one_job);
}

StatusOr<ApiReply> post_stop(const ApiRequest& request, const NodeService& node) {
  const auto body = read_object(request.http, {"drain"});
  if (!body.ok()) return body.status();
  const auto drain = read_boolean(*body, "drain", false);
  if (!drain.ok()) return drain.status();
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
