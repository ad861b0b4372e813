#include "plan/bind/bind.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "operators/registry.h"
#include "plan/bind/bind_rows.h"
#include "plan/bind/lookup_tables.h"
#include "plan/released/bind_tables.h"

namespace rs {
namespace {
// Returns the nodes and their connections, without operators or properties.
LogicalPlan connect_nodes(const JobSpec& job) {
  LogicalPlan plan{.sources = job.inputs()};
  std::map<std::string, int> uses;
  std::vector<size_t> last_of_input(job.inputs());
  const auto add = [&](LogicalNode::Kind kind, const std::string& name, const StageSpec& stage) {
    const int use = ++uses[name];
    LogicalNode node{.kind = kind, .id = use == 1 ? name : absl::StrCat(name, ":", use), .stage = stage};
    if (kind != LogicalNode::Kind::kSource) node.inputs.push_back(last_of_input.at(stage.input));
    if (stage.is_join()) node.inputs.push_back(last_of_input.at(stage.joins));
    for (const size_t input : node.inputs) {
      RS_CHECK(!plan.nodes[input].consumer, "the rows of a node go to one other node");
      plan.nodes[input].consumer = plan.nodes.size();
    }
    last_of_input[stage.input] = plan.nodes.size();
    plan.nodes.push_back(std::move(node));
  };
  for (uint32_t input = 0; input < job.inputs(); ++input) add(LogicalNode::Kind::kSource, "source", {.input = input});
  for (const StageSpec& stage : job.stages)
    add(LogicalNode::Kind::kStage, stage.argv[0].substr(stage.argv[0].rfind('/') + 1), stage);
  add(LogicalNode::Kind::kSink, "sink", {});
  return plan;
}

Status bind_line_verb(const JobSpec& job, const BindOptions& options, LogicalNode* node) {
  RS_ASSIGN_OR_RETURN(parsed, parse_verb(node->stage.argv, options.former_text_rules, job.former_tables));
  if (auto* verb = std::get_if<VerbPtr>(&parsed))
    node->verb = std::move(*verb);
  else
    node->stand_in = std::get<StandIn>(std::move(parsed));
  return Ok();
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
  const bool merges_windows = summarizes && groups_rows(type.value()) && !keeps_hidden_windows(plan, *node);
  output.windowed = type == VerbType::kWindow || (input.windowed && !merges_windows);
  output.partitions = traits.stateful ? Edge::Partitions::kByKey
                      : node->verb    ? input.partitions
                                      : Edge::Partitions::kNone;
}
}  // namespace

StatusOr<LogicalPlan> bind_job(const JobSpec& job, const BindOptions& options) {
  LogicalPlan plan = connect_nodes(job);
  RS_RETURN_IF_ERROR(job.former_tables || options.former_text_rules
                         ? bind_released_tables(job, options.former_text_rules, &plan)
                         : bind_rows(job, options.no_chain, &plan));
  for (size_t input = 0; input < job.inputs(); ++input)
    plan.nodes[input].output.ends = !job.source_of(input).unbounded();
  for (size_t index = 0; index < job.stages.size(); ++index) {
    LogicalNode& node = plan.stage(index);
    node.on_rows = node.verb || node.stand_in;
    if (node.stage.kind == StageSpec::Kind::kVerb && !node.on_rows)
      RS_RETURN_IF_ERROR(bind_line_verb(job, options, &node));
    derive_flow(plan, options.emit_changes || job.unbounded(), &node);
  }
  plan.sink().output = plan.input_of(plan.sink());
  return plan;
}

StatusOr<SinkLayout> bind_sink(const JobSpec& job) {
  RS_ASSIGN_OR_RETURN(plan, bind_job(job));
  return std::move(plan.sink().layout);
}
}  // namespace rs
