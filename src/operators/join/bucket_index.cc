#include "operators/join/bucket_index.h"

#include <algorithm>

namespace rs::joins {
namespace {
constexpr size_t kLargeBucketBytes = 1024, kIndexBytes = size_t{8} << 20;
constexpr uint32_t kPassesBeforeSorting = 8;
}  // namespace

void BucketIndex::clear() {
  copies_.clear();
  bytes_ = 0;
}

std::span<const JoinRecord> BucketIndex::find(StateStore* store, const StateStore::Key& bucket, int64_t from,
                                              int64_t to) {
  RS_CHECK(from <= to, "the span of time is not empty");
  const absl::string_view name(bucket.bytes.data(), bucket.bytes.size());
  if (const auto copy = copies_.find(name); copy != copies_.end() && !copy->second.sorted.empty()) {
    const std::vector<JoinRecord>& sorted = copy->second.sorted;
    return {std::ranges::lower_bound(sorted, from, {}, &JoinRecord::time),
            std::ranges::upper_bound(sorted, to, {}, &JoinRecord::time)};
  }
  const std::optional<StateStore::Entry> entry = store->get(bucket);
  if (!entry) return {};
  if (entry->value.size() >= kLargeBucketBytes && sort_if_frequent(*entry)) return find(store, bucket, from, to);
  found_.clear();
  for (std::string_view rest = entry->value; !rest.empty();) {
    const JoinRecord row = take_record(&rest, true);
    if (row.time >= from && row.time <= to) found_.push_back(row);
  }
  return found_;
}

// A copy counts as at most a quarter of the limit, so that the buckets of one very frequent key do not evict each
// other.
bool BucketIndex::sort_if_frequent(const StateStore::Entry& bucket) {
  if (bytes_ > kIndexBytes) clear();
  const auto [place, is_new] = copies_.try_emplace(std::string(bucket.key.bytes));
  Copy& copy = place->second;
  if (is_new) bytes_ += sizeof copy + bucket.key.bytes.size();
  if (++copy.passes < kPassesBeforeSorting) return false;
  copy.records = bucket.value;
  for (std::string_view rest = copy.records; !rest.empty();) copy.sorted.push_back(take_record(&rest, true));
  std::ranges::stable_sort(copy.sorted, {}, &JoinRecord::time);
  bytes_ += std::min(kIndexBytes / 4, copy.records.size() + copy.sorted.size() * sizeof(JoinRecord));
  return true;
}
}  // namespace rs::joins
