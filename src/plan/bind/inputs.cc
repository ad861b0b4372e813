#include "plan/bind/inputs.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"

namespace rs {
size_t next_stage(const JobSpec& job, size_t index) {
  RS_CHECK(index < job.stages.size(), "the job has this stage");
  const uint32_t input = job.stages[index].input;
  const auto takes_rows = [&](const StageSpec& stage) {
    return stage.input == input || (stage.is_join() && stage.joins == input);
  };
  ++index;
  while (index < job.stages.size() && !takes_rows(job.stages[index])) ++index;
  return index;
}

JobSpec input_job(const JobSpec& job, size_t input) {
  RS_CHECK(input < job.inputs(), "the job has this input");
  JobSpec alone{.source = job.source_of(input),
                .sink = job.sink,
                .former_tables = job.former_tables,
                .former_ends = job.former_ends};
  for (const StageSpec& stage : job.stages) {
    if (stage.input != input) continue;
    if (stage.is_join()) break;
    alone.stages.push_back(stage);
    alone.stages.back().input = 0;
  }
  return alone;
}

Status read_table_options(JobSpec* job) {
  for (size_t input = 0; input < job->inputs(); ++input) {
    SourceSpec& source = job->source_of(input);
    if (source.format == TableFormat::kNone) continue;
    RS_ASSIGN_OR_RETURN(table, table_of(source.format, source.options));
    source.table = std::move(table);
  }
  return Ok();
}

Status check_inputs(const JobSpec& job) {
  if (job.source.is_stdin() + std::ranges::count_if(job.joined, &SourceSpec::is_stdin) > 1)
    return make_error(ErrorId::kBadSource, "a job can read standard input only once",
                      {{"next", "read one of the inputs from a file"}});
  for (const SourceSpec& source : job.joined) RS_RETURN_IF_ERROR(check_no_feedback(source, job.sink));
  return Ok();
}

bool JobSpec::unbounded() const { return source.unbounded() || std::ranges::any_of(joined, &SourceSpec::unbounded); }

bool JobSpec::reads_stdin() const { return source.is_stdin() || std::ranges::any_of(joined, &SourceSpec::is_stdin); }

bool JobSpec::reads_cluster() const {
  return source.on_cluster() || std::ranges::any_of(joined, &SourceSpec::on_cluster);
}
}  // namespace rs
