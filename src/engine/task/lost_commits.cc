#include "engine/task/lost_commits.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/task/transport.h"

namespace rs {
namespace {
// A TRANSPARENT task has no log, and asks for whatever its receivers ask for (E5).
const SinkSpecPhysical* topic_positioning(const Graph& graph, TaskId id) {
  RS_CHECK(id.value < graph.tasks.size(), "the task belongs to the job");
  const TaskSpec& task = graph.tasks[id.value];
  if (task.sink) return task.sink->connector == "kafka" ? &*task.sink : nullptr;
  if (task.kind != TaskKind::kTransparent) return nullptr;
  for (const OutputSpec& output : task.outputs)
    for (const ChannelId channel : output.channels)
      if (const SinkSpecPhysical* sink = topic_positioning(graph, graph.channels[channel.value].to)) return sink;
  return nullptr;
}
}  // namespace

Status lost_commits_error(const std::string& output, const std::string& why) {
  return make_error(ErrorId::kDataLoss, kLostCommits + output,
                    {{"why", why},
                     {"next",
                      "continue with --skip-missing, and the results of those transactions may be missing or "
                      "repeated; or start over with --fresh, which writes all results again"}});
}

Status lost_output_error(const SinkSpecPhysical& sink, uint64_t rows) {
  return make_error(
      ErrorId::kDataLoss,
      absl::StrCat("DATA_LOSS: the output has lost ", rows, " results that it had committed, or its record of them"),
      {{"where", sink.connector + ":" + sink.path},
       {"next", "restore the output to its latest state, or start over with --fresh"}});
}

Status accept_lost_commits(const Graph& graph, TaskId task, TaskId behind, const Status& loss, JobEvents* events) {
  RS_CHECK(!loss.ok(), "the caller has found a loss");
  const SinkSpecPhysical* const sink = topic_positioning(graph, behind);
  if (sink == nullptr) return loss;
  const std::string output = sink->connector + ":" + sink->path, why = report_of(loss).message;
  if (!graph.source.skip_missing) return lost_commits_error(output, why);
  events->task_noted(task, kLostCommits + output + "; their results may be missing or repeated");
  return Ok();
}
}  // namespace rs
