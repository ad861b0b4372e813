#include <array>
#include <limits>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "engine/chunk_router.h"
#include "engine/entries.h"
#include "operators/aggregate/faults.h"
#include "operators/stats/group_key.h"
#include "operators/stats/groups.h"

namespace rs::stats {
namespace {
class GroupOperator final : public EpochOperator {
 public:
  GroupOperator(std::unique_ptr<GroupState> state, bool emit_changes, Chain* chain)
      : EpochOperator(chain), state_(std::move(state)), emit_changes_(emit_changes) {}

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake*) override {
    for (const Chunk& chunk : closing_) RS_RETURN_IF_ERROR(state_->fold(*chunk.payload));
    Status emitted;
    RS_RETURN_IF_ERROR(state_->emit_results(emit_changes_, closed.final, emitter(&emitted)));
    RS_RETURN_IF_ERROR(emitted);
    return true;
  }
  const std::vector<Chunk>& changes() const override { return closing_; }
  AggregateState* state() override { return state_.get(); }

 private:
  const std::unique_ptr<GroupState> state_;
  const bool emit_changes_;
};
}  // namespace

std::optional<GroupEntry> take_entry(std::string_view* payload) {
  const char* at = payload->data();
  const char* const end = at + payload->size();
  GroupEntry entry;
  for (std::string_view* const text : {&entry.key, &entry.body}) {
    uint64_t length = 0;
    at = aggregate::get_varint(at, end, &length);
    if (at == nullptr || length > static_cast<size_t>(end - at)) return std::nullopt;
    *text = {at, length};
    at += length;
  }
  *payload = {at, end};
  return entry;
}

void put_missing_numbers(uint64_t count, std::string* payload) {
  RS_CHECK(count > 0, "nothing is written for no rows");
  std::string body;
  put_varint(&body, count);
  put_string(payload, kMissingNumbersKey);
  put_string(payload, body);
}

size_t GroupState::entry_bytes(std::string_view payload) const { return aggregate::sized_entry_bytes(payload); }

void GroupState::find_groups(std::span<const GroupEntry> entries, GroupId* groups) {
  RS_CHECK(entries.size() <= kGroupBatch, "keys are staged in batches");
  RS_CHECK(table_.size() + entries.size() < std::numeric_limits<GroupId>::max(), "a group's number has 32 bits");
  aggregate::StagedKey staged[kGroupBatch];
  const auto prefetch = table_.prefetcher();
  for (size_t i = 0; i < entries.size(); ++i) {
    const auto& [key, body] = entries[i];
    staged[i] = aggregate::stage_key(key, body.data() + body.size());
    prefetch(staged[i].place);
  }
  table_.upsert(staged, entries.size(), [&](size_t i, Table::Slot& slot, bool is_new) {
    if (is_new) slot.value = static_cast<GroupId>(table_.size() - 1);
    groups[i] = slot.value;
    if (tracking_ && (is_new || !reports_only_new_keys_))
      touched_.upsert(&staged[i], 1, [&](size_t, Table::Slot& touched, bool) { touched.value = slot.value; });
  });
  accumulators_.grow(table_.size());
  accumulators_.prefetch({groups, entries.size()});
}

Status GroupState::fold(std::string_view payload) {
  GroupEntry entries[kGroupBatch];
  GroupId groups[kGroupBatch];
  while (!payload.empty()) {
    size_t count = 0;
    while (count < kGroupBatch && !payload.empty()) {
      const std::optional<GroupEntry> entry = take_entry(&payload);
      if (!entry) return aggregate::malformed_payload();
      if (entry->key != kMissingNumbersKey) {
        entries[count++] = *entry;
        continue;
      }
      ByteReader in(entry->body);
      missing_ += in.varint();
      if (!in.ok() || !in.done()) return aggregate::malformed_payload();
    }
    find_groups({entries, count}, groups);
    for (size_t i = 0; i < count; ++i)
      if (!accumulators_.merge(groups[i], entries[i].body)) return aggregate::malformed_payload();
  }
  return Ok();
}

std::vector<bool> GroupState::insert(std::span<const GroupEntry> entries) {
  std::vector<bool> is_new;
  size_t next = table_.size();
  for (size_t begin = 0; begin < entries.size(); begin += kGroupBatch) {
    const size_t count = std::min(kGroupBatch, entries.size() - begin);
    GroupId groups[kGroupBatch];
    find_groups(entries.subspan(begin, count), groups);
    for (size_t i = 0; i < count; ++i) {
      is_new.push_back(groups[i] == next);
      next += groups[i] == next;
    }
  }
  RS_CHECK(next == table_.size(), "new keys are numbered in order");
  return is_new;
}

void GroupState::track_changes(bool on) {
  tracking_ = on;
  touched_.clear();
}

void GroupState::print_groups(const Table& table, const Lines& sink) {
  if (table.size() == 0) return;
  aggregate::LineWriter writer(sink);
  std::vector<const Table::Slot*> batch;
  const auto print_batch = [&] {
    visit_groups<Table::Slot>(batch, accumulators_,
                              [&](const Table::Slot& slot) { print(slot.key.bytes(), slot.value, writer); });
    batch.clear();
  };
  table.for_each_sorted([&](const Table::Slot& slot) {
    batch.push_back(&slot);
    if (batch.size() == kGroupBatch) print_batch();
  });
  print_batch();
  after_printing(writer);
}

void GroupState::finals(const Lines& sink) { print_groups(table_, sink); }

void GroupState::take_changed(const Lines& sink) {
  print_groups(touched_, sink);
  touched_.clear();
}

Status GroupState::emit_results(bool emit_changes, bool is_final, const Lines& sink) {
  RS_CHECK(tracking_ || !emit_changes, "changes are tracked from the end of the recovery on");
  if (emit_changes)
    take_changed(sink);
  else if (is_final)
    finals(sink);
  if (is_final && table_.size() == 0) {
    aggregate::LineWriter writer(sink);
    print_for_no_input(emit_changes, writer);
  }
  return print_status_;
}

// It takes one pointer for each key and one payload, instead of all payloads at once.
void GroupState::snapshot(const std::function<void(KeyGroup, std::string_view payload)>& sink) const {
  std::vector<std::vector<const Table::Slot*>> members(kKeyGroups);
  table_.for_each([&](const Table::Slot& slot) { members[key_group(slot.key.hash()).value].push_back(&slot); });
  const KeyGroup group_of_missing = key_group(hash64(kMissingNumbersKey));
  PartWriter writer;
  std::string payload;
  for (uint16_t group = 0; group < kKeyGroups; ++group) {
    payload.clear();
    if (missing_ > 0 && group == group_of_missing.value) put_missing_numbers(missing_, &payload);
    visit_groups<Table::Slot>(members[group], accumulators_, [&](const Table::Slot& slot) {
      accumulators_.write(slot.key.bytes(), slot.value, writer, &payload);
    });
    if (!payload.empty()) sink(KeyGroup(group), payload);
  }
}

void EpochOperator::chunk(size_t, Chunk chunk) {
  RS_CHECK(chunk.kind == PayloadKind::kEntries, "a combiner has made the chunk");
  open_.push_back(std::move(chunk));
}

void EpochOperator::seal() { closing_ = std::exchange(open_, {}); }

AggregateState::Lines EpochOperator::emitter(Status* status) const {
  return [this, status](std::string_view lines) {
    if (!status->ok() || lines.empty()) return;
    const Run all{0, static_cast<uint32_t>(lines.size())};
    *status = chain_->process(Batch{lines, {&all, 1}});
  };
}

std::unique_ptr<StatefulOperator> make_group_operator(std::unique_ptr<GroupState> state, bool emit_changes,
                                                      Chain* chain) {
  return std::make_unique<GroupOperator>(std::move(state), emit_changes, chain);
}
}  // namespace rs::stats
