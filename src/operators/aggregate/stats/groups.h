// What stats, top and dedup share: a table that numbers the keys, with accumulators for its groups. The combiner fills
// one from lines, and the state of the receiving task fills one from the combiners' payloads.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "engine/aggregate.h"
#include "engine/operator_spec.h"
#include "engine/spill/spilling_state.h"
#include "engine/task/stateful_operator.h"
#include "operators/aggregate/lines.h"
#include "operators/aggregate/stats/accumulator.h"
#include "operators/aggregate/stats/large_sets.h"
#include "operators/aggregate/stats/value_records.h"
#include "operators/aggregate/table.h"
#include "rows/program/program.h"

namespace rs::stats {
struct Grouping {
  const rows::Program& program;  // It outlives the combiner. A copy would include its lookup tables.
  std::vector<rows::Slot> keys;
  bool null_is_empty = false;
  std::optional<rows::Slot> required = {};  // A row that has null there only counts as a missing number.
  bool is_bounded = false;                  // See StatsSpec.
};
std::unique_ptr<Combiner> make_group_combiner(const Grouping& grouping, Accumulators accumulators);

struct GroupEntry {
  std::string_view key, body;
};
// Removes the first entry from *payload. nullopt: it is malformed.
std::optional<GroupEntry> take_entry(std::string_view* payload);

// By itself it is a set of keys. Verbs add their accumulators and say how groups are printed.
class GroupState : public SpillableState {
 public:
  Status fold(std::string_view payload) final;
  void finals(const Lines& sink) final;
  void track_changes(bool on) override;
  void take_changed(const Lines& sink) final;
  void snapshot(const std::function<void(KeyGroup, std::string_view payload)>& sink) const override;
  size_t keys() const final { return table_.size(); }
  uint64_t missing_numbers() const final { return missing_; }
  size_t bytes() const final { return table_.bytes() + touched_.bytes() + accumulators_.bytes(); }
  size_t entry_bytes(std::string_view payload) const final;

  StatusOr<bool> finals_step(const Lines& sink) final;  // These two also report a result that cannot be computed.
  StatusOr<bool> take_changed_step(const Lines& sink) final;

  // The value of a record is a sequence of entries with empty keys.
  void write_records(bool only_changed, spill::Record::Kind kind, spill::SortedRun& run) const final;
  void clear() final;
  void find_absent(std::string_view payload, std::vector<spill::Record>* absent) const final;
  Status load(std::string_view key, std::string_view value) final;
  void put_entries(std::string_view key, std::string_view value, std::string* payload) const final;
  Status combine(std::string_view key, std::string* value) final;
  Status print_records(spill::Merger& records, const Lines& sink, spill::Sorter& sorter) final;
  bool every_fold_is_a_change() const final {
    return !reports_only_new_keys_ && (!large_sets_ || large_sets_->empty());
  }
  size_t next_growth_bytes() const final;
  KeyGroup group_of_record(std::string_view key) const final;
  // From now on, one group may be larger than memory, and spilled keys cannot be looked up. See ValueRecords.
  void spill_single_values();
  // The same for a state whose keys are looked up. It applies only to distinct counts.
  void move_large_sets(Scratch* scratch);
  bool moves_large_parts() const final { return large_sets_.has_value(); }
  Status move_large_parts(std::string_view payload) final;
  StatusOr<bool> snapshot_moved_step(const Groups& sink) final;
  void share_moved(SpillableState* empty) final;

  // Adds the keys in order, and returns for each whether it was new.
  std::vector<bool> insert(std::span<const GroupEntry> entries);
  Status emit_for_no_input(bool emit_changes, const Lines& sink);

 protected:
  virtual void print(std::string_view /*key*/, GroupId /*group*/, aggregate::LineWriter& /*out*/) {}
  virtual void after_printing(aggregate::LineWriter& /*out*/) {}
  // It replaces after_printing() for spilled groups without single values, and is called after each batch of them.
  virtual void sort_printed(spill::Sorter& /*sorter*/) {}
  virtual void print_for_no_input(bool /*emit_changes*/, aggregate::LineWriter& /*out*/) {}

  Accumulators accumulators_;
  bool reports_only_new_keys_ = false;
  Status print_status_;

 private:
  using Table = aggregate::Table<GroupId, aggregate::Ranks::kScattered>;
  // If the entries lie in one payload, `end` is where that ends. Short keys are then read a word at a time.
  void find_groups(std::span<const GroupEntry> entries, GroupId* groups, const char* end = nullptr);
  void print_group(std::string_view key, GroupId group, aggregate::LineWriter& out);
  void print_groups(const Table& table, const Lines& sink);
  void merge_record(GroupId group, std::string_view value);
  template <class Visit>
  void visit_sorted(const Table& table, Visit visit) const;

  Table table_;
  Table touched_;  // The keys that have changed since take_changed().
  mutable std::optional<ValueRecords> value_records_;
  std::optional<LargeSets> large_sets_;
  bool tracking_ = false;
  uint64_t missing_ = 0;
};

// Collects the chunks of an epoch, and emits lines into the task's chain.
class EpochOperator : public StatefulOperator {
 public:
  explicit EpochOperator(Chain* chain) : chain_(chain) {}
  void chunk(size_t in, Chunk chunk) final;
  void discard() final { open_.clear(); }
  void seal() override;
  const std::vector<Chunk>& changes() const override { return closing_; }  // By default, they are logged as they came.

 protected:
  // Does nothing once *status is an error.
  AggregateState::Lines emitter(Status* status) const;
  std::vector<Chunk> closing_;

 private:
  Chain* const chain_;
  std::vector<Chunk> open_;
};

// The operator that folds each epoch into the state, and logs the payloads as they came.
std::unique_ptr<StatefulOperator> make_group_operator(std::unique_ptr<GroupState> state,
                                                      const StatefulContext& context);

constexpr size_t kGroupBatch = 64;  // Keys and states are prefetched this many at a time.

// Calls visit(slot) for the slots of a table in the given order, with their states prefetched.
template <class Slot, class Visit>
void visit_groups(std::span<const Slot* const> slots, const Accumulators& accumulators, Visit visit) {
  for (size_t begin = 0; begin < slots.size(); begin += kGroupBatch) {
    const auto batch = slots.subspan(begin, std::min(kGroupBatch, slots.size() - begin));
    GroupId groups[kGroupBatch];
    for (size_t i = 0; i < batch.size(); ++i) {
      if (begin + kGroupBatch + i < slots.size()) __builtin_prefetch(slots[begin + kGroupBatch + i]);
      groups[i] = batch[i]->value;
    }
    accumulators.prefetch({groups, batch.size()});
    for (const Slot* slot : batch) visit(*slot);
  }
}

void put_missing_numbers(uint64_t count, std::string* payload);
}  // namespace rs::stats
