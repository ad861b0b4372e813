#include "cli/client/jobs/jobs.h"

#include <algorithm>
#include <charconv>

#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/job_definition.h"
#include "cli/client/jobs/job_render.h"
#include "cli/client/jobs/job_request.h"
#include "cli/client/jobs/why.h"
#include "cli/dlq/store.h"
#include "cli/exit_codes.h"
#include "cli/format.h"
#include "cli/query/named_query.h"
#include "cli/released/fault_warnings.h"
#include "embedded/run_advice.h"

namespace rs {
namespace {
using Kind = ClientCommand::Kind;
constexpr int64_t kDrainPollMs = 200;
constexpr int64_t kNodeDrainMs = 30'000;

class JobCommands {
 public:
  JobCommands(const ClientCommand& command, const Console& console, const ClientBackend& backend, ApiClient* client,
              const std::function<bool()>& cancelled)
      : command_(command), console_(console), backend_(backend), client_(client), cancelled_(cancelled) {}

  Status run() {
    switch (command_.kind) {
      case Kind::kJobs:
        if (!command_.words.empty()) return job();
        return list("/api/v1/jobs", "jobs", jobs_table);
      case Kind::kTasks:
        return list("/api/v1/tasks" + (command_.words.empty() ? "" : "?job=" + encode_component(command_.words[0])),
                    "tasks", tasks_table);
      case Kind::kWhy:
        return explain_job(command_, console_, client_);
      case Kind::kKillTask:
        return kill();
      case Kind::kDrainNode:
        return drain_node();
      case Kind::kStop:
        return stop();
      case Kind::kRescale:
        return rescale();
      default:
        break;
    }
    RS_CHECK(false, "no other command is about jobs");
  }

 private:
  Status list(const std::string& target, const char* name, std::string (*table)(const Json&)) {
    RS_ASSIGN_OR_RETURN(answer, ask_json({.target = target}, client_));
    if (!command_.json) return console_.out(table(answer)), Ok();
    for (const Json& each : list_in(answer, name)) console_.out(dumped(each) + "\n");
    return Ok();
  }

  Status job() {
    RS_ASSIGN_OR_RETURN(job, ask_job(command_.words[0], client_));
    if (command_.given.contains("--script")) {
      RS_ASSIGN_OR_RETURN(script, script_of_job(job, client_));
      console_.out(command_.json ? dumped({{"script", script}}) + "\n" : script + (script.empty() ? "" : "\n"));
      return Ok();
    }
    const std::string query = query_of_job(job, client_);
    if (!query.empty()) job["query"] = query;
    add_fault_warnings(&job, client_);
    print_warnings(job, command_, console_);
    console_.out(command_.json ? dumped(job) + "\n" : job_text(job));
    if (const std::string id = text_in(job, "job"); !command_.json && has_quarantined(id, client_))
      console_.out("the job has quarantined lines: rainstorm dlq ls " + id + " --all\n");
    return Ok();
  }

  static StatusOr<uint32_t> number(const std::string& word) {
    uint32_t value = 0;
    const auto read = std::from_chars(word.data(), word.data() + word.size(), value);
    if (read.ec == std::errc() && read.ptr == word.data() + word.size()) return value;
    return make_error(ErrorId::kBadValue, "`" + word + "` is not a number",
                      {{"next", "rainstorm rescale JOB STAGE TASKS; rainstorm tasks JOB shows the stages"}});
  }

  Status rescale() {
    RS_CHECK(command_.words.size() >= 3, "the parser asks for a job, a stage and a number");
    const std::string& id = command_.words[0];
    Json sizes = Json::array();
    std::string said;
    for (size_t word = 1; word < command_.words.size(); word += 2) {
      const auto stage = number(command_.words[word]);
      const auto tasks = number(word + 1 < command_.words.size() ? command_.words[word + 1] : "");
      if (!stage.ok()) return stage.status();
      if (!tasks.ok()) return tasks.status();
      sizes.push_back({{"stage", *stage}, {"tasks", *tasks}});
      said += (said.empty() ? "stage " : ", stage ") + command_.words[word] + " of " + id + " will have " +
              command_.words[word + 1] + (*tasks == 1 ? " task" : " tasks");
    }
    const auto job = ask_json(
        {.method = "POST", .target = job_target(id) + "/rescale", .body = dumped({{"sizes", sizes}})}, client_);
    if (!job.ok()) return job.status();
    if (command_.json) console_.out(dumped(*job) + "\n");
    if (command_.is_verbose()) console_.out(said + " once the input in flight has been written\n");
    return Ok();
  }

  Status kill() {
    RS_CHECK(command_.words.size() == 2, "the parser asks for a node and a process");
    const std::string &node = command_.words[0], &word = command_.words[1];
    int64_t pid = 0;
    const auto read = std::from_chars(word.data(), word.data() + word.size(), pid);
    if (read.ec != std::errc() || read.ptr != word.data() + word.size() || pid < 2)
      return make_error(ErrorId::kBadValue, "`" + word + "` is no process id",
                        {{"next", "rainstorm tasks shows the node and the process id of each task"}});
    const auto killed = ask_json(
        {.method = "POST", .target = "/api/v1/tasks/kill", .body = dumped({{"node", node}, {"pid", pid}})}, client_);
    if (!killed.ok()) return killed.status();
    for (const Json& task : list_in(*killed, "tasks")) {
      if (command_.json) console_.out(dumped(task) + "\n");
      if (command_.is_verbose())
        console_.out("killed task " + std::to_string(number_in(task, "task")) + " of stage " +
                     std::to_string(number_in(task, "stage")) + " of " + text_in(task, "job") + " (" +
                     text_in(task, "operator") + "); another process takes its place\n");
    }
    return Ok();
  }

  // Until the node has no task, and the successors run. One that can't start is no reason to fail.
  Status await_empty(const std::string& node) {
    for (const int64_t until_ms = backend_.now_ms() + kNodeDrainMs;; backend_.nap(kDrainPollMs)) {
      RS_ASSIGN_OR_RETURN(answer, ask_json({.target = "/api/v1/tasks"}, client_));
      bool empty = true, all_run = true;
      for (const Json& task : list_in(answer, "tasks")) {
        empty &= text_in(task, "node") != node;
        all_run &= text_in(task, "state") == "running" || text_in(task, "state") == "finished";
      }
      const bool late = backend_.now_ms() >= until_ms;
      if (empty && (all_run || late)) return Ok();
      if (cancelled_ && cancelled_()) return absl::CancelledError("the drain continues");
      if (late)
        return make_error(ErrorId::kTimedOut, node + " still has tasks; the drain continues",
                          {{"next", "see what they are waiting for with rainstorm jobs"}});
    }
  }

  Status drain_node() {
    RS_CHECK(command_.words.size() == 1, "the parser asks for a node");
    const std::string& node = command_.words[0];
    auto answer = ask_json(
        {.method = "POST", .target = "/api/v1/drain", .body = dumped({{"node", node}, {"drained", !command_.undo}})},
        client_);
    if (!answer.ok()) return answer.status();
    if (!command_.undo && number_in(*answer, "tasks") > 0) {
      RS_RETURN_IF_ERROR(await_empty(node));
      (*answer)["tasks"] = 0;
    }
    if (command_.json) console_.out(dumped(*answer) + "\n");
    if (!command_.undo) print_warnings(*answer, command_, console_);
    if (command_.json || command_.quiet) return Ok();
    if (command_.undo) {
      console_.out(node + " accepts tasks again\n");
      return Ok();
    }
    console_.out(node + " has no tasks and accepts none until it is restarted\n");
    console_.err("note: it still stores files; stop it only when rainstorm status reports them all fully replicated\n");
    return Ok();
  }

  // Returns when the job has ended: a drain takes as long as what was taken in needs.
  Status stop() {
    RS_CHECK(command_.words.size() == 1, "the parser asks for a job: none is stopped by default");
    auto job = ask_json({.method = "POST",
                         .target = job_target(command_.words[0]) + "/stop",
                         .body = dumped({{"drain", command_.drain}})},
                        client_);
    if (job.ok()) print_warnings(*job, command_, console_);
    while (job.ok() && !has_ended(*job)) {
      if (cancelled_ && cancelled_()) return absl::CancelledError("the job continues to drain");
      backend_.nap(kDrainPollMs);
      job = ask_job(text_in(*job, "job"), client_);
    }
    if (!job.ok()) return job.status();
    if (command_.json) {
      console_.out(dumped(*job) + "\n");
    } else if (!command_.quiet) {
      console_.out(job_end_line(*job));
      if (text_in(*job, "state") == "CANCELED" && has(*job, "resumable_until"))
        console_.err("note: " + resume_hint(*job) + "\n");
    }
    warn_of_omissions(*job, command_, console_);
    if (command_.quiet && !command_.json && flag_in(*job, "partial"))
      console_.err("warning: " + partial_text(*job) + "\n");
    return text_in(*job, "state") == "FAILED" ? judge_end(*job) : Ok();
  }

  const ClientCommand& command_;
  const Console& console_;
  const ClientBackend& backend_;
  ApiClient* const client_;
  const std::function<bool()>& cancelled_;
};
}  // namespace

bool is_about_jobs(const ClientCommand& command) {
  return command.kind == Kind::kJobs || command.kind == Kind::kStop || command.kind == Kind::kRescale ||
         command.kind == Kind::kEvents || command.kind == Kind::kTasks || command.kind == Kind::kKillTask ||
         command.kind == Kind::kDrainNode || command.kind == Kind::kWhy ||
         (command.kind == Kind::kLogs && !command.words.empty());
}

StatusOr<int> run_jobs(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                       ApiClient* client, const std::function<bool()>& cancelled) {
  if (command.kind == Kind::kLogs || command.kind == Kind::kEvents)
    return run_job_logs(command, console, backend, client, cancelled);
  RS_RETURN_IF_ERROR(JobCommands(command, console, backend, client, cancelled).run());
  return static_cast<int>(Exit::kOk);
}

StatusOr<Json> ask_json(io::HttpCall call, ApiClient* client) {
  call.answer_ms = kJobAnswerMs;
  RS_ASSIGN_OR_RETURN(answer, client->send(std::move(call)));
  return answer_object(answer);
}

std::string job_target(const std::string& job) { return "/api/v1/jobs/" + encode_component(job); }

StatusOr<Json> ask_job(const std::string& id, ApiClient* client) {
  return ask_json({.target = job_target(id)}, client);
}

Status add_quarantined(Json* job, ApiClient* client) {
  RS_CHECK(has_ended(*job), "the quarantine of a running job may still grow");
  const StatusOr<uint64_t> count = count_quarantined(text_in(*job, "job"), client);
  if (count.ok()) (*job)["quarantined"] = *count;
  return error_id(count.status()) == ErrorId::kFileMissing ? Ok() : count.status();
}

std::string quarantine_line(const Json& job) {
  return "quarantined " + grouped(number_in(job, "quarantined")) + ": rainstorm dlq ls " + text_in(job, "job") + "\n";
}

Status partial_error(const Json& job) {
  RS_CHECK(flag_in(job, "partial"), "the job was drained early");
  const char* const next = has(job, "name")
                               ? "for a complete result, repeat the submit command with --fresh --overwrite"
                               : "for a complete result, start a new job with another output";
  return make_error(ErrorId::kPartialResult, partial_text(job), {{"next", next}});
}

Status judge_end(const Json& job) {
  RS_CHECK(has_ended(job), "a job that runs has not failed yet");
  const std::string id = text_in(job, "job"), state = text_in(job, "state");
  if (state == "FINISHED") return Ok();
  const std::string resume = resume_hint(job);
  if (state == "CANCELED")
    return make_error(ErrorId::kJobUnfinished, job_label(job) + " was stopped",
                      {{"next", resume.empty() ? "rainstorm jobs " + id : resume}});
  JobFailure failure = failure_of(job);
  if (failed_on_a_row(job)) add_advice_on_declarations(text_in(job, "query"), &failure.details);
  failure.details.emplace_back("next", "rainstorm logs " + id);
  if (!resume.empty()) failure.details.emplace_back("next", resume);
  // An update cannot change the stages of a job with weights (R3).
  if (!resume.empty() && failed_on_a_row(job) && !facts_in(job).has_changing_rows)
    failure.details.emplace_back(
        "next", "rainstorm update " + id + " 'CORRECTED JOB' passes such rows through the corrected stages");
  if (!resume.empty() && std::ranges::any_of(failure.details, [](const auto& each) { return each.first == "program"; }))
    failure.details.emplace_back(
        "next",
        "if the program lacks a file, a variable or a package, add --file PATH, --env NAME or --requirements FILE");
  return make_error(ErrorId::kJobUnfinished, job_label(job) + " failed: " + failure.message, failure.details);
}
}  // namespace rs
