#include "plan/stored/check_definition.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "operators/registry.h"
#include "plan/bind/inputs.h"
#include "plan/syntax/ends.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
// The planner reports the mistakes of a verb that takes columns, and relies on the parser for the others.
bool is_sound_verb(const StageSpec& stage) {
  const VerbDescriptor* const verb = find_verb(stage.argv[0]);
  if (verb == nullptr || verb->type == VerbType::kAlso || stage.framed || stage.rows) return false;
  if (stage.as_typed || stage.link != StageSpec::Link::kNone)
    return stage.as_typed && verb->reads_text && !stage.stands_in;
  if (verb->takes_columns() && !stage.stands_in) return true;
  const StatusOr<ParsedVerb> parsed = parse_verb(stage.argv);
  return parsed.ok() && std::holds_alternative<StandIn>(*parsed) == stage.stands_in;
}

bool is_sound_stage(const StageSpec& stage) {
  using Link = StageSpec::Link;
  const std::optional<VerbType> type = stage.type();
  const Link link = type == VerbType::kJoin    ? Link::kJoin
                    : type == VerbType::kUnion ? Link::kUnion
                    : type == VerbType::kTee   ? Link::kTee
                                               : Link::kNone;
  const bool has_sound_tasks =
      stage.parallel_most == 0 || (stage.parallel > 0 && stage.parallel <= stage.parallel_most);
  const bool has_sound_kind = stage.kind == StageSpec::Kind::kVerb
                                  ? is_sound_verb(stage)
                                  : !stage.stands_in && !stage.as_typed && (stage.framed || !stage.rows);
  return has_sound_kind && stage.link == link && has_sound_tasks &&
         std::max(stage.parallel, stage.parallel_most) <= kMaxParallel;
}

// Every pipeline but the first must be a branch that one tee begins, or end in one join, union or `also`.
bool forms_tree(const JobSpec& job) {
  enum class State { kUnborn, kOpen, kRead, kEnded };  // Only further readers follow the first one of a result.
  std::vector<State> states(job.pipelines(), State::kUnborn);
  std::fill_n(states.begin(), job.inputs(), State::kOpen);
  const auto needs_end = [&job](size_t pipeline) {
    return pipeline < job.inputs() ? pipeline > 0 : job.branches[pipeline - job.inputs()].kind == Branch::Kind::kReader;
  };
  const auto belongs = [&job](uint32_t input, uint32_t branch) {
    return branch == 0 || job.branches[branch - 1].input == input;
  };
  for (const StageSpec& stage : job.stages) {
    const size_t own = job.pipeline_of(stage), other = job.other_pipeline(stage);
    const bool begins_reader = stage.is_tee() && needs_end(other);
    if (begins_reader && states[own] == State::kOpen) states[own] = State::kRead;
    if (states[own] != (begins_reader ? State::kRead : State::kOpen) || !belongs(stage.input, stage.branch))
      return false;
    if (stage.link == StageSpec::Link::kNone) continue;
    if (!belongs(stage.other_input, stage.other_branch) || (stage.is_tee() && stage.other_input != stage.input) ||
        states[other] != (stage.is_tee() ? State::kUnborn : State::kOpen) || (!stage.is_tee() && !needs_end(other)) ||
        (job.ends_also(stage) && !needs_end(own)))
      return false;
    states[other] = stage.is_tee() ? State::kOpen : State::kEnded;
    if (job.ends_also(stage)) states[own] = State::kEnded;
  }
  for (size_t pipeline = 0; pipeline < states.size(); ++pipeline)
    if (states[pipeline] == State::kUnborn || needs_end(pipeline) != (states[pipeline] == State::kEnded)) return false;
  return true;
}
}  // namespace

Status check_definition(const JobSpec& job) {
  bool is_sound =
      job.branches.size() <= kMaxBranches && std::ranges::all_of(job.stages, is_sound_stage) && forms_tree(job);
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    is_sound &=
        source.paths.empty() == source.is_stdin() && !source.table &&
        std::ranges::none_of(source.paths, [](const PathPattern& path) { return path.glob && path.text.empty(); });
  }
  if (!is_sound)
    return make_error(ErrorId::kBadValue, "definition: its stages and sources do not form a job",
                      {{"next", "send the job as `text`"}});
  // The options of the ends are checked by the functions that read them where a user has typed them.
  for (size_t input = 0; input < job.inputs(); ++input)
    RS_RETURN_IF_ERROR(parse_source(one_line({.source = job.source_of(input)})).status());
  for (const uint32_t branch : job.sinks()) RS_RETURN_IF_ERROR(checked_sink(job.sink_of(branch)).status());
  return check_inputs(job);
}
}  // namespace rs
