// What a job means, whatever runs it: a directed acyclic graph of nodes, whose edges describe the rows that pass.
// bind_job() builds it. Lowering to tasks, Spark, the sinks and the displays read it.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "operators/planning/time_use.h"
#include "operators/verb.h"
#include "plan/bind/result_shape.h"
#include "plan/bind/stage_output.h"
#include "plan/edge.h"
#include "plan/job.h"
#include "views/definition.h"

namespace rs {
// Describes a stateful stage that follows time or joins.
struct TimedStage {
  std::vector<std::optional<TimeUse>> uses;  // One for each input of the node.
  bool takes_updates = false;                // It gives a meaningful result even if rows replace earlier ones.
};

// How a sink stores its rows. The first three members are those of SinkSpecPhysical.
struct SinkLayout {
  std::string partitioning, table_shape, parquet;
  std::string stream_key;  // From encode_stream_key(). Empty unless the sink is a stream, and the rows have a key.
  std::string header;      // The first line of a csv: sink, with its line end.
  std::vector<std::string> columns;  // The names in that header.
  char separator = ',';
  ResultShape result;
  views::Definition view;  // Of a view: sink.
};

struct LogicalNode {
  enum class Kind : uint8_t { kSource, kStage, kSink };
  Kind kind = Kind::kStage;
  // "source", "sink", or the name of the verb or program. From its second use on, a name has a suffix, as in "where:2".
  // In a branch, names are counted separately and follow that of the branch, as in "errors/where".
  std::string id;
  std::vector<size_t> inputs;     // Indexes into LogicalPlan::nodes. The left input of a join comes first.
  std::vector<size_t> consumers;  // The nodes that get its rows. Only a tee has two, and a sink has none.
  Edge output;                    // For a sink, it is a copy of the incoming edge.
  // What the user wrote. For a source and a sink, only `input` and `branch` are set.
  StageSpec stage;
  SinkSpec sink = {};  // Of a sink.

  // The operators of the node, in the order in which rows pass them.
  std::vector<VerbPtr> before;  // These end or begin a program on rows, and run in the tasks of the first input.
  std::vector<VerbPtr> before_second = {};  // The same for the second input of a union.
  // The stage's verb, the reader of a source's table, or the writer of a sink. It is null if there is nothing to do, or
  // if a program does the stage.
  VerbPtr verb;
  std::optional<StandIn> stand_in;  // The program that does the stage in place of a verb.
  VerbPtr after;                    // Checks or restores the rows that the stage has emitted as lines.
  VerbPtr weight_restorer = {};     // Puts the weights back into the rows after a verb on lines.
  // A stateful verb that nobody has typed, with tasks of its own. After a source or a stage it turns upserts into
  // weighted rows, and before the other operators of a sink it does the reverse.
  VerbPtr converter = {};

  bool on_rows = false;  // The stage works on columns instead of plain lines.
  bool fused = false;    // The stage is part of a later verb's program, so `verb` does nothing.
  std::optional<TimedStage> timed;
  bool keeps_tasks = false;  // It is stateless, and must not have tasks of its own (T7).
  // The job is live, but the input of this stage ends, and the stage learns of that. It emits as in a finite job.
  bool ends_early = false;
  bool wants_weights = false;  // The stage's results change, and it has to delete the earlier ones.
  SinkLayout layout;           // Only a sink has one.

  bool is_sink() const { return kind == Kind::kSink; }
  bool is_stateless() const { return kind == Kind::kStage && verb != nullptr && !verb->traits().stateful; }
};

struct LogicalPlan {
  // The sources come first, in the order of the inputs. The stages follow in the job's order, and then the sinks in
  // that of JobSpec::sinks(), so each node comes after its inputs.
  std::vector<LogicalNode> nodes;
  size_t sources = 1, sinks = 1;
  std::vector<std::string> notes;    // Warnings that the result may not be what the user means.
  std::vector<StageOutput> outputs;  // See JobPlan. Lowering fills in their tasks and positions.

  LogicalNode& stage(size_t index) { return nodes.at(sources + index); }  // The sinks follow the last stage.
  const LogicalNode& stage(size_t index) const { return nodes.at(sources + index); }
  LogicalNode& sink() { return nodes.back(); }  // The job's last sink.
  const LogicalNode& sink() const { return nodes.back(); }
  const LogicalNode& sink(uint32_t branch) const {
    return *std::find_if(nodes.rbegin(), nodes.rend(),
                         [branch](const auto& node) { return node.stage.branch == branch; });
  }
  const LogicalNode& consumer_of(const LogicalNode& node) const {
    return nodes.at(node.consumers.at(0));
  }  // The first.

  // Follows the rows of a node along every path, and returns true if any path has the answer true. For each later node
  // but a tee, step(node, side, &flag) returns the answer of its path, or nothing to go on. `side` is the input by
  // which the rows arrive. Each path has its own flag, which is false at first. A path that passes its sink answers
  // false.
  template <class Step>
  bool on_any_path(const LogicalNode& first, const Step& step) const {
    std::vector<std::pair<size_t, bool>> open = {{static_cast<size_t>(&first - nodes.data()), false}};
    std::set<std::pair<size_t, bool>> seen;
    while (!open.empty()) {
      const auto [from, flag_before] = open.back();
      open.pop_back();
      for (const size_t next : nodes[from].consumers) {
        const LogicalNode& node = nodes[next];
        bool flag = flag_before;
        std::optional<bool> answer;
        if (!node.stage.is_tee()) answer = step(node, size_t{node.inputs[0] != from}, &flag);
        if (answer.value_or(false)) return true;
        if (!answer && seen.emplace(next, flag).second) open.emplace_back(next, flag);
      }
    }
    return false;
  }
  const Edge& input_of(const LogicalNode& node, size_t side = 0) const { return nodes[node.inputs.at(side)].output; }
};
}  // namespace rs
