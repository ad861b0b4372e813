// The part of RunInputs that compares the inputs of an update with what the job has read.
#include <utility>

#include "base/rules.h"
#include "connectors/joined_source.h"
#include "connectors/tail/missing_lines.h"
#include "embedded/run_inputs.h"
#include "embedded/sink_log.h"
#include "io/real/real.h"
#include "lifecycle/input_identity.h"
#include "plan/bind/inputs.h"
#include "plan/stored/stored_plan.h"

namespace rs {
namespace {

// The job may be running. If its log cannot be read now, the update looks again when it has stopped.
std::vector<TailEpoch> recorded_tail_epochs(const std::string& state, const Graph& stored, uint32_t slot,
                                            io::Directory* directory) {
  std::vector<TailEpoch> epochs;
  for (const LoggedSource& logged : peek_at_pacer(state, directory))
    if (auto position = decode_tail_position(position_of_input(logged.record.position, stored, slot)))
      epochs.push_back({{}, *std::move(position)});
  return epochs;
}

}  // namespace

StatusOr<ResolvedSource> RunInputs::resolve_again(size_t input) const {
  const InputToResolve wanted = input_to_resolve_again(deps_.options.job, input);
  RunOptions options = deps_.options;
  options.job = wanted.job;
  const std::unique_ptr<io::Clock> clock = io::real_clock();
  const std::unique_ptr<io::Random> random = io::real_random();
  StateJob found;
  found.joined.resize(options.job.joined.size());
  RS_RETURN_IF_ERROR(ClusterEnds(options, deps_.watch, clock.get(), random.get()).resolve_source(wanted.input, &found));
  return ResolvedSource{found.input(wanted.input).files, found.input(wanted.input).config};
}

Status RunInputs::respell(const JobIdentity& now, JobIdentity* recorded) {
  const auto reads_same_data = [this](uint32_t old, size_t input) -> StatusOr<bool> {
    std::string& stored = record_.input(old).config;
    RS_ASSIGN_OR_RETURN(config, respelled_config(source(input), stored, [&] { return resolve_again(input); }));
    stored = config.value_or(stored);
    return config.has_value();
  };
  RS_ASSIGN_OR_RETURN(lines, respell_inputs(now, reads_same_data, recorded));
  respelled_ = std::move(lines);
  return Ok();
}

// compare_with_record() has given each file that still has its content its present inode and time.
RemainingInput RunInputs::remaining_files(size_t input) const {
  for (const InputFile& file : record_.input(input).files) {
    const StatusOr<io::FileStat> now = deps_.directory.stat(file.path);
    const io::FileStat& then = file.at_start;
    if (now.ok() && now->inode == then.inode && now->mtime_ns == then.mtime_ns && now->size >= then.size) continue;
    return {.missing = file.path + (now.ok() ? " has changed" : " has been removed") + " since the job read it",
            .has_other_files = true};
  }
  return {};
}

StatusOr<RemainingInput> RunInputs::examine(size_t input, uint32_t slot) const {
  const StateInput first = record_.copy_of_input(input);
  if (has_fixed_local_files(input)) return remaining_files(input);
  if (source(input).on_cluster())
    return remaining_input(source(input), {first.files, first.config}, [&] { return resolve_again(input); });
  Graph graph;
  graph.files = first.files;
  graph.find_logs = deps_.site.log_finder(input);
  const Graph stored = decode_plan(record_.plan).value_or(StoredPlan()).graph;
  const std::vector<TailEpoch> epochs =
      recorded_tail_epochs(deps_.options.state.value(), stored, slot, &deps_.directory);
  RS_ASSIGN_OR_RETURN(missing, missing_log_lines(graph, epochs, &deps_.directory));
  return RemainingInput{.missing = std::move(missing)};
}

StatusOr<RemainingInput> RunInputs::remaining(size_t input, uint32_t slot) {
  if (!remaining_.contains(input)) remaining_.emplace(input, examine(input, slot));
  return remaining_.at(input);
}

Status RunInputs::list_again(size_t input) {
  if (!is_changing()) return update_refused(remaining_.at(input)->missing);
  const RunSite::Listed& listed = deps_.site.listed[input];
  RS_RETURN_IF_ERROR(listed.missing);
  origins_[input].reset();
  record_.set_input(input, {listed.files, listed.packed});
  return deps_.cluster.resolve_source(input, &record_);
}

Status RunInputs::prepare_update(int64_t wall_ns, JobSpec* job) {
  for (size_t input = 0; input < count() && is_changing(); ++input) {
    if (is_added(input) || !has_fixed_local_files(input)) continue;
    const RemainingInput files = remaining_files(input);
    if (!files.has_other_files) continue;
    // The end of a compressed file is found only by opening it.
    if (!record_.input(input).packed &&
        (source(input).format == TableFormat::kNone || recognize(Start::kResumed, input_job(*job, input), input).ok()))
      continue;
    remaining_.emplace(input, files);
    RS_RETURN_IF_ERROR(list_again(input));
  }
  RS_RETURN_IF_ERROR(recognize_tables(Start::kResumed, job));
  if (!is_changing()) return Ok();
  if (job->rules().checks_times) RS_RETURN_IF_ERROR(find_dates(wall_ns, job));
  return complete_record(*job);
}

std::set<size_t> RunInputs::listed_again() const {
  std::set<size_t> inputs;
  for (const auto& [input, found] : remaining_)
    if (is_added(input)) inputs.insert(input);
  return inputs;
}

Status RunInputs::begin_replay(const std::set<size_t>& inputs, int64_t wall_ns, JobSpec* job) {
  for (const size_t input : inputs) {
    const RemainingInput& found = remaining_.at(input).value();
    if (!found.config.empty()) record_.input(input).config = found.config;
    if (!found.has_other_files) continue;
    RS_RETURN_IF_ERROR(list_again(input));
    job->source_of(input).table.reset();
  }
  return prepare_update(wall_ns, job);
}

}  // namespace rs
