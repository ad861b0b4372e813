// Asks the planner what it derives of the rows after the stages so far. The emitter chooses further stages by that.
// The optimizer runs before any stage exists, so it has rules of its own (only_appends() in
// sql/optimize/event_order.h). Where it has relied on them, the emitter refuses the job unless the planner agrees.
#pragma once
#include <map>
#include <set>
#include <string>

#include "base/status.h"
#include "plan/edge.h"
#include "plan/syntax/pipeline_tree.h"
#include "sql/algebra/expr.h"

namespace rs::sql {
// An edge in terms of a relation's columns. The sets are empty if the rows change.
struct Flow {
  bool changes = false;   // A row can be deleted or replaced after it has been emitted.
  ColumnSet times = {};   // The columns that a watermark follows.
  ColumnSet bounds = {};  // Those that identify a closed window.

  bool is_time(const Expr& value) const { return value.is_column() && times.contains(value.column); }
  bool is_bound(const Expr& value) const { return value.is_column() && bounds.contains(value.column); }
};

class PartialPlanner {
 public:
  PartialPlanner(uint32_t revision, bool emits_changes) : revision_(revision), emits_changes_(emits_changes) {}

  // `pipeline` ends in the tee that writes the result.
  void define_result(const std::string& name, const PipelineTree& pipeline) { results_[name] = pipeline; }
  // `is_live` is that of the pipeline's relation. After an error, the edge has no properties.
  Edge edge_after(const PipelineTree& pipeline, bool is_live);
  const Status& error() const { return error_; }  // The first one, with its place in the script if it has any.

 private:
  PipelineTree self_contained(const PipelineTree& pipeline, std::set<std::string>* written) const;

  const uint32_t revision_;
  const bool emits_changes_;
  std::map<std::string, PipelineTree> results_;
  Status error_;
};
}  // namespace rs::sql
