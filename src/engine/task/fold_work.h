// What a DURABLE task and a member of a circuit both do with their operator.
#pragma once
#include <memory>
#include <string>

#include "engine/metrics.h"
#include "engine/task/chunk_router.h"
#include "engine/task/spool.h"
#include "engine/task/stateful_operator.h"

namespace rs {
class JobEvents;
class KeyFilters;

// The operator of a task that has a `fold`.
std::unique_ptr<StatefulOperator> make_fold_work(const TaskSpec& spec, Chain* chain, Scratch* scratch,
                                                 const KeyFilters* filters = nullptr, uint64_t job_id = 0,
                                                 const CircuitPlace* circuit = nullptr);

bool are_combiners_full(const ChunkRouter& router, const Spool& spool);
// Closes the router's chunks, and gives the later ones another origin. *flushes counts these calls in the epoch.
void flush_router(Epoch epoch, TaskId task, bool frees_combiners, uint32_t* flushes, ChunkRouter* router);

void count_state(const AggregateState& state, TaskCounters* counters);
// Reports the operator's row_error() if that differs from *reported, and stores it there.
void report_row_error(const StatefulOperator& work, TaskId task, std::string* reported, TaskCounters* counters,
                      JobEvents* events);
}  // namespace rs
