// The parts of plan.h that need no lowering. The others are in lowering/lower.cc.
#include "plan/plan.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
std::vector<std::string> JobPlan::quarantines() const {
  std::vector<std::string> paths;
  for (const Graph& segment : segments) {
    for (const TaskSpec& task : segment.tasks) {
      if (task.sink && task.sink->refused && !segment.quarantines_only_late_rows) paths.push_back(task.sink->path);
    }
  }
  return paths;
}

Status check_runs_here(const JobSpec& job) {
  const auto needs_cluster = [](const char* what) {
    return make_error(ErrorId::kBadScheme, what, {{"next", "run the same job with rainstorm submit '...'"}});
  };
  if (job.sink.on_cluster() && !job.sink.is_external() && job.sink.path.ends_with('/'))
    return needs_cluster("only a job on a cluster can write to a directory, with one file per task");
  if (job.sink.is_local_file() && job.sink.path.ends_with('/'))
    return make_error(ErrorId::kBadSink, "a directory cannot be a sink",
                      {{"next", "specify a file in it, or use --engine spark, whose executors each write a part"}});
  for (const StageSpec& stage : job.stages)
    if (stage.parallel_most > 0)
      return make_error(ErrorId::kBadParallel, absl::StrCat("`", stage.text, "`: a range of tasks requires a cluster"),
                        {{"next", absl::StrCat("specify a fixed number, such as ", stage.parallel_most,
                                               "x, or use rainstorm submit '...'")}});
  return Ok();
}

std::vector<TappableStage> tappable_stages(const JobSpec& job, const JobPlan& plan) {
  RS_CHECK(plan.outputs.size() == plan.stages.size() + 1, "the source and each stage have an output");
  const std::string source = job.source.scheme + ":" + (job.source.paths.empty() ? "" : job.source.paths.front().text);
  std::vector<TappableStage> stages = {{"source", source, plan.outputs[0]}};
  for (size_t i = 0; i < plan.stages.size(); ++i) {
    // The planned text of a second input names the files that were uploaded for it.
    const bool is_typed =
        job.stages.size() == plan.stages.size() && job.stages[i].has_second_input() && !plan.stages[i].is_compiled;
    stages.push_back({plan.stages[i].id, is_typed ? job.stages[i].text : plan.stages[i].text, plan.outputs[i + 1]});
  }
  return stages;
}
}  // namespace rs
