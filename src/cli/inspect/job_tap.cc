// Samples the output of a stage of a running job.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/job_render.h"
#include "cli/client/jobs/jobs.h"
#include "cli/inspect/inspector.h"
#include "cli/inspect/row_table.h"
#include "cli/inspect/stored_plan.h"
#include "cli/released/replanned_stages.h"
#include "control/layout.h"
#include "format/text/scan.h"
#include "worker/tap_reader.h"

namespace rs {
namespace {
constexpr int64_t kTapRoundMs = 100;
constexpr int64_t kTapBeatMs = 1'000;      // A followed tap sends a table at least this often.
constexpr int64_t kTapPatienceMs = 3'000;  // If a task has not answered by then, a followed tap ends.
constexpr double kTapBurstSeconds = 5;  // A followed tap saves its rate for this long, since windows close in bursts.

// Adds the tasks whose addresses are known to *found, and returns the number of all.
StatusOr<size_t> find_tasks(const SubmittedJob& plan, const TappableStage& stage, ApiClient* client,
                            std::vector<TappedTask>* found) {
  RS_ASSIGN_OR_RETURN(listed, ask_json({.target = "/api/v1/tasks?job=" + encode_component(plan.id)}, client));
  const std::vector<TaskId> starts = group_starts(plan.graph);
  const std::vector<uint32_t> sizes = group_sizes(plan.graph);
  size_t all = 0;
  for (const ChainPlace& place : stage.output.places) {
    all += sizes.at(place.group);
    for (const Json& task : list_in(listed, "tasks")) {
      const uint64_t number = number_in(task, "task");
      const StatusOr<io::Endpoint> endpoint = io::parse_endpoint(text_in(task, "address"));
      if (number_in(task, "stage") != place.group || number < 1 || number > sizes[place.group] || !endpoint.ok())
        continue;
      const TaskId id(starts[place.group].value + static_cast<uint32_t>(number) - 1);
      found->push_back({id, *endpoint, place.chain, place.position});
    }
  }
  return all;
}

class TapSession {
 public:
  TapSession(const InspectorContext& context, std::vector<TappableStage> stages, TappableStage stage, size_t tasks,
             TapReader* reader)
      : context_(context),
        stages_(std::move(stages)),
        stage_(std::move(stage)),
        wanted_tasks_(std::min(tasks, TapReader::kMaxTasks)),
        reader_(*reader),
        begun_ms_(context.backend.now_ms()) {
    RS_CHECK(tasks > 0, "a stage has a task");
  }

  Json collect() {
    constexpr size_t kMaxBytes = size_t{1} << 20;
    const InspectionOrder& order = context_.start.order;
    TapReader::Round all;
    while (all.rows < order.rows && all.lines.size() < kMaxBytes &&
           elapsed_ms() < static_cast<int64_t>(order.wait_ms)) {
      const TapReader::Round round = next_round(order.rows - all.rows);
      all.lines += round.lines;
      all.rows += round.rows;
      all.skipped |= round.skipped;
    }
    return describe(all, all.rows == 0);
  }

  // Returns the last table when the set of tasks has changed, so that the client can ask for the new ones.
  Json follow() {
    const auto rate = static_cast<double>(context_.start.order.rows);
    double allowed = rate;
    bool skipped = false;
    for (int64_t sent_ms = -kTapBeatMs, counted_ms = 0;;) {
      TapReader::Round round = next_round(static_cast<size_t>(allowed));
      const int64_t now_ms = elapsed_ms();
      allowed += rate * static_cast<double>(now_ms - std::exchange(counted_ms, now_ms)) / 1000;
      allowed = std::min(allowed - static_cast<double>(round.rows), rate * kTapBurstSeconds);
      RS_CHECK(allowed >= 0, "a round has no more rows than were allowed");
      skipped |= round.skipped;
      round.skipped = skipped;
      const bool gives_up = now_ms >= kTapPatienceMs && reader_.answering() < wanted_tasks_;
      if (reader_.has_lost_task() || gives_up) return describe(round, !reader_.has_lost_task());
      if (round.rows == 0 && now_ms - sent_ms < kTapBeatMs) continue;
      if (!context_.send(describe(round, false))) return describe({}, false);
      sent_ms = now_ms;
      skipped = false;
    }
  }

 private:
  int64_t elapsed_ms() const { return context_.backend.now_ms() - begun_ms_; }

  // The first rounds are short, because the tasks copy nothing until they are connected and have credit.
  TapReader::Round next_round(size_t most_rows) {
    context_.backend.nap(std::clamp<int64_t>(elapsed_ms(), 5, kTapRoundMs));
    return reader_.next_round(most_rows);
  }

  Json describe(const TapReader::Round& round, bool reports_silence) const {
    Json table = row_table(stage_.output.shape, round.lines, round.rows);
    table["more"] = round.skipped;
    if (table["format"] == "json" && context_.start.order.kind == InspectionOrder::Kind::kFollowTap)
      for_each_line(round.lines, [&](std::string_view line) { table["lines"].push_back(line); });
    table["stage"] = stage_.name;
    for (const TappableStage& stage : stages_)
      table["stages"].push_back({{"name", stage.name}, {"stage", stage.number()}, {"text", stage.text}});
    if (reports_silence && reader_.answering() < wanted_tasks_)
      table["note"] = absl::StrCat("no answer from ", wanted_tasks_ - reader_.answering(), " of the stage's ",
                                   wanted_tasks_, " tasks; they may be starting, or run an older release");
    else if (stage_.output.lacks_columns)
      table["note"] = "the join drops the columns that no later stage uses";
    return table;
  }

  const InspectorContext& context_;
  const std::vector<TappableStage> stages_;
  const TappableStage stage_;
  const size_t wanted_tasks_;
  TapReader& reader_;
  const int64_t begun_ms_;
};
}  // namespace

StatusOr<Json> inspect_tap(const InspectorContext& context) {
  const InspectorStart& start = context.start;
  RS_ASSIGN_OR_RETURN(listed, ask_job(start.order.job, context.client));
  if (has_ended(listed))
    return make_error(ErrorId::kJobEnded, "job " + text_in(listed, "job") + " has ended, so no rows pass its stages",
                      {{"next", "read its output: " + output_text(listed)}});
  RS_ASSIGN_OR_RETURN(plan, read_stored_plan(context));
  RS_ASSIGN_OR_RETURN(stages, plan.stages.empty() ? replan_stages(plan, context) : plan.stages);
  RS_ASSIGN_OR_RETURN(stage, find_stage(stages, start.order.stage));
  std::vector<TappedTask> tasks;
  RS_ASSIGN_OR_RETURN(all_tasks, find_tasks(plan, stage, context.client, &tasks));

  const std::unique_ptr<io::Network> network = real_tap_network(plan, start.key_file);
  TapReader reader(network.get(), start.layout, stage.output, tasks);
  TapSession session(context, std::move(stages), std::move(stage), all_tasks, &reader);
  return start.order.kind == InspectionOrder::Kind::kFollowTap ? session.follow() : session.collect();
}
}  // namespace rs
