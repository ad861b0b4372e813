#include "node/released/parsed_definition.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lifecycle/job_change.h"
#include "plan/bind/inputs.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/spelling.h"

namespace rs {
void keep_stored_programs(const Graph& graph, JobSpec* job) {
  keep_programs(job, [&](size_t index) {
    return std::ranges::any_of(graph.tasks, [&](const TaskSpec& task) {
      return task.program && !task.stages.empty() && task.stages[0] == job->stages[index].text;
    });
  });
}

// Every release has stored the typed job, and in the graph the text of each stage as it was planned.
StatusOr<JobSpec> parse_definition(const SubmittedJob& job) {
  StatusOr<JobSpec> typed = parse_job(job.text);
  if (!typed.ok()) return update_refused("this version cannot read the job as it was submitted: " + job.text);
  if (!job.planned_text.empty()) {  // The stages of several inputs do not form one line.
    StatusOr<JobSpec> planned = parse_job(job.planned_text);
    if (!planned.ok() || planned->inputs() != typed->inputs() || planned->branches.size() != typed->branches.size())
      return update_refused("this version cannot read the stages of the job: " + job.planned_text);
    const bool has_tables = read_table_options(&*planned).ok();
    for (size_t input = 0; has_tables && input < typed->inputs(); ++input)
      typed->source_of(input).table = planned->source_of(input).table;
    typed->stages = std::move(planned->stages);
    keep_stored_programs(job.graph, &*typed);
    return typed;
  }
  std::string line = one_line({.source = typed->source});
  size_t stages = 0;
  for (const TaskSpec& task : job.graph.tasks) {
    if (!begins_group(task)) continue;
    for (const std::string& stage : task.stages) absl::StrAppend(&line, " | ", stage);
    stages += task.stages.size();
  }
  StatusOr<JobSpec> planned = parse_job(line);
  if (!planned.ok() || planned->stages.size() != stages)
    return update_refused("this version cannot read the stages of the job: " + line);
  typed->stages = std::move(planned->stages);
  keep_stored_programs(job.graph, &*typed);
  return typed;
}
}  // namespace rs
