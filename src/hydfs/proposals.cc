#include "hydfs/proposals.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/variants.h"

namespace rs::hydfs {
namespace {
// The second batch is sent while the outcome of the first is being saved to the node's copy of the store (L7).
constexpr size_t kMaxSentBatches = 2;
constexpr size_t kMaxBatchOperations = io::kMaxMetaOperations - 2;  // The guard of the store adds two (meta/guard.h).

// Returns false, and leaves the batch unchanged, if `next` depends on one of its writes or does not fit.
bool add_to_batch(const io::MetaTransaction& next, io::MetaTransaction* batch) {
  io::MetaTransaction sum = *batch;
  for (const io::MetaCompare& compare : next.compares) {
    if (std::ranges::count(sum.writes, compare.key, &io::MetaWrite::key) > 0) return false;
    const auto same = std::ranges::find(sum.compares, compare.key, &io::MetaCompare::key);
    if (same != sum.compares.end() && same->modified != compare.modified) return false;
    if (same == sum.compares.end()) sum.compares.push_back(compare);
  }
  for (const io::MetaWrite& write : next.writes) {
    std::erase_if(sum.writes, [&](const io::MetaWrite& earlier) { return earlier.key == write.key; });
    sum.writes.push_back(write);
  }
  if (sum.compares.size() + sum.writes.size() > kMaxBatchOperations) return false;
  *batch = std::move(sum);
  return true;
}
}  // namespace

void Proposals::add(io::MetaTransaction transaction, Priority priority, Done done) {
  RS_CHECK(transaction.compares.size() + transaction.writes.size() <= kMaxBatchOperations, "it fits into a batch");
  RS_CHECK(done, "every proposal reports its outcome");
  const bool first = priority == Priority::kAwaited && !broken(Variant::kHydfsNoBatches);
  const auto place = first ? std::ranges::find(waiting_, Priority::kNormal, &Proposal::priority) : waiting_.end();
  waiting_.insert(place, {std::move(transaction), std::move(done), priority});
}

void Proposals::send(io::MetaStore* store, const Holds& holds) {
  if (waiting_.empty() || sent_.size() >= kMaxSentBatches) return;
  drop_outdated(holds);
  while (!waiting_.empty() && sent_.size() < kMaxSentBatches) {
    io::MetaTransaction combined;
    std::vector<Proposal> batch = take_batch(&combined);
    RS_CHECK(!batch.empty(), "the first proposal always fits");
    sent_.emplace(store->commit(std::move(combined)), std::move(batch));
  }
}

void Proposals::drop_outdated(const Holds& holds) {
  std::vector<Done> outdated;
  for (Proposal& proposal : std::exchange(waiting_, {})) {
    if (std::ranges::all_of(proposal.transaction.compares, holds))
      waiting_.push_back(std::move(proposal));
    else
      outdated.push_back(std::move(proposal.done));
  }
  for (const Done& done : outdated) done(absl::FailedPreconditionError("a compared key has changed"));
}

std::vector<Proposals::Proposal> Proposals::take_batch(io::MetaTransaction* combined) {
  std::vector<Proposal> batch;
  size_t limit = broken(Variant::kHydfsNoBatches) ? 1 : SIZE_MAX;
  for (; !waiting_.empty(); waiting_.pop_front()) {
    limit = std::min(limit, waiting_.front().max_batch);
    if (batch.size() >= limit || !add_to_batch(waiting_.front().transaction, combined)) break;
    batch.push_back(std::move(waiting_.front()));
  }
  return batch;
}

void Proposals::hear(const io::MetaCommitted& committed) {
  const auto found = sent_.find(committed.call);
  RS_CHECK(found != sent_.end(), "all transactions of this client are sent from here");
  std::vector<Proposal> batch = std::move(sent_.extract(found).mapped());
  const Status& status = committed.revision.status();
  if (absl::IsFailedPrecondition(status) && batch.size() > 1) {
    for (Proposal& proposal : batch) proposal.max_batch = batch.size() / 2;
    waiting_.insert(waiting_.begin(), std::make_move_iterator(batch.begin()), std::make_move_iterator(batch.end()));
    return;
  }
  // A proposal rests on recent answers of other replicas (H12), so it must not wait out an outage of the store.
  std::deque<Proposal> abandoned;
  if (!status.ok() && !absl::IsFailedPrecondition(status)) abandoned.swap(waiting_);
  for (const Proposal& proposal : batch) proposal.done(status);
  for (const Proposal& proposal : abandoned) proposal.done(absl::AbortedError("an earlier transaction has failed"));
}
}  // namespace rs::hydfs
