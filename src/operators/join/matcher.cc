#include "operators/join/matcher.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "rows/value/typed.h"

namespace rs::joins {
Matcher::Matcher(const JoinSpec& spec, JoinState* state, RangeIndex* ranges, EpochOutput* out)
    : spec_(spec), state_(*state), ranges_(*ranges), out_(*out), no_match_(spec.right_values, '\t') {
  if (!spec.condition) return;
  condition_.emplace(*spec.condition);
  rows::put_typed(rows::Value::of_boolean(true), &flag_);
  flag_ += '\n';
  no_match_ += '\t';
}

void Matcher::add(std::string_view key, std::string_view values) {
  RS_CHECK(round_pairs_ == 0, "no row is added between two steps");
  rows_.push_back({key, values});
}

void Matcher::add_copies(std::string_view key, std::string_view records) {
  key = copies_.copy(key);
  for (records = copies_.copy(records); !records.empty();) add(key, take_record(&records, false).values);
}

StatusOr<bool> Matcher::run() {
  constexpr size_t kPrefetchedRows = 32;
  if (round_pairs_ == 0) {
    for (Row& row : rows_) undecided_.push_back(&row);
    // The sorted copies of the pages of several frequent keys would otherwise evict each other.
    if (state_.pages(kRightSide).most_pages() > 1)
      std::ranges::stable_sort(undecided_, {}, [](const Row* row) { return row->key.hash; });
    round_pairs_ = emits_pairs(spec_.type) ? SIZE_MAX : kFirstRoundPairs;
  }
  while (!undecided_.empty()) {
    for (; offered_ < undecided_.size(); ++offered_) {
      if (out_.is_step_full()) return false;
      if (offered_ % kPrefetchedRows == 0) {
        std::array<StateStore::Key, kPrefetchedRows> keys;
        const size_t count = std::min(keys.size(), undecided_.size() - offered_);
        for (size_t i = 0; i < count; ++i) keys.at(i) = undecided_[offered_ + i]->key;
        state_.store(kRightSide).prefetch({keys.data(), count});
      }
      offer_pairs(undecided_[offered_]);
      // Only these stores may be touched, because that of the left rows may be in the middle of a scan.
      if (state_.store(kRightSide).has_spilled() || state_.pages(kRightSide).most_pages() > 1)
        RS_RETURN_IF_ERROR(state_.make_room_on(kRightSide));
    }
    test_pairs();
    std::erase_if(undecided_,
                  [this](const Row* row) { return row->is_exhausted || (row->has_match && !emits_pairs(spec_.type)); });
    offered_ = 0;
    if (round_pairs_ < SIZE_MAX / kRoundGrowth) round_pairs_ *= kRoundGrowth;
  }
  RS_RETURN_IF_ERROR(state_.make_room_on(kRightSide));
  for (const Row& row : rows_) {
    if (row.has_match == emits_unmatched(spec_.type)) continue;
    out_.line().append(row.values);
    emit(no_match_);
  }
  rows_.clear();
  copies_.clear();
  round_pairs_ = 0;
  return true;
}

void Matcher::offer_pairs(Row* row) {
  const std::optional<StateStore::Entry> page = row->page == 0
                                                    ? state_.store(kRightSide).get(row->key)
                                                    : state_.pages(kRightSide).later_page(row->key.bytes, row->page);
  if (!page || !condition_) {
    row->has_match |= page.has_value();
    row->is_exhausted = true;
    return;
  }
  if (!offer_candidates(row, *page)) return;
  row->passed = 0;
  row->is_indexed = false;
  row->is_exhausted = ++row->page == state_.pages(kRightSide).most_pages();
}

// Returns true if the page has no further ones. A row keeps to one order of them, so that it tests no pair twice.
bool Matcher::offer_candidates(Row* row, const StateStore::Entry& page) {
  SortedBucket* sorted = row->passed == 0 ? ranges_.sorted(page, row->page) : nullptr;
  while (row->is_indexed && sorted == nullptr) sorted = ranges_.sorted(page, row->page);  // The copy was evicted.
  if (sorted == nullptr) {
    std::string_view rest = page.value.substr(row->passed);
    for (size_t pairs = 0; pairs < round_pairs_ && !rest.empty(); ++pairs)
      add_pair(row, take_record(&rest, false).values);
    row->passed = page.value.size() - rest.size();
    return rest.empty();
  }
  row->is_indexed = true;
  candidates_.clear();
  sorted->find(row->values, &candidates_);
  const size_t end = row->passed + std::min(round_pairs_, candidates_.size() - row->passed);
  for (; row->passed < end; ++row->passed) add_pair(row, candidates_[row->passed]);
  return end == candidates_.size();
}

void Matcher::add_pair(Row* row, std::string_view right) {
  const size_t begin = pair_lines_.size();
  pair_lines_.append(row->values).push_back('\t');
  pair_lines_.append(right).push_back('\t');
  pair_lines_.append(flag_);
  pairs_.push_back({begin, pair_lines_.size(), row});
  if (pair_lines_.size() >= kChunkBytes) test_pairs();
}

// A pair on which the condition fails is emitted with its flag. The next stage then tests it again, and reports it.
void Matcher::test_pairs() {
  if (pairs_.empty()) return;
  const auto line_of = [this](const Pair& pair) {
    return pair_lines_.view().substr(pair.begin, pair.end - pair.begin);
  };
  run_condition(pair_lines_.view());
  const bool has_refusals = has_refused_;
  for (Pair& pair : pairs_) {
    if (pair.row->has_match && !emits_pairs(spec_.type)) continue;
    const std::string_view line = line_of(pair);
    if (has_refusals && !pair.holds) {
      run_condition(line);  // A refusal does not tell its line.
      if (has_refused_) emit(line.substr(0, line.size() - 1));
    }
    pair.row->has_match |= pair.holds;
    if (pair.holds && emits_pairs(spec_.type)) emit(line.substr(0, line.size() - flag_.size()));
  }
  out_.count_dropped(pair_lines_.size());
  pairs_.clear();
  pair_lines_.clear();
}

void Matcher::run_condition(std::string_view lines) {
  tested_ = 0;
  has_refused_ = false;
  rows::Runner& runner = condition_.value();
  RS_CHECK(runner.add(lines, *this).ok() && runner.flush(*this).ok(), "only its receiver makes a runner fail");
}

void Matcher::emit(std::string_view line) {
  out_.line().append(line);
  out_.end_line();
}

Status Matcher::take(const rows::RowBatch& batch) {
  const rows::Column& lines = batch.slots[rows::kLineSlot];
  for (const uint32_t row : batch.rows) {
    while (pair_lines_.view().data() + pairs_.at(tested_).begin != lines[row].data) ++tested_;
    pairs_[tested_].holds = true;
  }
  return Ok();
}

Status Matcher::refuse(std::string_view /*line*/, const Status& /*why*/) {
  has_refused_ = true;
  return Ok();
}
}  // namespace rs::joins
