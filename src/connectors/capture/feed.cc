#include "connectors/capture/feed.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "base/variants.h"

namespace rs::postgres {
namespace {
constexpr uint64_t kLargestBatchBytes = 1u << 20;
constexpr int64_t kInspectNs = kSecond;
constexpr int64_t kIdleRecordNs = 2 * kSecond;  // So often, an idle job records how far the server's log has grown.
constexpr int64_t kInspectNsPerTable = 4 * kMillisecond;  // A look at many tables costs the server more.
constexpr size_t kMostRepeatedTables = 8, kMostEpochsWithoutTables = 64;

// Drops the slot when the job follows no table through it any more.
class SlotRemover final : public Fetcher {
 public:
  SlotRemover(SourceLibrary* library, Subscription subscription)
      : library_(*library), subscription_(std::move(subscription)) {}
  StatusOr<Fetched> fetch(const FetchRequest&) override {
    RS_RETURN_IF_ERROR(library_.unsubscribe(subscription_));
    return Fetched();
  }

 private:
  SourceLibrary& library_;
  const Subscription subscription_;
};
}  // namespace

Feed::Feed(const SourceContext& context, io::CallThreads* threads, SourceLibrary* library, Subscription subscription)
    : context_(context),
      threads_(*threads),
      library_(*library),
      subscription_(std::move(subscription)),
      has_inputs_(!std::ranges::all_of(subscription_.inputs, &SourceInput::is_dropped)),
      batch_bytes_(std::clamp<uint64_t>(context.graph.policy.live_epoch_bytes, 1, kLargestBatchBytes)),
      backoff_(context.clock, context.waits) {}

bool Feed::start(std::span<const StoredPosition> stored, uint64_t reused) {
  RS_CHECK(!queue_, "a feed starts once");
  std::optional<ReadPosition> position = restore_position(stored, subscription_, reused);
  if (!position) return false;
  taken_ = *std::move(position);
  had_slot_ = !stored.empty() && stored.back().lsn != 0;
  recorded_ = {.durable = taken_.lsn, .start = taken_.history.start};
  recorded_ns_ = context_.clock->now_ns();
  if (!follows()) inspect_ns_ = recorded_ns_ + kInspectNs;  // A short read needs no second connection.
  queue_.emplace(&threads_, "table-fetch",
                 !has_inputs_ ? std::make_unique<SlotRemover>(&library_, subscription_)
                 : follows()  ? library_.make_fetcher(subscription_, taken_, batch_bytes_)
                              : make_copy_fetcher(&library_, subscription_, batch_bytes_),
                 context_.woken);
  return true;
}

// The server is also looked at while the job takes nothing in. A server that shuts down waits for its replication
// sessions, but ends the other one, and the fetcher then closes both.
StatusOr<int64_t> Feed::advance() {
  RS_CHECK(queue_.has_value(), "the feed has started");
  int64_t pause_ns = 0;
  if (std::optional<StatusOr<Fetched>> fetched = fetching_.take()) {
    RS_ASSIGN_OR_RETURN(pause, take_result(*std::move(fetched)));
    pause_ns = pause;
  }
  if (fetching_ || is_done()) return kNever;
  const int64_t now_ns = context_.clock->now_ns();
  const FetchRequest request{.reads = !ready_,
                             .inspects = now_ns >= inspect_ns_,
                             .durable = broken(Variant::kPostgresConfirmsEarly) ? taken_.lsn : durable_.durable,
                             .start = durable_.start};
  if (!request.reads && !request.inspects) return inspect_ns_;
  if (request.inspects)
    inspect_ns_ = now_ns + kInspectNs + (taken_.tables ? std::ssize(*taken_.tables) * kInspectNsPerTable : 0);
  fetching_ = queue_->call([request](Fetcher& fetcher) { return fetcher.fetch(request); }, pause_ns);
  return kNever;
}

StatusOr<int64_t> Feed::take_result(StatusOr<Fetched> fetched) {
  if (!has_inputs_) {
    has_unsubscribed_ = true;
    if (!fetched.ok() && had_slot_ && context_.note)
      context_.note("could not drop the replication slot " + subscription_.slot +
                    ", which keeps its WAL: " + report_of(fetched.status()).message);
    return 0;
  }
  if (!fetched.ok() || fetched->batch) is_caught_up_ = fetched.ok() && fetched->is_caught_up;
  if (is_deliberate(fetched.status()) && context_.note) context_.note(report_of(fetched.status()).message);
  if (is_outage(fetched.status())) return backoff_.failed(fetched.status());
  RS_RETURN_IF_ERROR(fetched.status());
  if (fetched->held_bytes) context_.counters->lag_bytes.set(*fetched->held_bytes);
  for (const std::string& note : context_.note ? fetched->notes : std::vector<std::string>()) context_.note(note);
  if (fetched->awaits_transactions)
    backoff_.failed(make_error(
        ErrorId::kServerAway,
        "PostgreSQL cannot take the snapshot of " + subscription_.inputs[0].table.text() +
            " until its open transactions have ended" +
            (fetched->is_standby ? "; if the primary is idle, run SELECT pg_log_standby_snapshot() there" : "")));
  if (!fetched->batch) return 0;
  RS_CHECK(!ready_ && fetched->batch->lines.size() == subscription_.inputs.size(), "this batch was asked for");
  if (fetched->awaited_standbys.empty())
    backoff_.succeeded();
  else
    backoff_.failed(make_error(ErrorId::kServerAway,
                               "PostgreSQL holds back the job's changes until the standby with the slot " +
                                   fetched->awaited_standbys +
                                   " has them; start that standby, remove it from synchronized_standby_slots, or "
                                   "update the job with failover=off after its source"));
  ready_ = std::move(fetched->batch);
  drop_empty_batch();
  return 0;
}

void Feed::drop_empty_batch() {
  if (!std::ranges::all_of(ready_->lines, &std::string::empty)) return;
  taken_ = std::move(ready_->position);
  ready_.reset();
  is_within_batch_ = false;
}

bool Feed::has_lines(size_t place) const {
  if (!ready_ || ready_->lines.at(place).empty()) return false;
  if (is_within_batch_ || epoch_bytes_ == 0) return true;
  return !epoch_has_controls_ && !ready_->has_controls && epoch_bytes_ < batch_bytes_;
}

std::string Feed::take_lines(size_t place) {
  RS_CHECK(has_lines(place), "the epoch can take these lines");
  std::string lines = std::exchange(ready_->lines[place], {});
  epoch_bytes_ += lines.size();
  epoch_has_controls_ |= ready_->has_controls;
  is_within_batch_ = true;
  drop_empty_batch();
  return lines;
}

// The last record is known to be durable only when another one follows it.
bool Feed::has_moved() const {
  if (has_unsubscribed_) return had_slot_;
  return taken_.lsn != durable_.durable && context_.clock->now_ns() >= recorded_ns_ + kIdleRecordNs;
}

StoredPosition Feed::close_epoch(bool* is_complete) {
  durable_ = std::exchange(recorded_, {.durable = taken_.lsn, .start = taken_.history.start});
  recorded_ns_ = context_.clock->now_ns();
  epoch_bytes_ = 0;
  epoch_has_controls_ = false;
  had_slot_ &= !has_unsubscribed_;
  *is_complete = taken_.tables != stored_tables_ || taken_.lsn == 0 || taken_.tables->size() <= kMostRepeatedTables ||
                 !subscription_.inputs[0].table.needs_capture_level() ||
                 ++epochs_without_tables_ == kMostEpochsWithoutTables;
  if (*is_complete) epochs_without_tables_ = 0;
  stored_tables_ = taken_.tables;
  return store_position(taken_, subscription_, *is_complete);
}
}  // namespace rs::postgres
