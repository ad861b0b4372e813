#include "engine/task/fold_work.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "engine/errors/error_keeper.h"
#include "engine/task/key_filter.h"
#include "engine/task/transport.h"

namespace rs {
std::unique_ptr<StatefulOperator> make_fold_work(const TaskSpec& spec, Chain* chain, Scratch* scratch,
                                                 const KeyFilters* filters, uint64_t job_id,
                                                 const CircuitPlace* circuit) {
  RS_CHECK(spec.fold != nullptr, "the task has a built-in operator");
  const bool tracks_oldest_time = std::ranges::any_of(
      spec.outputs, [](const OutputSpec& output) { return output.awaits_open_windows || output.carries_partitions; });
  StatefulContext context{spec.emit_changes, chain, spec.right_from > 0 ? spec.right_from : SIZE_MAX, scratch,
                          tracks_oldest_time};
  if (filters != nullptr) context.key_filters = {filters->of(spec.in.front()), filters->of(spec.in.back())};
  context.number = spec.number;
  context.job_id = job_id;
  context.unstored_sides = spec.unstored_sides;
  context.circuit = circuit;
  if (chain->has_router() && spec.repairs.empty()) context.task = &spec;
  context.stops_alone = chain->has_router() && (spec.error_handling == ErrorHandling::kByOperator ||
                                                spec.error_handling == ErrorHandling::kByTask);
  context.in_views = spec.in_views;
  std::unique_ptr<StatefulOperator> work = spec.fold->make_stateful(context);
  return keeps_errors(spec) && work->state() != nullptr ? with_kept_errors(std::move(work), spec, context)
                                                        : std::move(work);
}

bool are_combiners_full(const ChunkRouter& router, const Spool& spool) {
  constexpr uint64_t kLeastCombinerBytes = 1U << 20;  // An empty combiner may hold nearly as much.
  return router.held_bytes() > std::max(spool.limit_bytes(), kLeastCombinerBytes);
}

void flush_router(Epoch epoch, TaskId task, bool frees_combiners, uint32_t* flushes, ChunkRouter* router) {
  constexpr uint32_t kFlushPieces = 4096;  // The origins of two flushes are this far apart.
  router->flush_lines();
  router->flush_combined();
  if (frees_combiners) router->discard();  // An empty combiner keeps its table.
  router->begin(epoch, Origin{task, 0, ++*flushes * kFlushPieces});
}

void count_state(const AggregateState& state, TaskCounters* counters) {
  counters->missing_numbers.set(state.missing_numbers());
  counters->state_keys.set(state.keys());
  counters->state_bytes.set(state.bytes());
}

void report_row_error(const StatefulOperator& work, TaskId task, std::string* reported, TaskCounters* counters,
                      JobEvents* events) {
  if (std::vector<ResultSymptoms> results = work.results(); !results.empty())
    counters->symptoms.set_results(std::move(results));
  std::string error = work.row_error();
  if (error == *reported) return;
  if (reported->empty() || error.empty())
    events->task_noted(task, error.empty() ? "the rows with errors have been taken back" : error);
  *reported = std::move(error);
  counters->symptoms.set_row_error(*reported);
}
}  // namespace rs
