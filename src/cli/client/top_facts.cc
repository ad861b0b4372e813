#include "cli/client/top_facts.h"

#include <algorithm>
#include <cmath>

#include "cli/client/job_render.h"

namespace rs {
namespace {
// Each connection is full for a moment now and then; a stage is held up if that takes a good part of its time.
constexpr double kHeldUp = 0.2;
constexpr double kFull = 0.8;  // busy for nearly all of the time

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

// One task with a hot key is enough to hold all others up.
double most(const TopStage& stage, double TopLoad::*share) {
  double most = 0;
  for (const TopTask& task : stage.tasks) most = std::max(most, task.load.*share);
  return most;
}

// What is held up waits for the next stage, so the last one that is held up stands right before the one to blame. The
// last stage of all waits for the output. Where nobody waits, a stage that works all the time sets the pace.
void mark_bottleneck(TopJob* job) {
  std::vector<TopStage>& stages = job->stages;
  for (size_t i = stages.size(); i-- > 0;) {
    if (most(stages[i], &TopLoad::blocked) < kHeldUp) continue;
    stages[std::min(i + 1, stages.size() - 1)].bottleneck = true;
    return;
  }
  const auto busiest = std::max_element(stages.begin(), stages.end(), [](const TopStage& a, const TopStage& b) {
    return most(a, &TopLoad::busy) < most(b, &TopLoad::busy);
  });
  if (busiest != stages.end() && most(*busiest, &TopLoad::busy) >= kFull) busiest->bottleneck = true;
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
    if (!one.ended) mark_bottleneck(&one);
    all.push_back(std::move(one));
  }
  return all;
}

std::string bottleneck_text(const TopJob& job) {
  const auto stage =
      std::find_if(job.stages.begin(), job.stages.end(), [](const TopStage& each) { return each.bottleneck; });
  if (stage == job.stages.end()) return "";
  const std::string name = job.id + ": stage " + std::to_string(stage->number);
  if (most(*stage, &TopLoad::blocked) >= kHeldUp) return name + " is waiting for the output to be written";
  const double busy = most(*stage, &TopLoad::busy);
  const std::string who = stage->tasks.size() > 1 ? "its busiest task" : "it";
  return name + " limits the job; " + who + " is busy " + std::to_string(std::lround(busy * 100)) + " % of the time";
}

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
