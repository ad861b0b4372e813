// Binding turns a parsed job into its logical plan: it resolves names to columns, compiles the stages on rows into
// programs, and derives the properties of every edge. It is pure.
#pragma once
#include "base/status.h"
#include "plan/job.h"
#include "plan/logical_plan.h"

namespace rs {
struct BindOptions {
  bool emit_changes = false;  // Aggregates emit running values even if the input ends.
  bool no_chain = false;      // Each stage will have tasks of its own, so no two share a program.
  // Aggregates emit the results of open windows. It is separate from `emit_changes`, because earlier versions ignored
  // --emit changes for windows, and the jobs that they started must continue in that way.
  bool early_windows = false;
  bool is_classic = false;    // The job comes from the classic command, whose rows never have weights.
  bool is_transient = false;  // It runs in one process without a state, so its plan is never stored.
};

// If a source's table has not been looked at, any name is accepted as a column. Such a plan serves to check the rest of
// the job, and is never run. Errors: kNoColumn, kVerbUse, kBadSink, kExpression, kIgnoredStage.
StatusOr<LogicalPlan> bind_job(const JobSpec& job, const BindOptions& options = {});

LogicalPlan connect_nodes(const JobSpec& job);  // The nodes and their connections, without operators or properties.

// Returns the layout of one of the job's sinks (JobSpec::sinks). Errors: those of bind_job().
StatusOr<SinkLayout> bind_sink(const JobSpec& job, uint32_t branch = 0);
}  // namespace rs
