#include "cli/client/jobs/top_facts.h"

#include <algorithm>

#include "cli/client/jobs/job_render.h"
#include "cli/client/screen.h"

namespace rs {
namespace {
TopLoad load_of(const Json& task) {
  return {.in = real_in(task, "rate"),
          .out = real_in(task, "rate_out"),
          .busy = real_in(task, "busy"),
          .blocked = real_in(task, "blocked"),
          .state_bytes = number_in(task, "state_bytes")};
}

// Shares are summed up at first.
void add_load(const TopLoad& load, TopLoad* to) {
  to->in += load.in;
  to->out += load.out;
  to->busy += load.busy;
  to->blocked += load.blocked;
  to->state_bytes += load.state_bytes;
}

void take_average(size_t tasks, TopLoad* load) {
  if (tasks == 0) return;
  load->busy /= static_cast<double>(tasks);
  load->blocked /= static_cast<double>(tasks);
}

void mark_bottleneck(const Json& why, TopJob* job) {
  if (!flag_in(why, "bottleneck")) return;
  job->bottleneck = printable(text_in(why, "text"));
  for (TopStage& stage : job->stages) stage.bottleneck = stage.number == number_in(why, "stage");
}

void add_task(const Json& task, TopJob* job) {
  const uint64_t number = number_in(task, "stage");
  auto stage = std::find_if(job->stages.begin(), job->stages.end(),
                            [number](const TopStage& known) { return known.number == number; });
  if (stage == job->stages.end()) {
    job->stages.push_back({.number = number, .operation = text_in(task, "operator")});
    stage = job->stages.end() - 1;
  }
  stage->tasks.push_back(
      {number_in(task, "task"), text_in(task, "node"), text_in(task, "state"), number_in(task, "pid"), load_of(task)});
}

Json load_json(const TopLoad& load) {
  return {{"rate", load.in},
          {"rate_out", load.out},
          {"busy", load.busy},
          {"blocked", load.blocked},
          {"idle", std::max(0.0, 1 - load.busy - load.blocked)},
          {"state_bytes", load.state_bytes}};
}
}  // namespace

std::vector<TopJob> top_jobs(const Json& jobs, const Json& tasks) {
  std::vector<TopJob> all;
  for (const Json& job : list_in(jobs, "jobs")) {
    const uint64_t total = number_in(job, "bytes_total"), read = number_in(job, "bytes_in");
    TopJob one{.id = text_in(job, "job"),
               .text = text_in(job, "text"),
               .state = text_in(job, "state"),
               .reason = text_in(job, "reason"),
               .ended = has_ended(job),
               .lag_bytes = job.contains("lag_bytes") ? number_in(job, "lag_bytes") : total - std::min(total, read),
               .restarts = number_in(job, "retries"),
               .name = text_in(job, "name")};
    for (const char* field : {"watermark", "held_by", "late_rows", "ahead_rows"})
      if (has(job, field)) one.event_time[field] = job[field];
    one.event_time_lines = event_time_lines(job);
    for (const Json& task : list_in(tasks, "tasks"))
      if (text_in(task, "job") == one.id && number_in(task, "task") > 0)
        add_task(task, &one);  // 0: nobody knows it yet
    std::sort(one.stages.begin(), one.stages.end(),
              [](const TopStage& a, const TopStage& b) { return a.number < b.number; });
    size_t count = 0;
    for (TopStage& stage : one.stages) {
      for (const TopTask& task : stage.tasks) add_load(task.load, &stage.load);
      add_load(stage.load, &one.load);
      take_average(stage.tasks.size(), &stage.load);
      count += stage.tasks.size();
    }
    take_average(count, &one.load);
    one.load.in = real_in(job, "rate");
    for (const TopStage& stage : one.stages)  // The sink of the quarantine is listed last, but writes no result.
      if (!stage.operation.ends_with("/" + one.id + "/quarantine")) one.load.out = stage.load.out;
    if (has(job, "why")) mark_bottleneck(job["why"], &one);
    all.push_back(std::move(one));
  }
  return all;
}

std::string bottleneck_text(const TopJob& job) { return job.bottleneck.empty() ? "" : job.id + ": " + job.bottleneck; }

Json top_json(const TopJob& job) {
  Json json = {{"job", job.id}, {"state", job.state}, {"text", job.text}};
  if (!job.name.empty()) json["name"] = job.name;
  json.update(load_json(job.load));
  json.update(job.event_time);
  json.update({{"lag_bytes", job.lag_bytes}, {"retries", job.restarts}, {"stages", Json::array()}});
  for (const TopStage& stage : job.stages) {
    Json one = {{"stage", stage.number}, {"operator", stage.operation}, {"bottleneck", stage.bottleneck}};
    one.update(load_json(stage.load));
    one["tasks"] = Json::array();
    for (const TopTask& task : stage.tasks) {
      Json each = {{"task", task.number}, {"node", task.node}, {"pid", task.pid}, {"state", task.state}};
      each.update(load_json(task.load));
      one["tasks"].push_back(std::move(each));
    }
    json["stages"].push_back(std::move(one));
  }
  return json;
}
}  // namespace rs
