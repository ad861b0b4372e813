#include "embedded/run_outputs.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "connectors/partitioned/partition_writer.h"
#include "embedded/external_ends.h"
#include "embedded/own_output.h"
#include "io/path.h"
#include "io/real/signals.h"

namespace rs {
namespace {
constexpr int kLockAttempts = 200;
constexpr int64_t kLockPauseNs = 10'000'000;

Status is_foreign(const std::string& path) {
  return make_error(ErrorId::kOutputExists, path + " already exists and was not written by this state",
                    {{"next", "choose another output, or add --overwrite"}});
}
}  // namespace

// The holder of the lock may be dying, so this waits for a moment.
Status RunOutputs::take(const std::string& path, std::unique_ptr<OutputLock>* held) {
  RS_CHECK(*held == nullptr, "a file is locked once");
  for (int attempt = 1;; ++attempt) {
    StatusOr<std::unique_ptr<OutputLock>> taken = OutputLock::take(path, random_.next(), directory_);
    if (taken.ok()) {
      *held = *std::move(taken);
      return Ok();
    }
    if (error_id(taken.status()) != ErrorId::kOutputBusy || attempt == kLockAttempts) return taken.status();
    io::nap_ns(kLockPauseNs);
  }
}

Status RunOutputs::lock() {
  if (!site_.quarantine.empty()) RS_RETURN_IF_ERROR(take(site_.quarantine, &quarantine_lock_));
  if (site_.replaces_file()) RS_RETURN_IF_ERROR(take(site_.job.sink.path, &output_lock_));
  if (site_.replaces_file() && !site_.job.sink.partitions.empty())
    RS_RETURN_IF_ERROR(directory_->make_shared(site_.job.sink.path));
  site_.look_again();
  return Ok();
}

Status RunOutputs::lock_further_quarantines(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    if (path != site_.quarantine) RS_RETURN_IF_ERROR(take(path, &further_locks_.emplace_back()));
  }
  return Ok();
}

Status RunOutputs::check_foreign() const {
  if (options_.overwrite || (!site_.output_exists && !site_.quarantine_exists)) return Ok();
  const std::string foreign = !site_.quarantine_exists ? site_.job.sink.path
                              : !site_.output_exists   ? site_.quarantine
                                                       : site_.job.sink.path + " and " + site_.quarantine;
  return is_foreign(foreign);
}

Status RunOutputs::remove_foreign() {
  if (site_.quarantine_exists) RS_RETURN_IF_ERROR(remove_durably(site_.quarantine));
  return site_.output_exists ? remove_durably(site_.job.sink.path) : Ok();
}

Status RunOutputs::claim_quarantine() {
  if (!site_.quarantine_exists) return Ok();
  return options_.overwrite ? remove_durably(site_.quarantine) : is_foreign(site_.quarantine);
}

// A removed output that came back after a power failure would look like bytes that no record explains.
Status RunOutputs::remove_durably(const std::string& path) {
  RS_CHECK(!path.empty(), "a local output has a path");
  if (directory_->stat(path).value_or(io::FileStat()).type == io::FileStat::Type::kDirectory)
    return remove_partitions(path, directory_);
  RS_RETURN_IF_ERROR(directory_->remove(path));
  return directory_->sync(io::folder_of(path));
}

Status RunOutputs::give_up(StateFolder* state) {
  StatusOr<std::optional<StateJob>> record = state->job();
  if (record.ok() && !*record) record = state->discarded();  // An earlier --fresh was interrupted.
  const std::optional<StateJob> job = record.value_or(std::nullopt);
  // The state's own files are not foreign: discard() removes them.
  if (job && job->quarantine == site_.quarantine && wrote_quarantine(*job, state, directory_))
    site_.quarantine_exists = false;
  if (job && job->sink_path == site_.job.sink.path && wrote_output(*job, state, directory_))
    site_.output_exists = false;
  RS_RETURN_IF_ERROR(check_foreign());
  if (job && !job->sink_config.empty() && watch_.warn)
    watch_.warn("the output of the discarded state remains" +
                std::string(decode_end(job->sink_config).ok() ? "" : " on the cluster") +
                ", and this job appends to it");
  RS_RETURN_IF_ERROR(state->give_up());
  if (job) end_external_sink(job->sink_config, watch_.warn);
  return Ok();
}

// `locked` is the path that this run has locked for the same purpose.
Status RunOutputs::remove_discarded(const std::string& path, const std::string& locked, bool* exists) {
  std::unique_ptr<OutputLock> held;
  if (path != locked) RS_RETURN_IF_ERROR(take(path, &held));
  RS_RETURN_IF_ERROR(remove_durably(path));
  if (path == locked) *exists = false;
  return Ok();
}

// If the record is damaged, nobody knows what the state wrote, so its files stay.
Status RunOutputs::discard(StateFolder* state) {
  const std::optional<StateJob> job = state->discarded().value_or(std::nullopt);
  if (!job) return state->clear();
  RS_RETURN_IF_ERROR(directory_->sync(state->path()));  // The process that gave up may have died before its sync.
  remove_kept_result(*job, directory_);
  if (wrote_quarantine(*job, state, directory_))
    RS_RETURN_IF_ERROR(remove_discarded(job->quarantine, site_.quarantine, &site_.quarantine_exists));
  if (wrote_output(*job, state, directory_))
    RS_RETURN_IF_ERROR(remove_discarded(job->sink_path, site_.job.sink.path, &site_.output_exists));
  return state->clear();
}
}  // namespace rs
