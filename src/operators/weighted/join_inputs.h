// The rows of both inputs of a join, by its key. An input that the join does not store is found by the steps of its
// path, and the rows of the latest keys are cached (R11).
#pragma once
#include <array>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "operators/weighted/join_paths.h"
#include "operators/weighted/weighted_operator.h"

namespace rs::weighted {
constexpr size_t side_of_row(std::string_view row) { return row[0] == kLeftRow ? kLeftSide : kRightSide; }
constexpr std::string_view start_of_side(size_t side) { return {side == kLeftSide ? &kLeftRow : &kRightRow, 1}; }

// Finds the rows of an input of a join by some of their values. It sees the tables as they are after the epoch.
class JoinStep {
 public:
  using Keys = std::span<const StateStore::Key>;
  // The entries are those that the input's sender would make if the rows were inserted.
  using Receive = std::function<Steps(std::string_view entries)>;
  virtual ~JoinStep() = default;
  // REQUIRES: the keys differ. `pause` belongs to the operator that is running, and also takes the errors.
  virtual Steps find(Keys keys, WeightedOperator::Pause pause, const Receive& receive) = 0;
};
// The path must outlive the result. This adds the indexes that it needs to their tables.
std::unique_ptr<JoinStep> make_step(const JoinPath& path, const CircuitPlace& circuit);

// Removes the first entry of what a sender has made, and returns it.
Change take_entry(std::string_view* entries);

class JoinInputs {
 public:
  JoinInputs(const JoinSpec& spec, const StatefulContext& context, OrderedStore* stored);

  const JoinSpec& spec() const { return spec_; }
  bool stores(size_t side) const { return sides_.at(side) == nullptr; }
  // It has all rows of the side for each key that has() accepts. Both sides may be in the same store.
  OrderedStore& rows(size_t side) { return stores(side) ? stored_ : sides_.at(side)->cache; }
  bool has(size_t side, const StateStore::Key& key) { return stores(side) || rows(side).has(key); }

  // Returns false if the side has the key. Otherwise the next load() finds its rows, and its bytes must last until
  // then.
  bool request(size_t side, const StateStore::Key& key);
  Steps load(size_t side, WeightedOperator::Pause pause);
  // Changes a row of a cached key, and returns its new count.
  int64_t add_cached(const StateStore::Key& key, std::string_view row, int64_t weight);

  // Empties the caches that are full, unless they have other readers. Each call is followed by one of end_reading().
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
  };

  const JoinSpec& spec_;
  OrderedStore& stored_;
  const size_t most_cached_bytes_;  // Of each side. The rows that one batch of changes needs may exceed it.
  std::array<std::unique_ptr<Unstored>, 2> sides_;
  size_t readers_ = 0;
};
}  // namespace rs::weighted
