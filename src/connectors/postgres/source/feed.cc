#include "connectors/postgres/source/feed.h"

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

Feed::Feed(const SourceContext& context, io::CallThreads* threads, SourceLibrary* library, Subscription subscription,
           TablePlaces places)
    : context_(context),
      threads_(*threads),
      library_(*library),
      places_(std::move(places)),
      whole_(subscription),
      subscription_(std::move(subscription)),
      batch_bytes_(std::clamp<uint64_t>(context.graph.policy.live_epoch_bytes, 1, kLargestBatchBytes)),
      backoff_(context.clock, context.waits) {
  subscription_.tables.clear();
  for (size_t place = 0; place < whole_.tables.size(); ++place)
    if (!places_.is_dropped.at(place)) subscription_.tables.push_back(whole_.tables[place]);
}

bool Feed::start(const ReadPosition& stored) {
  RS_CHECK(!queue_, "a feed starts once");
  const std::optional<TablePlaces::Restored> restored = places_.restore(stored);
  if (!restored) return false;
  const ReadPosition& position = restored->position;
  subscription_.has_other_tables = follows() && restored->has_other_tables;
  if (subscription_.has_other_tables && stored.lsn != 0) former_ = stored;
  const std::vector<SourceTable>& tables = subscription_.tables;
  if (position.copied_tables > tables.size() || (follows() && position.copied_tables > 0 && position.lsn == 0))
    return false;
  if (!position.last_key.empty() && (position.copied_tables == tables.size() ||
                                     position.last_key.size() != tables[position.copied_tables].key.size()))
    return false;
  taken_ = position;
  recorded_ = position.lsn;
  recorded_ns_ = context_.clock->now_ns();
  if (!follows()) inspect_ns_ = recorded_ns_ + kInspectNs;  // A short read needs no second connection.
  queue_.emplace(&threads_, "postgres-fetch",
                 tables.empty() ? std::make_unique<SlotRemover>(&library_, whole_)
                 : follows()    ? make_change_fetcher(&library_, subscription_, position, batch_bytes_)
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
                             .durable = broken(Variant::kPostgresConfirmsEarly) ? taken_.lsn : durable_};
  if (!request.reads && !request.inspects) return inspect_ns_;
  if (request.inspects) inspect_ns_ = now_ns + kInspectNs;
  fetching_ = queue_->call([request](Fetcher& fetcher) { return fetcher.fetch(request); }, pause_ns);
  return kNever;
}

StatusOr<int64_t> Feed::take_result(StatusOr<Fetched> fetched) {
  if (subscription_.tables.empty()) {
    has_unsubscribed_ = true;
    if (!fetched.ok() && former_ && context_.note)
      context_.note("could not drop the replication slot " + whole_.slot +
                    ", which keeps its WAL: " + report_of(fetched.status()).message);
    has_new_places_ = std::exchange(former_, std::nullopt).has_value();
    return 0;
  }
  if (is_deliberate(fetched.status()) && context_.note) context_.note(report_of(fetched.status()).message);
  if (is_outage(fetched.status())) return backoff_.failed(fetched.status());
  RS_RETURN_IF_ERROR(fetched.status());
  if (fetched->held_bytes) context_.counters->lag_bytes.set(*fetched->held_bytes);
  if (fetched->awaits_transactions)
    backoff_.failed(make_error(ErrorId::kServerAway, "PostgreSQL cannot take the snapshot of " +
                                                         subscription_.tables[0].text() +
                                                         " until its open transactions have ended"));
  if (!fetched->batch) return 0;
  RS_CHECK(!ready_ && fetched->batch->lines.size() == subscription_.tables.size(), "this batch was asked for");
  backoff_.succeeded();
  ready_ = std::move(fetched->batch);
  drop_empty_batch();
  return 0;
}

void Feed::drop_empty_batch() {
  if (!std::ranges::all_of(ready_->lines, &std::string::empty)) return;
  taken_ = std::move(ready_->position);
  ready_.reset();
  has_new_places_ |= std::exchange(former_, std::nullopt).has_value();
  is_within_batch_ = false;
}

bool Feed::has_lines(size_t place) const {
  if (!ready_ || places_.is_dropped[place] || ready_->lines.at(places_.table_at(place)).empty()) return false;
  if (is_within_batch_ || epoch_bytes_ == 0) return true;
  return !epoch_has_controls_ && !ready_->has_controls && epoch_bytes_ < batch_bytes_;
}

std::string Feed::take_lines(size_t place) {
  RS_CHECK(has_lines(place), "the epoch can take these lines");
  std::string lines = std::exchange(ready_->lines[places_.table_at(place)], {});
  epoch_bytes_ += lines.size();
  epoch_has_controls_ |= ready_->has_controls;
  is_within_batch_ = true;
  drop_empty_batch();
  return lines;
}

// The last record is known to be durable only when another one follows it.
bool Feed::has_moved() const {
  return has_new_places_ || (taken_.lsn > durable_ && context_.clock->now_ns() >= recorded_ns_ + kIdleRecordNs);
}

ReadPosition Feed::close_epoch() {
  durable_ = std::exchange(recorded_, taken_.lsn);
  recorded_ns_ = context_.clock->now_ns();
  epoch_bytes_ = 0;
  epoch_has_controls_ = false;
  has_new_places_ = false;
  return former_ ? *former_ : places_.to_store(taken_);
}
}  // namespace rs::postgres
