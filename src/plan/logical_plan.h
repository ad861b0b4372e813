// What a job means, whatever runs it: a directed acyclic graph of nodes, whose edges describe the rows that pass.
// bind_job() builds it. Lowering to tasks, Spark, the sinks and the displays read it.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operators/table/time_use.h"
#include "operators/verb.h"
#include "plan/bind/result_shape.h"
#include "plan/bind/stage_output.h"
#include "plan/edge.h"
#include "plan/job.h"

namespace rs {
// Describes a stateful stage that follows time or joins.
struct TimedStage {
  std::vector<std::optional<TimeUse>> uses;  // One for each input of the node.
  bool takes_updates = false;                // It gives a meaningful result even if rows replace earlier ones.
};

// How a sink stores its rows. The first three members are those of SinkSpecPhysical.
struct SinkLayout {
  std::string partitioning, table_shape, parquet;
  std::string header;                // The first line of a csv: sink, with its line end.
  std::vector<std::string> columns;  // The names in that header.
  char separator = ',';
  ResultShape result;
};

struct LogicalNode {
  enum class Kind : uint8_t { kSource, kStage, kSink };
  Kind kind = Kind::kStage;
  // "source", "sink", or the name of the verb or program. From its second use on, a name has a suffix, as in "where:2".
  std::string id;
  std::vector<size_t> inputs;      // Indexes into LogicalPlan::nodes. The left input of a join comes first.
  std::optional<size_t> consumer;  // The node that gets its rows. A sink has none.
  Edge output;                     // For a sink, it is a copy of the incoming edge.
  // What the user wrote. For a source and a sink, only `input` is set, to the number of the source's input.
  StageSpec stage;

  // The operators of the node, in the order in which rows pass them.
  std::vector<VerbPtr> before;  // These end or begin a program on rows, and run in the tasks of the first input.
  // The stage's verb, the reader of a source's table, or the writer of a sink. It is null if there is nothing to do, or
  // if a program does the stage.
  VerbPtr verb;
  std::optional<StandIn> stand_in;  // The program that does the stage in place of a verb.
  VerbPtr after;                    // Checks or restores the rows that the stage has emitted as lines.

  bool on_rows = false;  // The stage works on columns instead of plain lines.
  bool fused = false;    // The stage is part of a later verb's program, so `verb` does nothing.
  std::optional<TimedStage> timed;
  bool keeps_tasks = false;  // It is stateless, and must not have tasks of its own (T7).
  SinkLayout layout;         // Only a sink has one.

  bool is_stateless() const { return kind == Kind::kStage && verb != nullptr && !verb->traits().stateful; }
};

struct LogicalPlan {
  // The sources come first, in the order of the inputs. The stages follow in the job's order, and the sink is last, so
  // each node comes after its inputs.
  std::vector<LogicalNode> nodes;
  size_t sources = 1;
  std::vector<std::string> notes;    // Warnings that the result may not be what the user means.
  std::vector<StageOutput> outputs;  // See JobPlan. Lowering fills in their tasks and positions.

  LogicalNode& stage(size_t index) { return nodes.at(sources + index); }  // The index after the last is the sink's.
  const LogicalNode& stage(size_t index) const { return nodes.at(sources + index); }
  LogicalNode& sink() { return nodes.back(); }
  const LogicalNode& sink() const { return nodes.back(); }
  const LogicalNode& consumer_of(const LogicalNode& node) const { return nodes.at(node.consumer.value()); }
  // Returns the stages that the rows of this node pass through, in that order.
  std::vector<const LogicalNode*> later_stages(const LogicalNode& node) const {
    std::vector<const LogicalNode*> later;
    for (const auto* next = &consumer_of(node); next->consumer; next = &consumer_of(*next)) later.push_back(next);
    return later;
  }
  const Edge& input_of(const LogicalNode& node, size_t side = 0) const { return nodes[node.inputs.at(side)].output; }
};
}  // namespace rs
