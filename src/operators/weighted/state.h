// The state of every operator on weighted rows, and its entries in logs and snapshots
// (docs/internals/formats/changes.md).
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "engine/errors/row_errors.h"
#include "operators/aggregate/passive_state.h"
#include "operators/weighted/ordered_store.h"

namespace rs::weighted {
// Besides its rows, a key can have a value in each of these.
enum class Values : uint8_t { kCurrent, kHeld };

// These append an entry that makes the same change as OrderedStore::add(), StateStore::put() or StateStore::erase().
void put_rows_entry(std::string_view group, std::string_view row, int64_t weight, std::string* payload);
void put_value_entry(Values values, const StateStore::Entry& entry, std::string* payload);
void put_erasure_entry(Values values, std::string_view key, std::string* payload);

void put_errors_entry(const RowErrors& errors, std::string* payload);  // It replaces all errors.

// Lets an operator keep its rows in another order than that of their bytes in logs and snapshots.
class RowForm {
 public:
  virtual ~RowForm() = default;
  virtual std::string_view kept(std::string_view row) = 0;           // The result is valid until the next call.
  virtual std::string_view logged(std::string_view kept) const = 0;  // The reverse, as a part of its argument.
};

class WeightedState final : public aggregate::SteppedState {
 public:
  // The rows of a join's unstored sides (TaskSpec) are left out of what it folds and of its snapshots.
  explicit WeightedState(Scratch* scratch, uint32_t unstored_sides = 0)
      : scratch_(scratch),
        rows_(scratch),
        values_{StateStore(scratch), StateStore(scratch)},
        unstored_sides_(unstored_sides) {}

  void keep_rows_in(RowForm* form) { form_ = form; }  // REQUIRES: the state is empty.
  std::string_view logged_row(std::string_view kept) const { return form_ != nullptr ? form_->logged(kept) : kept; }
  OrderedStore& rows() { return rows_; }
  StateStore& values(Values which) { return values_[static_cast<size_t>(which)]; }
  RowErrors& errors() { return errors_; }  // Those of the rows that would have reached the operator (R9).
  const RowErrors& errors() const { return errors_; }
  // Logs the errors as final, so that the logs of several tasks fold to a state that has stopped (I2).
  void stop(std::string* payload);
  Status make_room();
  std::unique_ptr<WeightedState> copy();  // See StatefulOperator for these two.
  void take_over(WeightedState* former);
  std::string stored_entries(std::string_view payload) const;  // Those that fold() does not leave out.

  Status fold(std::string_view payload) override;
  bool share_with(AggregateState* empty) override;
  size_t keys() const override;
  size_t bytes() const override { return rows_.bytes() + values_[0].bytes() + values_[1].bytes(); }

 private:
  StatusOr<bool> visit_step(const Groups& sink) const override;
  bool stores(std::string_view row) const;

  Scratch* const scratch_;
  // A snapshot moves their cursors.
  mutable OrderedStore rows_;
  mutable std::array<StateStore, 2> values_;
  mutable size_t snapshot_part_ = 0;
  RowErrors errors_;
  bool has_final_errors_ = false;
  RowForm* form_ = nullptr;
  const uint32_t unstored_sides_;
};
}  // namespace rs::weighted
