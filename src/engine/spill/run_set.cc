#include "engine/spill/run_set.h"

#include <algorithm>

#include "base/check.h"

namespace rs::spill {
namespace {
// How many runs of equal size are merged into one. Every lookup asks all filters, whereas a scan only needs buffers.
constexpr uint64_t kLookupFanIn = 4, kScanFanIn = 32;
constexpr uint64_t kMergedPerAddedByte = 6;
}  // namespace

Merger::Merger(std::span<const std::shared_ptr<SortedRun>> oldest_first, Combine combine)
    : readers_(oldest_first.size()), combine_(std::move(combine)) {
  for (size_t i = 0; i < readers_.size(); ++i) {
    readers_[i].open(*oldest_first[i]);
    if (readers_[i].next()) heap_.push_back({readers_[i].record().rank, &readers_[i]});
    status_.Update(readers_[i].status());
  }
  if (!status_.ok()) heap_.clear();
  std::ranges::sort(heap_, before);
}

bool Merger::before(const Head& a, const Head& b) {
  if (__builtin_expect(a.rank != b.rank, 1)) return a.rank < b.rank;
  const int order = a.reader->record().key.compare(b.reader->record().key);
  return order != 0 ? order < 0 : a.reader < b.reader;
}

// Replaces the first head with the next record of its run.
void Merger::advance() {
  RS_CHECK(!heap_.empty(), "there is a record to pass");
  Head moved = heap_[0];
  if (moved.reader->next()) {
    moved.rank = moved.reader->record().rank;
  } else {
    status_.Update(moved.reader->status());
    moved = heap_.back();
    heap_.pop_back();
    if (!status_.ok()) heap_.clear();
    if (heap_.empty()) return;
  }
  const size_t size = heap_.size();
  size_t at = 0;
  for (size_t child = 1; child < size; child = 2 * at + 1) {
    if (child + 1 < size) child += before(heap_[child + 1], heap_[child]);
    if (!before(heap_[child], moved)) break;
    heap_[at] = heap_[child];
    at = child;
  }
  heap_[at] = moved;
}

const Record* Merger::next() {
  if (first_is_taken_) advance();
  first_is_taken_ = false;
  if (heap_.empty() || allowance_ <= 0) return nullptr;
  const uint64_t rank = heap_[0].rank;
  first_is_taken_ = (heap_.size() < 2 || heap_[1].rank != rank) && (heap_.size() < 3 || heap_[2].rank != rank);
  const Record* record = first_is_taken_ ? &heap_[0].reader->record() : merge_first_key();
  if (complete_from_ != nullptr && record != nullptr && record->kind == Record::Kind::kAppend)
    record = completed(*record);
  if (record == nullptr) return nullptr;
  const size_t bytes = sizeof rank + record->key.size() + record->value.size();
  allowance_ -= static_cast<int64_t>(bytes);
  returned_bytes_ += bytes;
  largest_bytes_ = std::max<uint64_t>(largest_bytes_, bytes);
  return record;
}

const Record* Merger::completed(const Record& part) {
  merged_ = {.rank = part.rank, .key = part.key, .kind = Record::Kind::kPut};
  const StatusOr<bool> exists = complete_from_->find(merged_.rank, merged_.key, &value_, &merged_.due);
  RS_CHECK(exists.value_or(true), "the set of all runs has each part");
  merged_.value = value_;
  if (exists.ok()) return &merged_;
  status_ = exists.status();
  first_is_taken_ = false;
  heap_.clear();
  return nullptr;
}

const Record* Merger::merge_first_key() {
  key_ = heap_[0].reader->record().key;
  value_.clear();
  merged_ = {.rank = heap_[0].rank, .key = key_};
  size_t parts = 0;
  for (; !heap_.empty() && heap_[0].rank == merged_.rank && heap_[0].reader->record().key == key_; advance()) {
    const Record& part = heap_[0].reader->record();
    if (part.kind != Record::Kind::kAppend) {
      value_.clear();
      parts = 0;
      merged_.kind = part.kind;
      merged_.due = Record::kNeverDue;
    } else if (merged_.kind == Record::Kind::kErase) {
      merged_.kind = Record::Kind::kPut;
    }
    if (parts > 0) status_.Update(heap_[0].reader->scratch().check_value(value_.size() + part.value.size()));
    if (!status_.ok()) break;
    value_.append(part.value);
    merged_.due = std::min(merged_.due, part.due);
    ++parts;
  }
  if (parts > 1 && combine_ && status_.ok()) status_ = combine_(key_, &value_);
  merged_.value = value_;
  if (status_.ok()) return &merged_;
  heap_.clear();
  return nullptr;
}

void Merger::save_position(std::span<const std::shared_ptr<SortedRun>> oldest_first) const {
  RS_CHECK(oldest_first.size() == readers_.size(), "these are the runs that it reads");
  for (size_t i = 0; i < readers_.size(); ++i) oldest_first[i]->skip_to(readers_[i].block_offset());
}

Status RunSet::add(uint64_t records, const std::function<void(SortedRun&)>& write) {
  if (records == 0) return Ok();
  auto run = std::make_shared<SortedRun>(scratch_, use_ == Use::kLookups ? records : 0);
  write(*run);
  RS_RETURN_IF_ERROR(run->finish());
  // A merge then ends before the newer runs have reached a sixth of its size.
  const uint64_t step_bytes = kMergedPerAddedByte * run->disk_bytes();
  if (run->records() > 0) runs_.push_back(std::move(run));
  if (const size_t first = first_to_merge(); first < runs_.size()) begin_merge(first, step_bytes);
  return advance_merges(step_bytes);
}

// A run is merged with all newer ones once they are several times its size. The rule is in bytes, so the space on disk
// stays proportional to the live state even if keys are erased as fast as they are added.
size_t RunSet::first_to_merge() const {
  const uint64_t fan_in = use_ == Use::kLookups ? kLookupFanIn : kScanFanIn;
  const size_t busy = merges_.empty() ? 0 : merges_.back().first + merges_.back().count;
  size_t first = runs_.size() - busy > 2 * fan_in + 8 ? runs_.size() - fan_in : runs_.size();
  uint64_t newer = 0;
  for (size_t i = runs_.size(); i-- > busy;) {
    if (newer > 0 && newer >= (fan_in - 1) * runs_[i]->disk_bytes()) first = std::min(first, i);
    newer += runs_[i]->disk_bytes();
  }
  return first;
}

// The filter of a merge that takes several steps exists beside those of its inputs, so it gets no more memory than
// they.
void RunSet::begin_merge(size_t first, uint64_t step_bytes) {
  const auto inputs = std::span(runs_).subspan(first);
  RS_CHECK(inputs.size() > 1, "a merge has several inputs");
  uint64_t records = 0, disk_bytes = 0, index_bytes = 0;
  for (const auto& input : inputs) {
    records += input->records();
    disk_bytes += input->disk_bytes();
    index_bytes += input->index_bytes();
  }
  const uint64_t most_filter_keys = disk_bytes <= step_bytes ? records : index_bytes / 2 + 1;
  merges_.push_back({first, inputs.size(),
                     std::make_shared<SortedRun>(scratch_, use_ == Use::kLookups ? records : 0, most_filter_keys),
                     Merger(inputs, combine_)});
}

Status RunSet::advance_merges(uint64_t step_bytes) {
  size_t removed = 0;
  for (auto merge = merges_.begin(); merge != merges_.end();) {
    RS_CHECK(merge->first >= removed, "the inputs of two merges do not overlap");
    merge->first -= removed;
    RS_CHECK(merge->first + merge->count <= runs_.size(), "the inputs of a merge stay until it is complete");
    merge->records.pause_after(std::min<uint64_t>(step_bytes, INT64_MAX));
    while (const Record* record = merge->records.next())
      if (merge->first > 0 || record->kind != Record::Kind::kErase) merge->output->add(*record);
    const bool is_done = merge->records.done();
    if (const Status status =
            is_done && merge->records.status().ok() ? merge->output->finish() : merge->records.status();
        !status.ok()) {
      clear();  // The task stops with this error.
      return status;
    }
    if (!is_done) {
      ++merge;
      continue;
    }
    const size_t runs = runs_.size();
    const auto first = runs_.begin() + static_cast<ptrdiff_t>(merge->first);
    const auto place = runs_.erase(first, first + static_cast<ptrdiff_t>(merge->count));
    if (merge->output->records() > 0) runs_.insert(place, std::move(merge->output));
    removed += runs - runs_.size();
    merge = merges_.erase(merge);
  }
  count_indexes();
  if (!merges_.empty() && index_bytes_ > scratch_->state_bytes() / 2) shrink_indexes();
  return Ok();
}

void RunSet::clear() {
  merges_.clear();
  runs_.clear();
  count_indexes();
}

void RunSet::remove_consumed() {
  RS_CHECK(merges_.empty(), "a merge refers to the places of its inputs");
  std::erase_if(runs_, [](const auto& run) { return run->disk_bytes() == 0; });
}

bool RunSet::may_contain(uint64_t rank) const {
  RS_CHECK(use_ == Use::kLookups, "the runs have filters");
  return std::ranges::any_of(runs_, [rank](const auto& run) { return run->may_contain(rank); });
}

void RunSet::prefetch(uint64_t rank) const {
  for (const auto& run : runs_) run->prefetch(rank);
}

StatusOr<bool> RunSet::find(uint64_t rank, std::string_view key, std::string* value, int64_t* due) {
  RS_CHECK(use_ == Use::kLookups, "the runs have filters");
  value->clear();
  *due = Record::kNeverDue;
  bool exists = false;
  for (size_t i = runs_.size(); i-- > 0;) {
    if (!runs_[i]->may_contain(rank)) continue;
    reader_.open_at(*runs_[i], rank);
    const Record& record = reader_.record();
    bool found = false;
    while (!found && reader_.next() && record.rank <= rank) found = record.rank == rank && record.key == key;
    RS_RETURN_IF_ERROR(reader_.status());
    if (!found) continue;
    if (record.kind == Record::Kind::kErase) break;
    if (exists) RS_RETURN_IF_ERROR(scratch_->check_value(value->size() + record.value.size()));
    exists = true;
    value->insert(0, record.value);
    *due = std::min(*due, record.due);
    if (record.kind == Record::Kind::kPut) break;
  }
  return exists;
}

// Halving every run at each call would leave the oldest and largest one without an index, so that a lookup read all of
// it. So would sparing the output of a merge, whose index alone can exceed the budget.
void RunSet::shrink_indexes() {
  Runs all = runs_;
  for (const Merge& merge : merges_) all.push_back(merge.output);
  count_indexes();
  const uint64_t target = index_bytes_ / 4 * 3;
  while (index_bytes_ > target) {
    SortedRun& best = **std::ranges::max_element(all, {}, &SortedRun::halving_gain);
    if (best.halving_gain() == 0) return;
    best.halve_index();
    count_indexes();
  }
}

void RunSet::count_indexes() {
  index_bytes_ = 0;
  for (const auto& run : runs_) index_bytes_ += run->index_bytes();
  for (const Merge& merge : merges_) index_bytes_ += merge.output->index_bytes();
}

uint64_t RunSet::records() const {
  uint64_t records = 0;
  for (const auto& run : runs_) records += run->records();
  return records;
}
}  // namespace rs::spill
