#include "plan/lowering/gates.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "base/rules.h"
#include "base/time.h"
#include "connectors/alert.h"
#include "connectors/changes.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/table_lines.h"
#include "connectors/table_shape.h"
#include "operators/ends/flatten/flatten.h"
#include "operators/ends/gate/gate.h"
#include "operators/weighted/specs.h"
#include "plan/bind/alert_sink.h"
#include "plan/group_graph.h"

namespace rs {
namespace {

constexpr int64_t kAlertTickNs = 250 * kMillisecond;

// The planner's own calls on a weight or on a finished line cannot fail. Any other call is assumed to.
bool can_fail(const rows::Step& step) {
  const rows::Expression* const value = rows::expression_of(step);
  if (value == nullptr)
    return std::holds_alternative<rows::Unnest>(step) || std::holds_alternative<rows::ReadTime>(step);
  const auto is_call = [](const rows::Node& node) { return node.kind == rows::Node::Kind::kCall && node.text != "||"; };
  const auto is_value = [](const rows::Node& node) {
    return node.kind == rows::Node::Kind::kColumn && node.text != "weight" && node.text != "row";
  };
  return std::ranges::any_of(value->nodes, is_call) && std::ranges::any_of(value->nodes, is_value);
}

bool has_failing_step(const OperatorSpecPtr& spec) {
  const rows::Program* const program = spec ? spec->row_input().program : nullptr;
  return program != nullptr && std::ranges::any_of(program->steps, can_fail);
}

// True if a changing row can fail on its way to this end.
bool can_fail_before(const PipelineEnd& end, const Graph& graph) {
  const TaskSpec& last = graph.tasks[end.tasks[0].value];
  if (std::ranges::any_of(operators_of(last, end.input, end.fork), has_failing_step)) return true;
  const GroupGraph groups(graph);
  std::set<uint32_t> open;
  for (uint32_t group = 0; group < groups.size(); ++group)
    if (&groups.task(group) == &last) open.insert(group);
  while (!open.empty()) {
    for (const GroupEdge* edge : groups.edges_into(open.extract(std::prev(open.end())).value())) {
      if (!groups.has_weights(*edge)) continue;
      if (has_failing_step(edge->output->combine) || std::ranges::any_of(edge->operators, has_failing_step))
        return true;
      open.insert(edge->from);
    }
  }
  return false;
}

// Returns for each value of the program's typed lines whether it is written as it is, or nothing for another program.
std::vector<bool> written_values(const rows::Program& program) {
  if (program.steps.size() < 2) return {};
  const auto* const parse = std::get_if<rows::Parse>(&program.steps.front());
  const auto* const write = std::get_if<rows::Write>(&program.steps.back());
  if (parse == nullptr || write == nullptr || parse->format.kind != rows::InputFormat::Kind::kTyped) return {};
  std::vector<bool> written(parse->format.width);
  for (const rows::ParsedColumn& column : parse->columns)
    if (column.position < written.size() &&
        std::ranges::count(write->columns, column.slot, &rows::WrittenColumn::slot) > 0)
      written[column.position] = true;
  return written;
}

// True if the written values of a ranked row determine its key, its rank and its other values.
bool identifies_ranked_row(const std::vector<bool>& written, const TopSpec& top) {
  std::set<rows::Slot> known;
  for (const rows::Step& step : top.program.steps) {
    const auto* const row = std::get_if<rows::Write>(&step);
    if (row == nullptr || row->slot != top.row) continue;
    for (size_t i = 0; i < std::min(written.size(), row->columns.size()); ++i)
      if (written[i]) known.insert(row->columns[i].slot);
  }
  const auto is_known = [&known](rows::Slot slot) { return known.contains(slot); };
  for (const rows::Step& step : top.program.steps) {
    const bool is_function = std::holds_alternative<rows::Compute>(step) || std::holds_alternative<rows::Write>(step);
    if (is_function && std::ranges::all_of(rows::slots_read(step), is_known))
      known.insert(rows::slots_written(step).at(0));
  }
  return is_known(top.row) && is_known(top.tie_breaker) && std::ranges::all_of(top.keys, is_known) &&
         std::ranges::all_of(top.ranks, is_known, &RankColumn::slot);
}

bool can_get_unchanged_rows(const PlannedSink& sink, const Graph& graph) {
  if (change_format_of(sink.node->sink.settings) != ChangeFormat::kWeights) return false;
  const PipelineEnd& end = sink.ends.at(0);
  const TaskSpec& last = graph.tasks[end.tasks[0].value];
  return sink.ends.size() > 1 || can_repeat_rows(last, operators_of(last, end.input, end.fork));
}

bool deletes_stale_rows(const PlannedSink& sink) { return sink.node->sink.settings.contains("stale"); }

// The task that waits for the header of a csv: sink cannot take an error back.
bool needs_gate(const PlannedSink& sink, const PlanOptions& options, const Graph& graph) {
  if (sink.node == nullptr || sink.node->sink.is_view()) return false;
  // No stage comes before such a sink, and it deletes stale rows itself.
  if (postgres::takes_described_rows(decode_table_shape(sink.node->layout.table_shape).value_or(TableShape())))
    return false;
  if (deletes_stale_rows(sink)) return true;
  if (!sink.node->output.has_weights || (sink.node->verb && sink.node->verb->traits().stateful)) return false;
  if (is_alert(sink.node->sink)) return true;
  if (options.gates != Gates::kNone && graph.rules().omits_unchanged_rows && can_get_unchanged_rows(sink, graph))
    return true;
  const auto can_fail_at = [&graph](const PipelineEnd& end) { return can_fail_before(end, graph); };
  return options.gates == Gates::kAll || (options.gates == Gates::kForErrors && options.quarantine.empty() &&
                                          std::ranges::any_of(sink.ends, can_fail_at));
}

weighted::GatedSink gated_sink(const PlannedSink& planned, size_t place, size_t sinks) {
  using Lines = weighted::GatedSink::Lines;
  const LogicalNode& node = *planned.node;
  const TableShape shape = decode_table_shape(node.layout.table_shape).value_or(TableShape());
  const bool has_weights = node.output.has_weights && change_format_of(node.sink.settings) == ChangeFormat::kWeights;
  return {.id = static_cast<uint32_t>(hash64(absl::StrCat(place, "/", node.sink.path))),
          .lines = shape.has_signs ? Lines::kSigned
                   : has_weights   ? Lines::kWeights
                                   : Lines::kOrdered,
          .key = shape.key,
          .prefix = postgres::place_prefix(place, sinks),
          .clears = deletes_stale_rows(planned),
          .clear_line = std::string(kClearTableLine)};
}

}  // namespace

bool can_repeat_rows(const TaskSpec& task, const std::vector<OperatorSpecPtr>& operators) {
  const VerbFacts facts = facts_of(task.fold);
  if (!facts.emits_net_changes) return true;
  const TopSpec* top = facts.ranking;
  for (const OperatorSpecPtr& each : operators) {
    const rows::Program* const program = each->row_input().program;
    if (program == nullptr && (each->traits().writes_rows || each->traits().keeps_lines)) continue;
    const std::vector<bool> written = program != nullptr ? written_values(*program) : std::vector<bool>();
    if (written.empty() ||
        (top != nullptr ? !identifies_ranked_row(written, *top) : std::ranges::count(written, false) > 0))
      return true;
    top = nullptr;  // Further programs must keep all values.
  }
  return top != nullptr;
}

std::optional<PipelineEnd> add_gate(const std::vector<PlannedSink*>& sinks, const PlanOptions& options, Graph* graph) {
  if (std::ranges::none_of(sinks, [&](const PlannedSink* sink) { return needs_gate(*sink, options, *graph); }))
    return std::nullopt;
  const PipelineEnd gate = add_group(TaskKind::kDurable, 1, "gate", graph);
  weighted::Gate spec{.sinks = {}, .omits_unchanged_rows = graph->rules().omits_unchanged_rows};
  bool writes_rows = false;
  for (PlannedSink* const sink : sinks) {
    const VerbPtr input = weighted::gate_input_verb({static_cast<uint32_t>(spec.sinks.size())});
    for (const PipelineEnd& end : std::exchange(sink->ends, {gate})) {
      const std::vector<OperatorSpecPtr> operators =
          operators_of(graph->tasks[end.tasks[0].value], end.input, end.fork);
      writes_rows |= !operators.empty() && operators.back()->traits().writes_rows;
      link_groups(end, gate, {.routing = Routing::kHash, .combine = input}, graph);
    }
    spec.sinks.push_back(gated_sink(*sink, spec.sinks.size(), sinks.size()));
    sink->is_repeatable = false;
  }
  spec.alert = planned_alert(sinks[0]->node->sink, sinks[0]->node->output);
  if (spec.alert && spec.alert->delay_micros > 0) {  // A key must fire even while no input comes.
    int64_t& tick_ns = graph->policy.tick_ns;
    tick_ns = tick_ns == 0 ? kAlertTickNs : std::min(tick_ns, kAlertTickNs);
  }
  if (writes_rows) append_operator(gate, end_rows_verb(), graph);
  TaskSpec& task = graph->tasks[gate.tasks[0].value];
  task.fold = weighted::gate_verb(std::move(spec));
  task.emit_changes = true;
  return gate;
}

void route_row_errors(Graph* graph) {
  const GroupGraph groups(*graph);
  const auto passes_errors = [](const OutputSpec& output) { return output.refused || output.error_owner != 0; };
  for (uint32_t group = groups.size(); group-- > 1;) {
    const TaskSpec& task = groups.task(group);
    const bool is_end = group == groups.views() || weighted::gate_of(task) != nullptr;
    const bool passes_rows = weighted::takes_weights(task) || task.kind == TaskKind::kTransparent;
    if (!is_end && !(passes_rows && std::ranges::all_of(task.outputs, passes_errors))) continue;
    for (const GroupEdge* edge : groups.edges_into(group)) {
      if (!groups.has_weights(*edge)) continue;
      for (OutputSpec* const output : groups.outputs_of(*edge, graph)) output->error_owner = place_of(*edge) + 1;
    }
  }
}

}  // namespace rs
