#include "operators/join/range_index.h"

#include <algorithm>
#include <bit>

#include "base/check.h"
#include "operators/join/join_state.h"
#include "rows/value/convert.h"

namespace rs::joins {
namespace {
std::string_view cell_at(std::string_view values, uint32_t position) {
  for (; position > 0; --position) values.remove_prefix(std::min(values.find('\t'), values.size() - 1) + 1);
  return values.substr(0, values.find('\t'));
}
}  // namespace

SortedBucket::SortedBucket(std::span<const JoinInequality> inequalities, size_t side, std::string_view records)
    : inequalities_(inequalities), side_(side), records_(records) {
  RS_CHECK(!inequalities.empty() && inequalities.size() <= kMostJoinInequalities, "the join has a range");
  for (std::string_view rest = records_; !rest.empty();) {
    const std::string_view values = take_record(&rest, false).values;
    const Bounds bounds = bounds_of(values, side_, &texts_);
    if (!has_null(bounds)) sorted_.push_back({bounds, values});
  }
  // A majority vote finds the usual kinds, so that a few odd values do not decide which rows are sorted.
  size_t votes = 0;
  for (Row& row : sorted_) {
    if (votes == 0) std::swap(row, sorted_.front());
    votes = votes == 0 || has_kinds_of_sorted(row.bounds) ? votes + 1 : votes - 1;
  }
  for (const Row& row : sorted_)
    if (!has_kinds_of_sorted(row.bounds)) unsorted_.push_back(row.values);
  std::vector<Row> usual;
  std::ranges::copy_if(sorted_, std::back_inserter(usual),
                       [this](const Row& row) { return has_kinds_of_sorted(row.bounds); });
  sorted_ = std::move(usual);
  std::ranges::stable_sort(sorted_,
                           [this](const Row& a, const Row& b) { return is_before(0, a.bounds[0], b.bounds[0]); });
  if (inequalities_.size() == 1) return;
  const size_t leaves = std::bit_ceil(sorted_.size());
  best_.resize(2 * leaves);
  for (size_t i = 0; i < sorted_.size(); ++i) best_[leaves + i] = &sorted_[i].bounds[1];
  for (size_t node = leaves - 1; node > 0; --node) {
    const RangeBound *const first = best_[2 * node], *const second = best_[2 * node + 1];
    best_[node] = second != nullptr && is_before(1, *second, *first) ? second : first;
  }
}

SortedBucket::Bounds SortedBucket::bounds_of(std::string_view values, size_t side, rows::Arena* arena) const {
  Bounds bounds;
  for (size_t i = 0; i < inequalities_.size(); ++i) {
    const std::optional<rows::Value> value = rows::read_typed(cell_at(values, inequalities_[i].cells[side]), arena);
    bounds[i] = value ? bound_of(*value) : RangeBound{RangeBound::Kind::kUnordered};
  }
  return bounds;
}

bool SortedBucket::has_null(const Bounds& bounds) const {
  return std::ranges::count(std::span(bounds).first(inequalities_.size()), RangeBound::Kind::kNull, &RangeBound::kind) >
         0;
}

bool SortedBucket::has_kinds_of_sorted(const Bounds& bounds) const {
  return !sorted_.empty() && std::ranges::count(bounds, RangeBound::Kind::kUnordered, &RangeBound::kind) == 0 &&
         std::ranges::equal(bounds, sorted_.front().bounds, {}, &RangeBound::kind, &RangeBound::kind);
}

// In this order, a stored bound may meet the inequality unless it comes after that of the other input.
bool SortedBucket::is_before(size_t inequality, const RangeBound& a, const RangeBound& b) const {
  const bool is_lesser = inequalities_[inequality].is_left_lesser == (side_ == kLeftSide);
  const RangeBound &first = is_lesser ? a : b, &second = is_lesser ? b : a;
  return first.number != second.number ? first.number < second.number : first.text < second.text;
}

void SortedBucket::find(std::string_view values, std::vector<std::string_view>* found) {
  scratch_.clear();
  const Bounds bounds = bounds_of(values, 1 - side_, &scratch_);
  if (has_null(bounds)) return;
  found->insert(found->end(), unsorted_.begin(), unsorted_.end());
  const bool is_ordered = has_kinds_of_sorted(bounds);
  const auto may_match = [&](const Row& row) { return !is_ordered || !is_before(0, bounds[0], row.bounds[0]); };
  const auto end = static_cast<size_t>(std::ranges::partition_point(sorted_, may_match) - sorted_.begin());
  if (is_ordered && inequalities_.size() > 1) return collect(1, end, bounds[1], found);
  for (const Row& row : std::span(sorted_).first(end)) found->push_back(row.values);
}

// Appends the rows below this node that are among the first `end`, and may meet the second inequality.
void SortedBucket::collect(size_t node, size_t end, const RangeBound& bound,
                           std::vector<std::string_view>* found) const {
  const size_t leaves = best_.size() / 2, first = (node << (std::bit_width(leaves) - std::bit_width(node))) - leaves;
  if (first >= end || is_before(1, bound, *best_[node])) return;
  if (node >= leaves) return found->push_back(sorted_[first].values);
  collect(2 * node, end, bound, found);
  collect(2 * node + 1, end, bound, found);
}

size_t SortedBucket::bytes() const {
  return records_.size() + texts_.bytes() + scratch_.bytes() + sorted_.capacity() * sizeof(Row) +
         unsorted_.capacity() * sizeof(std::string_view) + best_.size() * sizeof(void*);
}

SortedBucket* RangeIndex::sorted(const StateStore::Entry& bucket, uint32_t page) {
  constexpr size_t kFewestSortedBytes = 256;
  constexpr uint32_t kPassesBeforeRangeIndex = 2;
  if (inequalities_.empty() || bucket.value.size() < kFewestSortedBytes) return nullptr;
  name_.first = bucket.key.bytes;
  name_.second = page;
  auto found = copies_.find(name_);
  if (found == copies_.end()) {
    if (bytes_ > most_bytes_) clear();
    found = copies_.try_emplace(name_).first;
    bytes_ += sizeof *found + name_.first.size();
  }
  Copy& copy = found->second;
  if (copy.sorted == nullptr && ++copy.passes > kPassesBeforeRangeIndex) {
    copy.sorted = std::make_unique<SortedBucket>(inequalities_, side_, bucket.value);
    bytes_ += copy.sorted->bytes();
  }
  return copy.sorted.get();
}

void RangeIndex::clear() {
  copies_.clear();
  bytes_ = 0;
}
}  // namespace rs::joins
