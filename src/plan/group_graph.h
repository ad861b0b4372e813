// A graph of tasks, seen as its groups and the paths of rows between them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "connectors/table_shape.h"
#include "engine/graph.h"

namespace rs {

struct GroupEdge {
  uint32_t from = 0, to = 0;
  const OutputSpec* output = nullptr;           // Of the sender's first task.
  std::vector<OperatorSpecPtr> operators = {};  // They lack the one that adds `prefix`, and the combiner.
  std::string prefix = {};                      // The place of a view, or of a table in a shared transaction.
  bool is_right = false;                        // It is the right input of a join.
};
using GroupEdges = std::vector<const GroupEdge*>;

// Each group comes after those that send to it. The outputs to the quarantine are left out.
class GroupGraph {
 public:
  explicit GroupGraph(const Graph& graph);  // The graph must outlive this.
  GroupGraph(const GroupGraph&) = delete;
  GroupGraph& operator=(const GroupGraph&) = delete;

  const Graph& graph() const { return graph_; }
  uint32_t size() const { return static_cast<uint32_t>(starts_.size()); }
  const TaskSpec& task(uint32_t group) const { return graph_.tasks[starts_[group].value]; }  // The first one.
  std::vector<TaskId> tasks(uint32_t group) const;
  GroupEdges edges_into(uint32_t group) const;

  // Returns the edge's output in each task of its sender. `graph` is the one that this object was made of.
  std::vector<OutputSpec*> outputs_of(const GroupEdge& edge, Graph* graph) const;
  uint64_t inputs_before(const GroupEdges& edges) const;  // A bit for each input whose rows reach them.

  bool has_weights(const GroupEdge& edge) const;  // True if its sender's rows have them.
  std::optional<uint32_t> views() const;          // The group that keeps the views.
  GroupEdges edges_of_view(size_t view) const;

  // These take the group of a sink. Its edges are those that bring its own rows to its gate, or to the sink that
  // commits its transaction.
  GroupEdges edges_of_sink(uint32_t sink) const;
  std::optional<uint32_t> gate_of(uint32_t sink) const;
  std::optional<uint32_t> converter_of(uint32_t sink) const;  // It turns weighted rows into upserts.
  TableShape shape_of(uint32_t sink) const;                   // Without its transaction.
  std::vector<uint32_t> sinks_of_gate(uint32_t gate) const;   // By their places.
  size_t place_in_gate(uint32_t sink) const;

 private:
  uint32_t group_of(TaskId task) const;
  uint32_t transaction_of(uint32_t group) const;

  const Graph& graph_;
  const std::vector<TaskId> starts_;
  std::vector<GroupEdge> edges_;
};

uint32_t place_of(const GroupEdge& edge);  // That of its view, or of its sink in a gate. Otherwise it is 0.

// True if these operators, or the combiner after them, read the weights of a source with changes=weights.
bool reads_source_weights(const std::vector<OperatorSpecPtr>& operators, const OperatorSpecPtr& combiner = nullptr);

}  // namespace rs
