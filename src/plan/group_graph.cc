#include "plan/group_graph.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "connectors/postgres/table_lines.h"
#include "connectors/table_shape.h"
#include "operators/ends/gate/gate.h"
#include "operators/lines/records/table_place.h"
#include "operators/weighted/specs.h"

namespace rs {
namespace {

template <class Test>
GroupEdges edges_for_which(GroupEdges edges, const Test& test) {
  std::erase_if(edges, [&](const GroupEdge* edge) { return !test(*edge); });
  return edges;
}

}  // namespace

bool reads_source_weights(const std::vector<OperatorSpecPtr>& operators, const OperatorSpecPtr& combiner) {
  const auto reads = [](const OperatorSpecPtr& spec) {
    const rows::Program* const program = spec ? spec->row_input().program : nullptr;
    return program != nullptr && rows::source_weight(*program);
  };
  return reads(combiner) || std::ranges::any_of(operators, reads);
}

uint32_t place_of(const GroupEdge& edge) {
  if (const std::optional<uint32_t> place = facts_of(edge.output->combine).gated_sink) return *place;
  return edge.prefix.empty() ? 0 : static_cast<uint32_t>(std::stoul(edge.prefix));
}

GroupGraph::GroupGraph(const Graph& graph) : graph_(graph), starts_(group_starts(graph)) {
  for (uint32_t group = 0; group < size(); ++group) {
    for (const OutputSpec& output : task(group).outputs) {
      if (output.refused) continue;
      const uint32_t to = group_of(graph.channels[output.channels[0].value].to);
      GroupEdge edge{group, to, &output, operators_of(task(group), output.input, output.fork)};
      const std::string* const prefix = edge.operators.empty() ? nullptr : table_place_of(*edge.operators.back());
      if (prefix != nullptr) {
        edge.prefix = *prefix;
        edge.operators.pop_back();
      }
      const std::vector<ChannelId>& in = task(to).in;
      edge.is_right =
          task(to).right_from > 0 && std::ranges::find(in, output.channels[0]) - in.begin() >= task(to).right_from;
      edges_.push_back(std::move(edge));
    }
  }
}

uint32_t GroupGraph::group_of(TaskId task) const {
  return static_cast<uint32_t>(std::ranges::upper_bound(starts_, task) - starts_.begin() - 1);
}

std::vector<TaskId> GroupGraph::tasks(uint32_t group) const {
  std::vector<TaskId> ids;
  const size_t end = group + 1 < size() ? starts_[group + 1].value : graph_.tasks.size();
  for (uint32_t id = starts_[group].value; id < end; ++id) ids.emplace_back(id);
  return ids;
}

GroupEdges GroupGraph::edges_into(uint32_t group) const {
  GroupEdges edges;
  for (const GroupEdge& edge : edges_)
    if (edge.to == group) edges.push_back(&edge);
  return edges;
}

std::vector<OutputSpec*> GroupGraph::outputs_of(const GroupEdge& edge, Graph* graph) const {
  RS_CHECK(graph == &graph_, "the edge points into this graph");
  const auto output = static_cast<size_t>(edge.output - task(edge.from).outputs.data());
  std::vector<OutputSpec*> outputs;
  for (const TaskId sender : tasks(edge.from)) outputs.push_back(&graph->tasks[sender.value].outputs[output]);
  return outputs;
}

// The edges are in the order of their senders, so one pass from the end finds all that come before.
uint64_t GroupGraph::inputs_before(const GroupEdges& edges) const {
  uint64_t inputs = 0;
  std::vector<bool> is_before(size());
  const auto add = [&](const GroupEdge& edge) {
    is_before[edge.from] = true;
    if (edge.from == 0) inputs |= uint64_t{1} << edge.output->input;
  };
  for (const GroupEdge* edge : edges) add(*edge);
  for (auto edge = edges_.rbegin(); edge != edges_.rend(); ++edge)
    if (is_before[edge->to]) add(*edge);
  return inputs;
}

bool GroupGraph::has_weights(const GroupEdge& edge) const {
  if (task(edge.from).kind == TaskKind::kTransparent && edge.from != 0)
    return reads_source_weights(edge.operators, edge.output->combine) ||
           std::ranges::any_of(edges_into(edge.from), [this](const GroupEdge* each) { return has_weights(*each); });
  return edge.from == 0 ? reads_source_weights(edge.operators, edge.output->combine)
                        : weighted::takes_weights(task(edge.from));
}

std::optional<uint32_t> GroupGraph::views() const {
  const std::optional<TaskId> id = views_task(graph_);
  return id ? std::optional(group_of(*id)) : std::nullopt;
}

GroupEdges GroupGraph::edges_of_view(size_t view) const {
  const std::string prefix = absl::StrCat(view, " ");
  return edges_for_which(edges_into(views().value()), [&](const GroupEdge& edge) { return edge.prefix == prefix; });
}

TableShape GroupGraph::shape_of(uint32_t sink) const {
  TableShape shape = decode_table_shape(task(sink).sink.value().table_shape).value_or(TableShape());
  shape.transaction = 0;
  return shape;
}

uint32_t GroupGraph::transaction_of(uint32_t group) const {
  const std::optional<SinkSpecPhysical>& sink = task(group).sink;
  return sink ? decode_table_shape(sink->table_shape).value_or(TableShape()).transaction : 0;
}

GroupEdges GroupGraph::edges_of_sink(uint32_t sink) const {
  if (const std::optional<uint32_t> gate = gate_of(sink)) {
    const size_t place = place_in_gate(sink);
    return edges_for_which(edges_into(*gate), [place](const GroupEdge& edge) {
      return facts_of(edge.output->combine).gated_sink == place;
    });
  }
  const uint32_t transaction = transaction_of(sink);
  if (transaction == 0) return edges_into(sink);
  std::vector<uint32_t> tables;
  for (uint32_t group = 0; group < size(); ++group)
    if (transaction_of(group) == transaction) tables.push_back(group);
  const auto place = static_cast<size_t>(std::ranges::find(tables, sink) - tables.begin());
  const std::string prefix = postgres::place_prefix(place, tables.size());
  return edges_for_which(edges_into(tables.back()), [&](const GroupEdge& edge) { return edge.prefix == prefix; });
}

std::optional<uint32_t> GroupGraph::gate_of(uint32_t sink) const {
  const GroupEdges edges = edges_into(sink);
  if (edges.empty() || weighted::gate_of(task(edges[0]->from)) == nullptr) return std::nullopt;
  return edges[0]->from;
}

std::optional<uint32_t> GroupGraph::converter_of(uint32_t sink) const {
  const GroupEdges edges = edges_of_sink(sink);
  if (edges.empty() || !facts_of(task(edges[0]->from).fold).emits_upserts) return std::nullopt;
  return edges[0]->from;
}

std::vector<uint32_t> GroupGraph::sinks_of_gate(uint32_t gate) const {
  std::vector<uint32_t> sinks;
  for (const GroupEdge& edge : edges_)
    if (edge.from == gate) sinks.push_back(edge.to);
  std::ranges::sort(sinks);
  return sinks;
}

size_t GroupGraph::place_in_gate(uint32_t sink) const {
  const std::vector<uint32_t> sinks = sinks_of_gate(gate_of(sink).value());
  return static_cast<size_t>(std::ranges::find(sinks, sink) - sinks.begin());
}

}  // namespace rs
