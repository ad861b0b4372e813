// Lets the state of an aggregate outgrow memory. Its own table takes all input, and is written to a sorted run whenever
// the task exceeds its budget. Runs are in the order of the results, so merging them yields the same lines as a table
// that never spilled (docs/internals/design/memory.md).
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/hash.h"
#include "engine/aggregate.h"
#include "engine/spill/run_set.h"
#include "engine/spill/scratch.h"
#include "engine/spill/sorter.h"

namespace rs {
// A state in memory that can be converted to and from records. The value of a record is one or more entries without
// their keys, so the concatenation of two values is the merged state of their key.
class SpillableState : public AggregateState {
 public:
  // Adds a record of this kind for each key, or for each that take_changed() would report, in the order of finals().
  virtual void write_records(bool only_changed, spill::Record::Kind kind, spill::SortedRun& run) const = 0;
  virtual void clear() = 0;  // Forgets all keys and frees their memory. Missing numbers stay counted.
  // Adds a record without a value for each key of the payload that is not in the table. It may repeat a key.
  virtual void find_absent(std::string_view payload, std::vector<spill::Record>* absent) const = 0;
  virtual Status load(std::string_view key, std::string_view value) = 0;  // Like fold(), but it is not a change.
  virtual void put_entries(std::string_view key, std::string_view value, std::string* payload) const = 0;
  virtual KeyGroup group_of_record(std::string_view key) const { return key_group(hash64(key)); }

  // These two are called only while the state has no keys. combine() is a spill::Combine. print_records() reads
  // until the merger pauses. If finals() has another order than the records, its lines go to `sorter`, not to `sink`.
  virtual Status combine(std::string_view key, std::string* value) = 0;
  virtual Status print_records(spill::Merger& records, const Lines& sink, spill::Sorter& sorter) = 0;

  // False if a key counts as changed only when it is new, which fold() can tell only if the key is loaded first.
  virtual bool every_fold_is_a_change() const { return false; }
  virtual size_t next_growth_bytes() const { return 0; }  // What the next payload may add to bytes() at one stroke.

  // A state may move the parts of a large key to a store of its own, so that the key can still be loaded. It is asked
  // to after a fold() of whole keys, and may then make any holder spill. See AggregateState for the last two.
  virtual bool moves_large_parts() const { return false; }
  virtual Status move_large_parts(std::string_view /*payload*/) { return Ok(); }
  virtual StatusOr<bool> snapshot_moved_step(const Groups& /*sink*/) { return true; }
  virtual void share_moved(SpillableState* /*empty*/) {}
};

class SpillingState final : public AggregateState, private Scratch::Holder {
 public:
  // `scratch` may be null. Without Use::kLookups, neither track_changes(true) nor load_keys() may be called.
  SpillingState(std::unique_ptr<SpillableState> table, Scratch* scratch, spill::RunSet::Use use);
  ~SpillingState() override;

  Status fold(std::string_view payload) override;  // It may make any holder of the Scratch spill.
  void track_changes(bool on) override;
  StatusOr<bool> finals_step(const Lines& sink) override;
  StatusOr<bool> take_changed_step(const Lines& sink) override;
  StatusOr<bool> snapshot_step(const Groups& sink) override;
  bool share_with(AggregateState* empty) override;
  // These three cannot report errors, so they abort if the disk fails. They are for tests.
  void finals(const Lines& sink) override;
  void take_changed(const Lines& sink) override;
  void snapshot(const Groups& sink) const override;

  size_t keys() const override { return table_->keys() + runs_.records(); }  // An upper bound once it has spilled.
  uint64_t missing_numbers() const override { return table_->missing_numbers(); }
  size_t bytes() const override { return table_->bytes() + runs_.index_bytes(); }
  size_t entry_bytes(std::string_view payload) const override { return table_->entry_bytes(payload); }

  // For a caller that works on the table itself: load_keys() brings the spilled keys of a payload back into the table,
  // where they stay until the next make_room().
  Status load_keys(std::string_view payload);
  Status make_room();
  bool has_spilled() const { return !runs_.empty(); }  // If not, the table has all keys.

 private:
  Status spill() override;
  Status write_table();
  void report_bytes();
  bool fits_one_step() const;
  StatusOr<bool> print_step(const spill::RunSet& runs, const Lines& sink);
  StatusOr<bool> snapshot_keys_step(const Groups& sink);
  Status partition_step();

  const std::unique_ptr<SpillableState> table_;
  spill::RunSet runs_;
  spill::RunSet changed_;  // The keys that changed before the table was last written, with their values.
  Status shared_;          // The outcome of share_with(), in the state that was empty.
  bool tracking_ = false;
  bool has_written_moved_ = false;  // In the snapshot that is under way.
  // Whether each key in the table includes what the runs have of it. Otherwise the table has only what came later.
  bool is_table_whole_ = true;
  // The keys that changed in the last epoch were too large to stay in memory. Loading them would only write them back
  // whole, so fold() appends to them, and they are read once, when the changes are taken.
  bool appends_changes_ = false;
  std::vector<spill::Record> absent_;

  struct Visit;
  std::unique_ptr<Visit> visit_;  // It exists between the steps of finals, changes or a snapshot.
};
}  // namespace rs
