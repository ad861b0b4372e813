// What the options of a `rainstorm run` mean for its state and for its process.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "embedded/embedded.h"
#include "embedded/state_record.h"

namespace rs {
RunOptions with_memory(RunOptions options);  // Replaces a memory_bytes of zero by the default for this machine.

// Fails if the state was started with other options. `quarantine` is this run's, and `updates` allows another line
// limit.
Status check_same_options(const RunOptions& options, const StateJob& record, const std::string& quarantine,
                          bool updates);
// W5: --fresh needs --accept-loss if clients write tables of the recorded job. Errors: kWrittenRowsLost.
Status check_no_written_rows(const RunOptions& options, const StatusOr<std::optional<StateJob>>& record);
// Fails if a state with a quarantine had another line limit, which decided the lines that it has refused.
Status check_same_bound(const RunOptions& options, const StateJob& record);

void warn_of_plan(const JobSpec& job, const JobPlan& plan, const RunWatch& watch);  // REQUIRES: `watch` takes warnings.
void note_limits(const RunOptions& options, const JobPlan& plan, const RunWatch& watch);  // Those that do not apply.
void tune_allocator(const RunOptions& options);
// On quiet input, no failed write would tell the job that the reader of its only output has left.
bool watches_reader(const JobSpec& job);
std::vector<SinkSpecPhysical> token_sinks_of(const Graph& graph);
// Opens the outputs that are devices or named pipes, and enters them in *world.
StatusOr<std::vector<std::unique_ptr<io::File>>> open_devices(const Graph& graph, EmbeddedWorld* world);
}  // namespace rs
