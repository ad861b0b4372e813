// An aggregate from which values can be deleted. One object serves all groups in turn.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "operators/aggregate/stats/specs.h"
#include "operators/weighted/ordered_store.h"
#include "rows/value/arena.h"

namespace rs::weighted {
// The rows of the present group. Each aggregate begins its own rows with a prefix.
class GroupRows {
 public:
  virtual ~GroupRows() = default;
  virtual int64_t add(std::string_view row, int64_t weight) = 0;  // Returns the new count.
  virtual OrderedStore::Cursor& seek(std::string_view from) = 0;
  virtual int64_t step_back(std::string* row) = 0;     // See OrderedStore.
  virtual bool only_appends() const { return false; }  // True if no weight of the input is negative.
  virtual bool pairs_lists() const { return false; }   // See WeightedStats.
};

class GroupAggregate {
 public:
  virtual ~GroupAggregate() = default;
  // It may leave its rows to that aggregate of the same stage, which gets each change first.
  virtual void share_with(const GroupAggregate& /*earlier*/) {}
  // What it keeps beside its rows. A reader that is at its end stands for an empty group.
  virtual void read(ByteReader& in) = 0;
  virtual void write(std::string* out) const = 0;
  // `order` is the value of Aggregation::order. Returns false if the value is known not to be there.
  virtual bool add(const rows::Value& value, const rows::Value& order, int64_t weight, rows::Arena* arena) = 0;
  virtual std::optional<rows::Value> result(rows::Arena* arena) = 0;  // See stats::Aggregate.
};

// Serves a state such as stats::RemovableSum.
template <class Removable>
class RemovingGroup final : public GroupAggregate {
 public:
  explicit RemovingGroup(Aggregation::Kind kind) : state_(kind) {}
  static std::unique_ptr<GroupAggregate> make(const Aggregation& aggregation, size_t, GroupRows*) {
    return std::make_unique<RemovingGroup>(aggregation.kind);
  }

  void read(ByteReader& in) override { state_.read(in); }
  void write(std::string* out) const override { state_.write(out); }
  bool add(const rows::Value& value, const rows::Value&, int64_t weight, rows::Arena*) override {
    return state_.add(value, weight);
  }
  std::optional<rows::Value> result(rows::Arena*) override { return state_.result(); }

 private:
  Removable state_;
};

// See AggregateMethod::for_weights.
std::unique_ptr<GroupAggregate> make_group_extreme(const Aggregation& aggregation, size_t number, GroupRows* rows);
std::unique_ptr<GroupAggregate> make_group_extreme_in_one_unit(const Aggregation& aggregation, size_t number,
                                                               GroupRows* rows);
std::unique_ptr<GroupAggregate> make_group_list(const Aggregation& aggregation, size_t number, GroupRows* rows);
std::unique_ptr<GroupAggregate> make_group_distinct(const Aggregation& aggregation, size_t number, GroupRows* rows);
std::unique_ptr<GroupAggregate> make_group_quantile(const Aggregation& aggregation, size_t number, GroupRows* rows);
std::unique_ptr<GroupAggregate> make_group_exact_quantile(const Aggregation& aggregation, size_t number,
                                                          GroupRows* rows);
// Gives `inner` one value for each text of Aggregation::order. `number` differs from that of `inner`.
std::unique_ptr<GroupAggregate> with_distinct_values(std::unique_ptr<GroupAggregate> inner, size_t number,
                                                     GroupRows* rows);
}  // namespace rs::weighted
