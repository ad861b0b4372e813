#include "plan/bind/bind.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/rules.h"
#include "operators/registry.h"
#include "plan/bind/bind_rows.h"
#include "plan/bind/capture.h"
#include "plan/bind/early_windows.h"
#include "plan/bind/lookup_tables.h"
#include "plan/released/bind_tables.h"

namespace rs {
namespace {
std::string last_path_part(std::string path) {
  while (path.ends_with('/')) path.pop_back();
  return path.substr(path.rfind('/') + 1);
}

Status bind_line_verb(const JobSpec& job, LogicalNode* node) {
  RS_ASSIGN_OR_RETURN(parsed, parse_verb(node->stage.argv, job.rules()));
  if (auto* verb = std::get_if<VerbPtr>(&parsed))
    node->verb = std::move(*verb);
  else
    node->stand_in = std::get<StandIn>(std::move(parsed));
  return Ok();
}

// The command recognizes a table without knowing which revision a cluster will give the job.
Status check_log_tables(const JobSpec& job) {
  for (size_t input = 0; input < job.inputs() && !job.rules().reads_log_tables; ++input) {
    const std::optional<SourceTable>& table = job.source_of(input).table;
    if (table && table->syntax.is_log())
      return make_error(
          ErrorId::kBadSource,
          "a job under the rules of an older version has neither separator=space nor #Fields lines",
          {{"next", "upgrade all nodes and start a new job, or add header=none to ignore a #Fields line"}});
  }
  return Ok();
}

// Nodes of an older version would take `also` for a program when they read the text of the job.
Status check_also(const JobSpec& job) {
  const auto ends_also = [&job](const StageSpec& stage) { return job.ends_also(stage); };
  if (job.rules().has_also || std::ranges::none_of(job.stages, ends_also)) return Ok();
  return make_error(ErrorId::kBadStage, "a job under the rules of an older version cannot have `also`",
                    {{"next", "use `tee`, or start a new job"}});
}

// Without Rules::ends_operators_early an operator can emit rows until the job ends, so the stages after it do not learn
// when its input has ended.
void mark_early_ends(const JobSpec& job, LogicalPlan* plan) {
  const auto reports_end = [&](size_t index) {
    const LogicalNode& input = plan->nodes[index];
    return index < plan->sources
               ? !job.source_of(index).unbounded() && !job.source_of(index).settings.contains("changes")
               : input.ends_early && (!input.stage.framed || job.rules().ends_operators_early);
  };
  for (size_t index = 0; index < job.stages.size(); ++index)
    plan->stage(index).ends_early = std::ranges::all_of(plan->stage(index).inputs, reports_end);
}

// True if this aggregate has separate results for each window, although its verb does not say so. A lookup whose table
// has not been read hides the windows from later verbs, so the stages before it and the names of its key decide.
bool keeps_hidden_windows(const LogicalPlan& plan, const LogicalNode& node) {
  bool follows_state = false, follows_unread_lookup = false;
  for (const auto* from = &plan.nodes[node.inputs[0]]; !from->inputs.empty(); from = &plan.nodes[from->inputs[0]]) {
    if (from->stage.type() == VerbType::kWindow && !follows_state) return true;
    follows_state |= from->verb && !from->is_stateless();
    follows_unread_lookup |= is_lookup(from->stage) && !from->stage.table;
  }
  const auto is_bound = [](const std::string& name) { return name == "window_start" || name == "window_end"; };
  return follows_unread_lookup && node.output.unique_key && std::ranges::any_of(*node.output.unique_key, is_bound);
}

// Derives the properties that do not depend on columns, from those of the node's inputs.
void derive_flow(const LogicalPlan& plan, bool emits_changes, LogicalNode* node) {
  const Edge& input = plan.input_of(*node);
  Edge& output = node->output;
  const std::optional<VerbType> type = node->stage.type();
  const OperatorTraits traits = node->verb ? node->verb->traits() : OperatorTraits();
  const bool summarizes = traits.stateful && !traits.passes_rows;
  output.ends = input.ends && plan.input_of(*node, node->inputs.size() - 1).ends;
  output.updated_at = emits_changes && summarizes && type != VerbType::kDistinct ? node->stage.text : input.updated_at;
  if (output.has_weights && output.only_appends()) output.updated_at = node->stage.text;
  const bool merges_windows =
      summarizes && (groups_rows(type.value()) || type == VerbType::kPivot) && !keeps_hidden_windows(plan, *node);
  output.windowed = type == VerbType::kWindow || (input.windowed && !merges_windows);
  output.partitions = traits.stateful ? Edge::Partitions::kByKey
                      : node->verb    ? input.partitions
                                      : Edge::Partitions::kNone;
  if (type != VerbType::kUnion) return;
  const Edge& second = plan.input_of(*node, 1);
  if (output.only_appends()) output.updated_at = second.updated_at;
  output.windowed &= second.windowed;
  if (output.partitions != second.partitions) output.partitions = Edge::Partitions::kNone;
}
}  // namespace

LogicalPlan connect_nodes(const JobSpec& job) {
  using Kind = LogicalNode::Kind;
  LogicalPlan plan{.sources = job.inputs(), .sinks = job.sinks().size()};
  std::map<std::string, int> uses;
  const auto unused_name = [&](const std::string& name) {
    const int use = ++uses[name];
    return use == 1 ? name : absl::StrCat(name, ":", use);
  };
  std::vector<std::string> prefixes = {""};
  for (const Branch& branch : job.branches)
    prefixes.push_back((branch.kind == Branch::Kind::kSink ? last_path_part(branch.sink.path) : branch.name) + "/");
  std::vector<size_t> last(job.pipelines());
  const auto add = [&](Kind kind, const std::string& name, const StageSpec& stage) {
    LogicalNode node{.kind = kind, .id = unused_name(prefixes[stage.branch] + name), .stage = stage};
    if (kind != Kind::kSource) node.inputs.push_back(last[job.pipeline_of(stage)]);
    if (stage.has_second_input()) node.inputs.push_back(last[job.other_pipeline(stage)]);
    if (kind == Kind::kSink) node.sink = job.sink_of(stage.branch);
    for (const size_t input : node.inputs) plan.nodes[input].consumers.push_back(plan.nodes.size());
    last[job.pipeline_of(stage)] = plan.nodes.size();
    if (stage.is_tee()) last[job.other_pipeline(stage)] = plan.nodes.size();
    plan.nodes.push_back(std::move(node));
  };
  for (uint32_t input = 0; input < job.inputs(); ++input) add(Kind::kSource, "source", {.input = input});
  for (const StageSpec& stage : job.stages)
    add(Kind::kStage, stage.argv[0].substr(stage.argv[0].rfind('/') + 1), stage);
  for (const uint32_t branch : job.sinks())
    add(Kind::kSink, "sink", {.input = branch == 0 ? 0 : job.branches[branch - 1].input, .branch = branch});
  return plan;
}

StatusOr<LogicalPlan> bind_job(const JobSpec& job, const BindOptions& options) {
  RS_RETURN_IF_ERROR(check_log_tables(job));
  RS_RETURN_IF_ERROR(check_also(job));
  RS_RETURN_IF_ERROR(check_capture(job));
  LogicalPlan plan = connect_nodes(job);
  if (job.unbounded() && !options.emit_changes && job.rules().ends_built_ins_early) mark_early_ends(job, &plan);
  RS_RETURN_IF_ERROR(job.rules().binds_rows ? bind_rows(job, options, &plan) : bind_released_tables(job, &plan));
  for (size_t input = 0; input < job.inputs(); ++input)
    plan.nodes[input].output.ends = !job.source_of(input).unbounded();
  for (size_t index = 0; index < job.stages.size(); ++index) {
    LogicalNode& node = plan.stage(index);
    node.on_rows = node.verb || node.stand_in;
    if (node.stage.kind == StageSpec::Kind::kVerb && !node.on_rows) RS_RETURN_IF_ERROR(bind_line_verb(job, &node));
    derive_flow(plan, options.emit_changes || (job.unbounded() && !node.ends_early), &node);
    if (options.early_windows) emit_early_windows(&plan, &node);
  }
  for (LogicalNode& sink : std::span(plan.nodes).last(plan.sinks)) sink.output = plan.input_of(sink);
  return plan;
}

StatusOr<SinkLayout> bind_sink(const JobSpec& job, uint32_t branch) {
  RS_ASSIGN_OR_RETURN(plan, bind_job(job));
  return plan.sink(branch).layout;
}
}  // namespace rs
