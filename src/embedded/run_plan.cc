#include "embedded/run_plan.h"

#include "absl/strings/str_cat.h"
#include "plan/bind/sink_table.h"

namespace rs {
Plan plan_for_people(const RunOptions& options, const RunSite& site, const RunInputs& inputs, const JobPlan& planned) {
  Plan plan{.source = inputs.description(0),
            .sink = describe_sink(site.job, 0),
            .source_tasks = planned.source_tasks,
            .stages = planned.stages};
  plan.delivery = options.state              ? absl::StrCat("exactly once, state in ", *options.state)
                  : site.last_file().empty() ? "as in a pipe: output already written remains if the job fails"
                                             : "all or nothing";
  if (options.state && site.job.sends_requests()) plan.delivery = "at least once, state in " + *options.state;
  const auto table_text = [](const SourceSpec& source) { return source.table ? source.table->description : ""; };
  plan.table = table_text(site.job.source);
  for (size_t input = 1; input < site.job.inputs(); ++input)
    plan.joined.push_back({inputs.description(input), table_text(site.job.source_of(input))});
  plan.late_rows = planned.late_rows;
  plan.branches = describe_branches(site.job);
  plan.source_outputs = planned.source_outputs;
  return plan;
}
}  // namespace rs
