#include "operators/join/bucket_pages.h"

#include <algorithm>

#include "base/bytes.h"
#include "engine/spill/scratch.h"

namespace rs::joins {
namespace {
// A page is in memory several times while it is merged, and its RangeIndex is larger still.
size_t page_bytes_of(const Scratch* scratch) {
  constexpr uint64_t kPagesInBudget = 32, kFewestPageBytes = 64;
  return scratch == nullptr ? SIZE_MAX : std::max(scratch->state_bytes() / kPagesInBudget, kFewestPageBytes);
}
}  // namespace

BucketPages::BucketPages(Scratch* scratch) : page_bytes_(page_bytes_of(scratch)), store_(scratch) {}

// The size of a spilled bucket is known only after reading it, so counters by hash rule out nearly all buckets.
bool BucketPages::may_be_large(const StateStore::Key& bucket, size_t added) {
  constexpr size_t kCounters = size_t{1} << 14;
  if (bytes_by_hash_.empty() && uncounted_bytes_ + added <= page_bytes_ / 2) {
    uncounted_bytes_ += added;
    return false;
  }
  if (bytes_by_hash_.empty()) bytes_by_hash_.resize(kCounters);
  return uncounted_bytes_ + (bytes_by_hash_[bucket.hash % kCounters] += added) > page_bytes_;
}

void BucketPages::uncount(const StateStore::Key& bucket, size_t removed) {
  size_t& counter = bytes_by_hash_.empty() ? uncounted_bytes_ : bytes_by_hash_[bucket.hash % bytes_by_hash_.size()];
  counter -= std::min(counter, removed);
}

void BucketPages::append(StateStore* first_pages, const StateStore::Key& bucket, std::string_view records,
                         int64_t due) {
  if (!may_be_large(bucket, records.size())) return first_pages->append(bucket, records, due);
  auto last = last_pages_.find(absl::string_view(bucket.bytes.data(), bucket.bytes.size()));
  if (last == last_pages_.end()) {
    const std::optional<StateStore::Entry> first = first_pages->get(bucket);
    if (!first || first->value.size() < page_bytes_) return first_pages->append(bucket, records, due);
    last = last_pages_.try_emplace(std::string(bucket.bytes), LastPage{1}).first;
  }
  LastPage& page = last->second;
  if (page.bytes >= page_bytes_) page = {page.number + 1, 0, page.live_pages + 1};
  page.bytes += records.size();
  most_pages_ = std::max(most_pages_, page.number + 1);
  store_.append(key_of(bucket.bytes, page.number), records, due);
}

std::optional<StateStore::Key> BucketPages::later_key(std::string_view bucket, uint32_t page) {
  const auto last = last_pages_.find(absl::string_view(bucket.data(), bucket.size()));
  return last == last_pages_.end() || last->second.number < page ? std::nullopt : std::optional(key_of(bucket, page));
}

std::optional<StateStore::Entry> BucketPages::later_page(std::string_view bucket, uint32_t page) {
  const std::optional<StateStore::Key> key = later_key(bucket, page);
  return key ? store_.get(*key) : std::nullopt;
}

std::optional<BucketPages::DuePage> BucketPages::take_due(StateStore* first_pages, int64_t time) {
  if (const std::optional<StateStore::Entry> first = first_pages->take_due(time)) return {{*first, first->key.bytes}};
  const std::optional<StateStore::Entry> later = store_.take_due(time);
  return later ? std::optional<DuePage>({*later, bucket_of(later->key.bytes), true}) : std::nullopt;
}

void BucketPages::shrink(StateStore* first_pages, const DuePage& page, std::string_view kept, int64_t due) {
  StateStore& store = page.is_later ? store_ : *first_pages;
  uncount(page.is_later ? StateStore::Key(page.bucket) : page.entry.key, page.entry.value.size() - kept.size());
  if (!kept.empty()) return store.put(page.entry.key, kept, due);
  if (page.is_later) {
    const auto last = last_pages_.find(absl::string_view(page.bucket.data(), page.bucket.size()));
    RS_CHECK(last != last_pages_.end(), "a bucket is listed while it has later pages");
    if (page.entry.key.bytes == key_of(page.bucket, last->second.number).bytes) last->second.bytes = page_bytes_;
    if (--last->second.live_pages == 0) last_pages_.erase(last);
    if (last_pages_.empty()) most_pages_ = 1;
  }
  store.erase(page.entry.key);
}

StateStore::Key BucketPages::key_of(std::string_view bucket, uint32_t page) {
  key_ = bucket;
  put_fixed(&key_, page);
  return std::string_view(key_);
}

void BucketPages::clear() {
  if (!bytes_by_hash_.empty()) store_.clear();
  uncounted_bytes_ = 0;
  bytes_by_hash_ = {};
  last_pages_ = {};
  most_pages_ = 1;
}
}  // namespace rs::joins
