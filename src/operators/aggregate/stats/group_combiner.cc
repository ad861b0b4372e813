#include "operators/aggregate/stats/group_combiner.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/variants.h"
#include "engine/log/entries.h"
#include "operators/aggregate/combiners.h"
#include "operators/aggregate/stats/group_cache.h"
#include "operators/aggregate/stats/group_key.h"

namespace rs::stats {
namespace {
// An entry is never cut, so its key and its longest part must fit into a frame between tasks.
constexpr size_t kLongestKeyAndPart = kLongestMadeLineBytes - 2 * PartWriter::kEntryBytes;
// A larger table would leave the caches of the processor, and the receiver has to look up most of its keys anyway.
constexpr size_t kMostCombinedGroups = size_t{1} << 16;

class GroupCombiner final : public aggregate::ProgramCombiner {
 public:
  GroupCombiner(Grouping grouping, Accumulators accumulators, std::unique_ptr<GroupDivider> divider)
      : ProgramCombiner(grouping.program),
        grouping_(std::move(grouping)),
        keys_(grouping_.keys, grouping_.null_is_empty),
        accumulators_(std::move(accumulators)),
        divider_(std::move(divider)) {}

  void begin(Epoch epoch, const Origin& origin) override {
    next_ = {.epoch = epoch.value, .split = origin.split, .task = origin.task.value, .piece = origin.piece};
  }

  void flush(const std::vector<uint32_t>& owner, std::vector<std::string>* payloads) override {
    RS_CHECK(owner.size() == kKeyGroups, "each key group has an owner");
    const auto payload_of = [&](uint64_t hash) { return &payloads->at(owner[key_group(hash).value]); };
    std::vector<const Slot*> sorted(table_.size());
    size_t listed = 0;
    if (grouping_.is_bounded)
      table_.for_each([&](const Slot& slot) { sorted[slot.value] = &slot; });
    else
      table_.for_each_sorted([&](const Slot& slot) { sorted[listed++] = &slot; });
    if (std::exchange(has_flushed_, true) && broken(Variant::kStatsFlushUnordered)) std::ranges::reverse(sorted);
    // The last flush is the best guess at the size of this one, and growing a large payload would copy it.
    const size_t expected = std::min(last_flush_bytes_ + last_flush_bytes_ / 4, bytes());
    for (std::string& payload : *payloads) payload.reserve(payload.size() + expected / payloads->size());
    PartWriter writer;
    visit_groups<Slot>(sorted, accumulators_, [&](const Slot& slot) {
      if (divider_)
        divider_->write(slot.key.bytes(), slot.value, accumulators_, payload_of(slot.key.hash()));
      else
        accumulators_.write(slot.key.bytes(), slot.value, writer, payload_of(slot.key.hash()));
    });
    if (missing_ > 0) put_missing_numbers(std::exchange(missing_, 0), payload_of(hash64(kMissingNumbersKey)));
    last_flush_bytes_ = 0;
    for (const std::string& payload : *payloads) last_flush_bytes_ += payload.size();
    table_.clear();
    cache_.clear();
    accumulators_.clear();
    if (divider_) divider_->clear();
  }

  size_t bytes() const override { return table_.bytes() + accumulators_.bytes() + (divider_ ? divider_->bytes() : 0); }
  bool combines() const override { return !grouping_.is_bounded || table_.size() < kMostCombinedGroups; }
  size_t entry_bytes(std::string_view payload) const override { return aggregate::sized_entry_bytes(payload); }

 private:
  using Slot = aggregate::Table<GroupId>::Slot;

  Status take(const rows::RowBatch& batch) override {
    const rows::Selected selected = grouping_.required ? without_missing(batch, *grouping_.required) : batch.rows;
    if (selected.empty()) return Ok();
    find_groups(batch, selected);
    accumulators_.grow(divider_ ? divider_->divide(batch, selected, groups_) : table_.size());
    accumulators_.add({batch.slots, selected, groups_, batch.arena, next_});
    next_.row += selected.size();
    if (keys_.longest_key() + accumulators_.longest_part() <= kLongestKeyAndPart) return Ok();
    return make_error(ErrorId::kLineTooLong,
                      absl::StrCat("a key and the row or value that is kept for it have more than ", kLongestKeyAndPart,
                                   " bytes together"),
                      {{"next", "shorten them first, as in: set text = left(text, 1000)"}});
  }

  rows::Selected without_missing(const rows::RowBatch& batch, rows::Slot slot) {
    if (const rows::Vector vector = batch.slots.vector(slot); vector.has_words() && vector.nulls == nullptr)
      return batch.rows;
    const rows::Column& values = batch.slots[slot];
    const auto has_value = [&values](uint32_t row) { return !values[row].is_null(); };
    if (std::ranges::all_of(batch.rows, has_value)) return batch.rows;
    present_.clear();
    std::ranges::copy_if(batch.rows, std::back_inserter(present_), has_value);
    missing_ += batch.rows.size() - present_.size();
    return present_;
  }

  void find_groups(const rows::RowBatch& batch, rows::Selected selected) {
    RS_CHECK(table_.size() + selected.size() < std::numeric_limits<GroupId>::max(), "a group's number has 32 bits");
    if (grouping_.keys.empty()) {
      const aggregate::StagedKey empty = aggregate::stage_at_end("");
      table_.upsert(&empty, 1, [](size_t, Slot&, bool) {});
      groups_.assign(selected.size(), 0);
      return;
    }
    groups_.resize(selected.size());
    constexpr size_t kMostCachedGroups = 32'768;  // With more, the cache would rarely have a key.
    const bool uses_cache =
        table_.size() <= kMostCachedGroups && cache_.find(batch.slots, grouping_.keys, selected, groups_);
    for (size_t begin = 0; begin < selected.size(); begin += kGroupBatch) {
      const rows::Selected some = selected.subspan(begin, std::min(kGroupBatch, selected.size() - begin));
      if (uses_cache)
        look_up_unknown(batch, some, begin);
      else
        look_up(batch, some, &groups_[begin]);
    }
  }

  void look_up(const rows::RowBatch& batch, rows::Selected some, GroupId* groups) {
    keys_.build(batch.slots, some, input_, batch.arena, staged_);
    const auto prefetch = table_.prefetcher();
    for (size_t i = 0; i < some.size(); ++i) prefetch(staged_[i].place);
    table_.upsert(staged_, some.size(), [&](size_t i, Slot& slot, bool is_new) {
      if (is_new) slot.value = static_cast<GroupId>(table_.size() - 1);
      groups[i] = slot.value;
    });
  }

  // The table grows as it would without the cache, because its size decides when the combiner is flushed.
  void look_up_unknown(const rows::RowBatch& batch, rows::Selected some, size_t begin) {
    table_.make_room(some.size());
    uint32_t unknown[kGroupBatch];
    size_t places[kGroupBatch];
    size_t count = 0;
    for (size_t i = 0; i < some.size(); ++i) {
      if (groups_[begin + i] != GroupCache::kUnknown) continue;
      unknown[count] = some[i];
      places[count++] = begin + i;
    }
    if (count == 0) return;
    GroupId found[kGroupBatch];
    look_up(batch, {unknown, count}, found);
    for (size_t i = 0; i < count; ++i) {
      groups_[places[i]] = found[i];
      cache_.remember(places[i], found[i]);
    }
  }

  const Grouping grouping_;
  KeyBuilder keys_;
  aggregate::Table<GroupId> table_;
  GroupCache cache_;
  Accumulators accumulators_;
  const std::unique_ptr<GroupDivider> divider_;  // If it is null, each key is one group.
  uint64_t missing_ = 0;
  Position next_;
  bool has_flushed_ = false;
  size_t last_flush_bytes_ = 0;

  // These are valid during add().
  std::vector<uint32_t> present_;
  std::vector<GroupId> groups_;
  aggregate::StagedKey staged_[kGroupBatch];
};
}  // namespace

std::unique_ptr<Combiner> make_group_combiner(const Grouping& grouping, Accumulators accumulators) {
  return make_group_combiner(grouping, std::move(accumulators), nullptr);
}

std::unique_ptr<Combiner> make_group_combiner(const Grouping& grouping, Accumulators accumulators,
                                              std::unique_ptr<GroupDivider> divider) {
  return std::make_unique<GroupCombiner>(grouping, std::move(accumulators), std::move(divider));
}
}  // namespace rs::stats
