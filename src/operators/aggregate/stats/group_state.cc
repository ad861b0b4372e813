#include <limits>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "engine/log/entries.h"
#include "engine/task/chunk_router.h"
#include "operators/aggregate/absent_keys.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/group_key.h"
#include "operators/aggregate/stats/groups.h"

namespace rs::stats {
namespace {
class GroupOperator final : public EpochOperator {
 public:
  GroupOperator(std::unique_ptr<GroupState> groups, const StatefulContext& context)
      : EpochOperator(context.chain),
        groups_(groups.get()),
        state_(std::make_unique<SpillingState>(
            std::move(groups), context.scratch,
            context.emit_changes ? spill::RunSet::Use::kLookups : spill::RunSet::Use::kScans)),
        emit_changes_(context.emit_changes) {
    if (!emit_changes_) groups_->spill_single_values();
    if (emit_changes_ && context.scratch != nullptr) groups_->move_large_sets(context.scratch);
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    for (size_t i = 0; !is_emitting_ && i < closing_.size(); ++i)
      RS_RETURN_IF_ERROR(state_->fold(*closing_[i].payload));
    if (emit_changes_ ? closed.partial : !closed.final) return true;
    Status emitted;
    const AggregateState::Lines sink = emitter(&emitted);
    RS_ASSIGN_OR_RETURN(done, emit_changes_ ? state_->take_changed_step(sink) : state_->finals_step(sink));
    if (closed.final && state_->keys() == 0) RS_RETURN_IF_ERROR(groups_->emit_for_no_input(emit_changes_, sink));
    RS_RETURN_IF_ERROR(emitted);
    is_emitting_ = !done;
    if (!done) wake->kind = io::Wake::Kind::kAgain;
    return done;
  }
  AggregateState* state() override { return state_.get(); }
  bool suspend() override { return emit_changes_; }
  void take_over(StatefulOperator* former) override {
    auto& other = dynamic_cast<GroupOperator&>(*former);
    std::swap(groups_, other.groups_);
    std::swap(state_, other.state_);
  }

 private:
  GroupState* groups_;  // It belongs to state_.
  std::unique_ptr<SpillingState> state_;
  const bool emit_changes_;
  bool is_emitting_ = false;  // The closing epoch is folded, and some of its results are out.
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

void GroupState::find_groups(std::span<const GroupEntry> entries, GroupId* groups, const char* end) {
  RS_CHECK(entries.size() <= kGroupBatch, "keys are staged in batches");
  RS_CHECK(table_.size() + entries.size() < std::numeric_limits<GroupId>::max(), "a group's number has 32 bits");
  aggregate::StagedKey staged[kGroupBatch];
  const auto prefetch = table_.prefetcher();
  for (size_t i = 0; i < entries.size(); ++i) {
    const auto& [key, body] = entries[i];
    staged[i] = aggregate::stage_key(key, end != nullptr ? end : body.data() + body.size());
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
    find_groups({entries, count}, groups, payload.data() + payload.size());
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

// Calls visit(slot) in the order of the results, with the states prefetched.
template <class Visit>
void GroupState::visit_sorted(const Table& table, Visit visit) const {
  std::vector<const Table::Slot*> batch;
  table.for_each_sorted([&](const Table::Slot& slot) {
    batch.push_back(&slot);
    if (batch.size() < kGroupBatch) return;
    visit_groups<Table::Slot>(batch, accumulators_, visit);
    batch.clear();
  });
  visit_groups<Table::Slot>(batch, accumulators_, visit);
}

void GroupState::print_group(std::string_view key, GroupId group, aggregate::LineWriter& out) {
  if (large_sets_) large_sets_->prepare_result(key, group);
  print(key, group, out);
}

void GroupState::print_groups(const Table& table, const Lines& sink) {
  if (table.size() == 0) return;
  aggregate::LineWriter writer(sink);
  visit_sorted(table, [&](const Table::Slot& slot) { print_group(slot.key.bytes(), slot.value, writer); });
  after_printing(writer);
}

void GroupState::finals(const Lines& sink) { print_groups(table_, sink); }

void GroupState::take_changed(const Lines& sink) {
  print_groups(touched_, sink);
  touched_.clear();
}

StatusOr<bool> GroupState::finals_step(const Lines& sink) {
  finals(sink);
  RS_RETURN_IF_ERROR(print_status_);
  return true;
}

StatusOr<bool> GroupState::take_changed_step(const Lines& sink) {
  RS_CHECK(tracking_, "changes are tracked from the end of the recovery on");
  take_changed(sink);
  RS_RETURN_IF_ERROR(print_status_);
  return true;
}

Status GroupState::emit_for_no_input(bool emit_changes, const Lines& sink) {
  RS_CHECK(table_.size() == 0, "no row has arrived");
  aggregate::LineWriter writer(sink);
  print_for_no_input(emit_changes, writer);
  return print_status_;
}

void GroupState::spill_single_values() {
  for (size_t index = 0; index < accumulators_.size(); ++index)
    if (accumulators_.keeper(index) != nullptr && !value_records_) value_records_.emplace(&accumulators_);
}

void GroupState::move_large_sets(Scratch* scratch) {
  if (LargeSets::has_sets(accumulators_)) large_sets_.emplace(accumulators_, scratch);
}

Status GroupState::move_large_parts(std::string_view payload) {
  if (!large_sets_ || !large_sets_->may_take_any()) return Ok();
  while (const std::optional<GroupEntry> entry = take_entry(&payload))
    if (const GroupId* const group = table_.find(aggregate::stage_key(entry->key, entry->key.end()).key))
      large_sets_->take(entry->key, *group);
  return large_sets_->store_taken();
}

StatusOr<bool> GroupState::snapshot_moved_step(const Groups& sink) {
  return large_sets_ ? large_sets_->snapshot_step(sink) : true;
}

void GroupState::share_moved(SpillableState* empty) {
  if (large_sets_) large_sets_->share_with(&dynamic_cast<GroupState&>(*empty).large_sets_.value());
}

KeyGroup GroupState::group_of_record(std::string_view key) const {
  return key_group(value_records_ ? hash64(ValueRecords::name_of(key).key) : hash64(key));
}

void GroupState::write_records(bool only_changed, spill::Record::Kind kind, spill::SortedRun& run) const {
  PartWriter writer;
  std::string value;
  visit_sorted(only_changed ? touched_ : table_, [&](const Table::Slot& slot) {
    if (value_records_) return value_records_->write(Table::rank(slot.key.place()), slot.key.bytes(), slot.value, run);
    value.clear();
    accumulators_.write("", slot.value, writer, &value);
    run.add({Table::rank(slot.key.place()), slot.key.bytes(), value, kind});
  });
}

void GroupState::clear() {
  table_.release();
  touched_.release();
  accumulators_.clear();
  accumulators_.clear();  // An accumulator frees its memory only if it is already nearly empty.
}

// The vectors of the accumulators double too, and the old and the new one of each exist together for a moment.
size_t GroupState::next_growth_bytes() const {
  return table_.next_growth_bytes() + touched_.next_growth_bytes() + accumulators_.bytes() / 2;
}

void GroupState::find_absent(std::string_view payload, std::vector<spill::Record>* absent) const {
  aggregate::find_absent_keys(table_, payload, aggregate::sized_entry_bytes, absent);
}

void GroupState::merge_record(GroupId group, std::string_view value) {
  while (!value.empty()) {
    const std::optional<GroupEntry> entry = take_entry(&value);
    RS_CHECK(entry && accumulators_.merge(group, entry->body), "a record holds the entries that this class wrote");
  }
}

Status GroupState::load(std::string_view key, std::string_view value) {
  const GroupEntry entry{key, key.substr(key.size())};
  GroupId group = 0;
  const bool was_tracking = std::exchange(tracking_, false);
  find_groups({&entry, 1}, &group);
  tracking_ = was_tracking;
  merge_record(group, value);
  return Ok();
}

void GroupState::put_entries(std::string_view key, std::string_view value, std::string* payload) const {
  const ValueRecords::Name name = value_records_ ? ValueRecords::name_of(key) : ValueRecords::Name();
  if (name.keeper) return ValueRecords::put_entry(name, value, payload);
  if (value_records_) key = name.key;
  while (!value.empty()) {
    const std::optional<GroupEntry> entry = take_entry(&value);
    RS_CHECK(entry.has_value(), "a record holds whole entries");
    put_string(payload, key);
    put_string(payload, entry->body);
  }
}

Status GroupState::combine(std::string_view key, std::string* value) {
  if (value_records_ && ValueRecords::name_of(key).keeper) return Ok();
  RS_CHECK(table_.size() == 0, "the accumulators are free");
  accumulators_.grow(1);
  merge_record(0, *value);
  value->clear();
  PartWriter writer;
  accumulators_.write("", 0, writer, value);
  accumulators_.clear();
  return Ok();
}

Status GroupState::print_records(spill::Merger& records, const Lines& sink, spill::Sorter& sorter) {
  RS_CHECK(table_.size() == 0, "the accumulators are free");
  aggregate::LineWriter writer(sink);
  if (value_records_) {
    value_records_->read(records, std::bind_front(&GroupState::merge_record, this),
                         [&](std::string_view key, GroupId group) { print(key, group, writer); });
    after_printing(writer);
    return print_status_;
  }
  for (GroupId group = kGroupBatch; group == kGroupBatch;) {
    accumulators_.grow(kGroupBatch);
    for (group = 0; group < kGroupBatch; ++group) {
      const spill::Record* const record = records.next();
      if (record == nullptr) break;
      merge_record(group, record->value);
      print_group(record->key, group, writer);
    }
    sort_printed(sorter);
    accumulators_.clear();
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

std::unique_ptr<StatefulOperator> make_group_operator(std::unique_ptr<GroupState> state,
                                                      const StatefulContext& context) {
  return std::make_unique<GroupOperator>(std::move(state), context);
}
}  // namespace rs::stats
