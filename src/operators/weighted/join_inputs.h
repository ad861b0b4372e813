// The rows of both inputs of a join, by its key. An input that the join does not store is found by the steps of its
// path, and the rows of the latest keys are cached (R11). With a range, the cache has only the rows that
// the present changes may match.
#pragma once
#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "operators/weighted/join_paths.h"
#include "operators/weighted/ranged_rows.h"
#include "operators/weighted/weighted_operator.h"
#include "rows/value/arena.h"

namespace rs::weighted {
constexpr size_t side_of_row(std::string_view row) { return row[0] == kLeftRow ? kLeftSide : kRightSide; }
constexpr std::string_view start_of_side(size_t side) { return {side == kLeftSide ? &kLeftRow : &kRightRow, 1}; }

// Finds the rows of an input of a join by some of their values. It sees the tables as they are after the epoch.
class JoinStep {
 public:
  // Without ranges, the keys differ. Otherwise each key has a range, and a row is found only once until forget().
  struct Probes {
    std::span<const StateStore::Key> keys;
    std::span<const RangeSearch> ranges;
  };
  // The entries are those that the input's sender would make if the rows were inserted.
  using Receive = std::function<Steps(std::string_view entries)>;
  virtual ~JoinStep() = default;
  // `pause` belongs to the operator that is running, and also takes the errors.
  virtual Steps find(Probes probes, WeightedOperator::Pause pause, const Receive& receive) = 0;
  virtual void forget() {}
};
// The path must outlive the result. This adds the indexes that it needs to their tables.
std::unique_ptr<JoinStep> make_step(const JoinPath& path, const CircuitPlace& circuit, Scratch* scratch);

// Removes the first entry of what a sender has made, and returns it.
Change take_entry(std::string_view* entries);

class JoinInputs {
 public:
  JoinInputs(const JoinSpec& spec, const StatefulContext& context, OrderedStore* stored);

  const JoinSpec& spec() const { return spec_; }
  bool stores(size_t side) const { return sides_.at(side) == nullptr; }
  RangedRows* ranged() { return ranged_ ? &*ranged_ : nullptr; }  // The form of the rows, if the join has a range.
  // It has all rows of the side for each key that has() accepts, or for each range that was loaded. Both sides may be
  // in the same store.
  OrderedStore& rows(size_t side) { return stores(side) ? stored_ : sides_.at(side)->cache; }
  bool has(size_t side, const StateStore::Key& key) { return stores(side) || rows(side).has(key); }

  // Returns false if the side has the key. Otherwise the next load() finds its rows, and its bytes must last until
  // then.
  bool request(size_t side, const StateStore::Key& key);
  // The same for the rows that RangedRows::search_for() describes. It copies those two arguments.
  void request_range(const StateStore::Key& key, std::string_view kept, std::string_view other = "");
  bool has_many_requests(size_t side) const;
  Steps load(size_t side, WeightedOperator::Pause pause);
  // Changes a row of a cached key, and returns its new count.
  int64_t add_cached(const StateStore::Key& key, std::string_view row, int64_t weight);

  // Empties the caches that are full or have ranges, unless they have other readers. Each call is followed by one of
  // end_reading().
  void begin_reading();
  void end_reading() { --readers_; }

 private:
  struct Unstored {
    explicit Unstored(Scratch* scratch) : cache(scratch) {}
    std::unique_ptr<const JoinPath> path;  // It is null only in a damaged plan.
    std::unique_ptr<JoinStep> step;
    OrderedStore cache;  // Each key also has an empty row, so a key without rows is cached too.
    size_t added_bytes = 0;
    std::vector<StateStore::Key> requested;
    std::vector<RangeSearch> ranges;  // They refer to the arena.
    rows::Arena arena;
    size_t range_bytes = 0;
  };

  const JoinSpec& spec_;
  OrderedStore& stored_;
  std::optional<RangedRows> ranged_;
  const size_t most_cached_bytes_;  // Of each side. The rows that one batch of changes needs may exceed it.
  std::array<std::unique_ptr<Unstored>, 2> sides_;
  size_t readers_ = 0;
};
}  // namespace rs::weighted
