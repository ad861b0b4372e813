#include "plan/lowering/source_tasks.h"

#include <algorithm>

#include "base/rules.h"
#include "connectors/external/external.h"
#include "connectors/stream/stream_source.h"
#include "plan/bind/table_records.h"
#include "plan/lowering/carried_partitions.h"
#include "plan/lowering/time_flow.h"
#include "plan/sample/ends.h"

namespace rs {
bool keeps_clock(const LogicalPlan& plan, const LogicalNode& node) {
  return plan.on_any_path(node, [&](const LogicalNode& next, size_t side, bool*) -> std::optional<bool> {
    if (next.is_stateless()) return std::nullopt;
    return next.timed && TimeFlow::needs_clock(node.output.ends, plan.input_of(next, side), next.timed->uses.at(side));
  });
}

// A stateless first stage with a written parallelism decides how many tasks read. With a clock, one task reads all
// of a file (T1), and the pacer reads all of a stream. Tasks read their own partitions (E20) only if every input is
// partitioned. They share a rate only with a state, whose rate may differ between starts.
uint32_t count_source_tasks(const JobSpec& job, const LogicalPlan& plan, const std::vector<ResolvedInput>& inputs,
                            const PlanOptions& options) {
  if (options.sources > 0) return options.sources;
  if (job.any_sink(&SinkSpec::is_view)) return 1;  // An update may add a source that only one task can read.
  size_t most = 1, partitioned = 0, partitioned_streams = 0;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    const ResolvedInput& found = inputs.at(input);
    const size_t stream_partitions = keeps_clock(plan, plan.nodes[input]) ? decode_extents(found.config).size() : 0;
    partitioned += source.connector().partitioned ? 1 : 0;
    partitioned_streams += stream_partitions > 0 ? 1 : 0;
    const bool file_on_stdin = source.is_stdin() && !found.files.empty();
    const bool pinned =
        keeps_clock(plan, plan.nodes[input]) && !source.connector().partitioned && stream_partitions == 0;
    const TableAccess access = table_access(job, input, found.files);
    if (access == TableAccess::kColumnar ? pinned : found.packed || access == TableAccess::kInOrder) return 1;
    if (!(source.connector().parallel || file_on_stdin) || (pinned && is_live(source))) return 1;
    // One task reports to a stream whether all partitions have arrived there.
    if (job.rules().streams_carry_progress && options.plans_partitions &&
        lists_partitions({.connector = source.scheme, .endless = source.unbounded()}) &&
        (partitions_reach_stream(plan, plan.nodes[input]) ||
         (!source.connector().partitioned && stream_partitions == 0 &&
          partitions_reach_clock(plan, plan.nodes[input]))))
      return 1;
    const size_t partitions =
        source.is_external() ? decode_end(found.config).value_or(ExternalEnd()).partitions : stream_partitions;
    most = std::max<size_t>(most, pinned ? found.files.size() : partitions > 0 ? partitions : kMaxParallel);
  }
  for (const size_t own : {partitioned, partitioned_streams})
    if (own > 0 && (own < job.inputs() || (options.rate > 0 && !options.state))) return 1;
  if (options.cluster && (options.cluster->classic || options.rate > 0)) return 1;
  const bool written = !job.stages.empty() && job.stages[0].parallel != 0 && !job.stages[0].by_default &&
                       job.stages[0].parallel_most == 0;  // A stage with a range gets its own tasks.
  const uint32_t wanted = written && plan.stage(0).is_stateless() ? job.stages[0].parallel : options.cores;
  return static_cast<uint32_t>(std::min<size_t>(wanted, most));
}
}  // namespace rs
