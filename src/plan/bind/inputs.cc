#include "plan/bind/inputs.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/error.h"
#include "connectors/alert.h"
#include "plan/bind/changes.h"
#include "plan/bind/lookup_tables.h"

namespace rs {
JobSpec sink_job(const JobSpec& job, uint32_t branch) {
  if (job.branches.empty()) return job;
  const uint32_t input = branch == 0 ? 0 : job.branches[branch - 1].input;
  JobSpec alone = input_job(job, input);
  alone.sink = job.sink_of(branch);
  for (size_t other = 0; other < job.inputs(); ++other)
    if (other != input) alone.joined.push_back(job.source_of(other));
  std::optional<size_t> last;
  for (size_t index = 0; index < job.stages.size(); ++index) {
    const StageSpec& stage = job.stages[index];
    if (stage.input == input && (stage.branch == branch || (branch != 0 && stage.other_branch == branch))) last = index;
  }
  alone.stages.clear();
  for (const auto previous = previous_stages(job.stages); last; last = previous[*last])
    if (!job.stages[*last].is_tee()) alone.stages.push_back(job.stages[*last]);
  std::ranges::reverse(alone.stages);
  return alone;
}

JobSpec input_job(const JobSpec& job, size_t input) {
  RS_CHECK(input < job.inputs(), "the job has this input");
  JobSpec alone{.source = job.source_of(input), .sink = job.sink, .revision = job.revision};
  for (const StageSpec& stage : job.stages) {
    if (stage.input != input || stage.branch != 0 || stage.is_tee()) continue;
    if (stage.has_second_input()) break;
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
  std::set<std::string> targets;
  for (const uint32_t branch : job.sinks()) {
    const SinkSpec& sink = job.sink_of(branch);
    for (size_t input = 0; input < job.inputs(); ++input)
      RS_RETURN_IF_ERROR(check_no_feedback(job.source_of(input), sink));
    // Several alerts can share a webhook, because it keeps nothing for its writer.
    const std::string alert = sink.connector().sends_requests ? " " + alert_name(sink) : "";
    if (!targets.insert(sink.scheme + ":" + sink.path + alert).second && sink.path != "/dev/null")
      return sink_named_twice(sink.scheme + ":" + sink.path);
  }
  for (const Branch& branch : job.branches) {
    const auto reads = [&](const Branch& other) {
      return other.kind == Branch::Kind::kReader && other.name == branch.name;
    };
    if (branch.kind == Branch::Kind::kResult && std::ranges::none_of(job.branches, reads))
      return make_error(ErrorId::kIgnoredStage, "no stage reads result:" + branch.name,
                        {{"next", "use it in a later stage, as in `union result:" + branch.name + "`, or remove it"}});
  }
  return Ok();
}

Status sink_named_twice(const std::string& name) {
  return make_error(ErrorId::kBadSink, "two sinks of the job write to " + name,
                    {{"next", "give each its own output, or combine their rows with `union` before one sink"}});
}

std::vector<uint32_t> JobSpec::sinks() const {
  std::vector<uint32_t> numbers;
  for (uint32_t branch = 1; branch <= branches.size(); ++branch)
    if (branches[branch - 1].kind == Branch::Kind::kSink) numbers.push_back(branch);
  numbers.push_back(0);
  return numbers;
}

bool JobSpec::any_sink(const std::function<bool(const SinkSpec&)>& matches) const {
  return std::ranges::any_of(sinks(), [&](uint32_t branch) { return matches(sink_of(branch)); });
}

bool JobSpec::has_tee_or_union() const {
  return !branches.empty() || std::ranges::count(stages, StageSpec::Link::kUnion, &StageSpec::link) > 0;
}

bool JobSpec::unbounded() const { return source.unbounded() || std::ranges::any_of(joined, &SourceSpec::unbounded); }

bool uses_changes(const JobSpec& job) {
  const auto is_new = [](const SourceSpec& source) {
    return source.settings.contains("changes") || source.connector().gives_rows;
  };
  const auto has_new_option = [](const StageSpec& stage) {
    return stage.kind == StageSpec::Kind::kVerb &&
           (stage_line(stage).find(" late=update") != std::string::npos || is_temporal_filter(stage));
  };
  return is_new(job.source) || std::ranges::any_of(job.joined, is_new) ||
         std::ranges::any_of(job.stages, has_new_option) || std::ranges::any_of(job.stages, is_reloading_lookup) ||
         job.any_sink(&SinkSpec::takes_changes);
}

bool JobSpec::reads_stdin() const { return source.is_stdin() || std::ranges::any_of(joined, &SourceSpec::is_stdin); }

bool JobSpec::reads_cluster() const {
  const auto is_remote = [](const SourceSpec& input) { return input.on_cluster() && !input.is_generated(); };
  return is_remote(source) || std::ranges::any_of(joined, is_remote);
}

bool JobSpec::sends_requests() const {
  return std::ranges::any_of(sinks(), [this](uint32_t branch) { return sink_of(branch).connector().sends_requests; });
}
}  // namespace rs
