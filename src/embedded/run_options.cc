#include "embedded/run_options.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/table/commit.h"
#include "connectors/table/table.h"
#include "embedded/run_programs.h"
#include "embedded/state.h"
#include "io/out_of_memory.h"
#include "io/real/cgroup.h"
#include "io/real/secret_file.h"
#include "io/real/signals.h"
#include "plan/released/known_faults.h"
#include "plan/stored/stored_plan.h"

namespace rs {
bool has_caught_signal() { return io::caught_signals() > 0; }

bool watches_reader(const JobSpec& job) {
  const bool may_be_quiet = job.unbounded() || (job.reads_stdin() && !io::stdin_file());
  return may_be_quiet && job.sink.is_stdout() && job.sinks().size() == 1;
}

std::vector<SinkSpecPhysical> token_sinks_of(const Graph& graph) {
  std::vector<SinkSpecPhysical> sinks;
  for (const TaskSpec& task : graph.tasks)
    if (task.sink && !task.sink->refused && task.sink->mode == SinkMode::kToken) sinks.push_back(*task.sink);
  return sinks;
}

Status check_same_options(const RunOptions& options, const StateJob& record, const std::string& quarantine,
                          bool updates) {
  const auto differs = [&options](bool recorded, const std::string& option) {
    return make_error(options.update ? ErrorId::kUpdateRefused : ErrorId::kJobChanged,
                      absl::StrCat("this state was started ", recorded ? "with " : "without ", option),
                      {{"next", absl::StrCat(recorded ? "add " : "omit ", option,
                                             ", or add --fresh to discard the state and its output")}});
  };
  if (record.emit_changes != options.emit_changes) return differs(record.emit_changes, "--emit changes");
  if (record.no_chain != options.no_chain) return differs(record.no_chain, "--no-chain");
  if (record.quarantine == quarantine) return updates ? Ok() : check_same_bound(options, record);
  return differs(!record.quarantine.empty(),
                 "--on-error quarantine:" + (record.quarantine.empty() ? quarantine : record.quarantine));
}

// A damaged record prevents a fresh start only if the job has had a port for commits.
Status check_no_written_rows(const RunOptions& options, const StatusOr<std::optional<StateJob>>& record) {
  if (options.accepts_loss) return Ok();
  const StatusOr<StoredPlan> stored = decode_plan(record.value_or(std::nullopt).value_or(StateJob()).plan);
  if (!stored.ok() &&
      io::read_secret(options.state.value() + kViewsDirectory + "/rows" + table::kCommitAddressSuffix).ok())
    return make_error(ErrorId::kWrittenRowsLost,
                      "the record of the job is damaged, and --fresh may discard rows that clients have written",
                      {{"next", "restore the state from a copy or a snapshot, or add --accept-loss"}});
  const std::vector<std::string> tables =
      stored.ok() ? table::written_tables(stored->graph) : std::vector<std::string>();
  return tables.empty() ? Ok() : table::rows_would_be_lost(tables, "--fresh");
}

Status check_same_bound(const RunOptions& options, const StateJob& record) {
  if (record.quarantine.empty() || record.max_line_bytes == options.max_line_bytes) return Ok();
  return make_error(
      ErrorId::kJobChanged, absl::StrCat("this state rejects lines longer than ", record.max_line_bytes, " bytes"),
      {{"next", absl::StrCat("use --max-line ", record.max_line_bytes, "B, or add --update to change the limit")}});
}

void warn_of_plan(const JobSpec& job, const JobPlan& plan, const RunWatch& watch) {
  std::ranges::for_each(plan.notes, watch.warn);
  std::ranges::for_each(known_fault_warnings(job, plan.segments[0]), watch.warn);
}

void note_limits(const RunOptions& options, const JobPlan& plan, const RunWatch& watch) {
  const ProgramLimits& limits = options.program_limits;
  if (!watch.note || all_programs(plan).empty()) return;
  for (const ProgramSpec& program : plan.programs) {
    if (limits.timeout_ms > 0 && !program.spills)
      watch.note("--batch-timeout does not apply to `" + program.stage + "`; put 1x before it to run it in batches");
  }
  const std::string caveat = limits.memory_bytes > 0 || limits.processes > 0 ? io::limits_without_cgroup() : "";
  if (!caveat.empty()) watch.note(caveat);
}

void tune_allocator(const RunOptions& options) {
  constexpr size_t kKeptFreeBytes = size_t{256} << 20;
  // Returning freed memory to the system causes page faults later, so a large budget keeps more of it.
  const size_t share = options.memory_bytes / (options.memory_bytes > size_t{1} << 30 ? 16 : 256);
  io::tune_allocator(options.is_memory_default ? kKeptFreeBytes : std::min(share, kKeptFreeBytes));
}

StatusOr<std::vector<std::unique_ptr<io::File>>> open_devices(const Graph& graph, EmbeddedWorld* world) {
  std::vector<std::unique_ptr<io::File>> devices;
  for (const TaskSpec& task : graph.tasks) {
    if (!task.sink || task.sink->refused || task.sink->mode != SinkMode::kStream || task.sink->path.empty()) continue;
    StatusOr<std::unique_ptr<io::File>> opened = world->directory->open(task.sink->path, io::OpenMode::kReadWrite);
    if (absl::IsPermissionDenied(opened.status()))
      return make_error(ErrorId::kOutputDenied, absl::StrCat("could not write the output: ", opened.status().message()),
                        {{"next", "choose a writable output"}});
    RS_RETURN_IF_ERROR(opened.status());
    world->devices[task.sink->branch_id] = devices.emplace_back(*std::move(opened)).get();
  }
  return devices;
}

RunOptions with_memory(RunOptions options) {
  options.is_memory_default = options.memory_bytes == 0;
  if (!options.is_memory_default) return options;
  options.memory_bytes = io::memory_size() / 4;
  // Address space also holds stacks, and blocks that are mapped but not used. Its limit is therefore as strict as
  // --memory, which also reduces the number of threads.
  if (const std::optional<uint64_t> left = io::address_space_left(); left && *left / 4 < options.memory_bytes) {
    options.memory_bytes = std::max(*left / 4, uint64_t{1} << 20);
    options.is_memory_default = false;
  }
  return options;
}
}  // namespace rs
