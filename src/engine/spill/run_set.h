// The sorted runs of one state, from the oldest to the newest. Runs of similar size are merged, so their number grows
// with the logarithm of the state's size.
#pragma once
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "engine/spill/sorted_run.h"

namespace rs::spill {
using Runs = std::vector<std::shared_ptr<SortedRun>>;
// Replaces a concatenation of partial values of a key with an equivalent value, usually a shorter one.
using Combine = std::function<Status(std::string_view key, std::string* value)>;

class RunSet;

// Reads several runs as one. The records of a key become one record, whose value is the concatenation of theirs since
// the last kPut or kErase, and whose due time is the earliest of those. The runs must outlive it.
class Merger {
 public:
  explicit Merger(std::span<const std::shared_ptr<SortedRun>> oldest_first, Combine combine = nullptr);

  // The result is valid until the next call. It is null at the end, after an error, and during a pause.
  const Record* next();
  void pause_after(uint64_t bytes) { allowance_ = static_cast<int64_t>(bytes); }  // Also ends the present pause.
  bool done() const { return heap_.empty(); }
  const Status& status() const { return status_; }
  // Makes next() replace the value of a kAppend record with the whole value that `all` has for its key.
  void complete_from(RunSet* all) { complete_from_ = all; }
  uint64_t returned_bytes() const { return returned_bytes_; }  // Of all records that next() has returned.
  uint64_t largest_bytes() const { return largest_bytes_; }    // Of one of them.
  // Lets later readers of the runs skip most of the records that next() has returned, and no others.
  void save_position(std::span<const std::shared_ptr<SortedRun>> oldest_first) const;

 private:
  struct Head {
    uint64_t rank = 0;
    RunReader* reader = nullptr;  // That of an older run has a lower address.
  };
  static bool before(const Head& a, const Head& b);
  void advance();
  const Record* merge_first_key();
  const Record* completed(const Record& part);

  std::vector<RunReader> readers_;
  std::vector<Head> heap_;
  const Combine combine_;
  RunSet* complete_from_ = nullptr;
  bool first_is_taken_ = false;
  uint64_t returned_bytes_ = 0, largest_bytes_ = 0;
  int64_t allowance_ = INT64_MAX;
  std::string key_, value_;
  Record merged_;
  Status status_;
};

class RunSet {
 public:
  enum class Use { kScans, kLookups };
  RunSet(Scratch* scratch, Use use, Combine combine = nullptr)
      : scratch_(scratch), use_(use), combine_(std::move(combine)) {}

  // Adds the newest run, which `write` fills with about so many records. It may merge runs, so no Merger may be open.
  Status add(uint64_t records, const std::function<void(SortedRun&)>& write);
  // A large merge advances with each add(), in proportion to the added bytes. This completes those under way.
  Status finish_merges() { return advance_merges(UINT64_MAX); }
  void share_with(RunSet* empty) const { empty->runs_ = runs_; }  // The other set may only be scanned.
  void clear();
  void remove_consumed();  // The runs that Merger::save_position() has left empty.

  bool may_contain(uint64_t rank) const;
  void prefetch(uint64_t rank) const;
  // Returns whether the key has a value, which is then stored with its due time.
  StatusOr<bool> find(uint64_t rank, std::string_view key, std::string* value, int64_t* due);
  void shrink_indexes();  // Frees at least a quarter of index_bytes(), if that is possible.

  const Runs& runs() const { return runs_; }
  bool empty() const { return runs_.empty(); }
  uint64_t records() const;  // A key is counted once for each run that has it.
  uint64_t index_bytes() const { return index_bytes_; }

 private:
  struct Merge {
    size_t first = 0, count = 0;  // The inputs, which serve readers until it is complete.
    std::shared_ptr<SortedRun> output;
    Merger records;
  };

  size_t first_to_merge() const;
  void begin_merge(size_t first, uint64_t step_bytes);
  Status advance_merges(uint64_t step_bytes);
  void count_indexes();

  Scratch* const scratch_;
  const Use use_;
  const Combine combine_;
  Runs runs_;
  std::list<Merge> merges_;  // In the order of their inputs.
  uint64_t index_bytes_ = 0;
  RunReader reader_;  // Lookups reuse its buffer.
};
}  // namespace rs::spill
