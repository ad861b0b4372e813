// What is known about the rows between two stages, besides their columns. It refers to values by their slots, so it
// survives renaming. After each stage the planner describes it by names, as an Edge.
#pragma once
#include <algorithm>
#include <utility>
#include <vector>

#include "operators/planning/named_columns.h"
#include "operators/planning/time_use.h"
#include "rows/program/program.h"

namespace rs {
class RowProperties {
 public:
  // The columns that the last `by` named, until a stage takes them. The planner refuses a `by` that none takes.
  const std::vector<RowColumn>& keys() const { return keys_; }
  void set_keys(std::vector<RowColumn> keys) { keys_ = std::move(keys); }
  std::vector<RowColumn> take_keys() { return std::exchange(keys_, {}); }

  // What `window` and `expire` have set, until a verb takes it. The planner refuses one that the next stateful verb
  // leaves behind, and ends no program in between, so the slot of the time stays valid.
  const std::optional<PendingWindow>& window() const { return window_; }
  void set_window(PendingWindow window) { window_ = std::move(window); }
  std::optional<PendingWindow> take_window() { return std::exchange(window_, {}); }
  std::optional<int64_t> expiry_micros() const { return expiry_micros_; }
  void set_expiry(int64_t micros) { expiry_micros_ = micros; }
  std::optional<int64_t> take_expiry() { return std::exchange(expiry_micros_, {}); }

  // The slot of each row's weight, if rows can be deleted. It is no column. It is the last value of a typed line, so a
  // verb that emits weighted rows sets it before pack() or read_results(), and any other text of the row lacks it.
  std::optional<rows::Slot> weight() const { return weight_; }
  void set_weight(std::optional<rows::Slot> slot) { weight_ = slot; }

  // A verb that follows event time marks the times in its result, after it has taken the program. No row that it emits
  // after announcing the watermark W has a value below W - `micros` in this slot (T7). A mark follows its value
  // through renaming and through pack(), and the planner drops it after a verb without OperatorTraits::passes_rows.
  void set_lag(rows::Slot slot, int64_t micros) { lags_[slot] = micros; }
  std::optional<int64_t> lag_of(rows::Slot slot) const {
    return lags_.contains(slot) ? std::optional(lags_.at(slot)) : std::nullopt;
  }
  // Marks the start or the end of a fixed window: all rows with the same value in this slot come in one epoch.
  void set_window_bound(rows::Slot slot) { window_bounds_.push_back(slot); }
  bool is_window_bound(rows::Slot slot) const { return std::ranges::count(window_bounds_, slot) > 0; }
  // A slot with that mark if the rows are the results of fixed windows, even if `select` has dropped its column.
  std::optional<rows::Slot> inherited_window() const {
    return window_bounds_.empty() ? std::nullopt : std::optional(window_bounds_.front());
  }
  void copy_time_marks(const RowProperties& earlier, rows::Slot from, rows::Slot to) {
    if (const std::optional<int64_t> lag = earlier.lag_of(from)) set_lag(to, *lag);
    if (earlier.is_window_bound(from)) set_window_bound(to);
  }
  void forget_time_marks() {
    lags_.clear();
    window_bounds_.clear();
  }

  // What the rows are, for messages and for the terminal.
  struct Facts {
    bool aggregated = false;  // They are, or derive from, the results of an aggregate.
    bool ranked = false;      // Their last column is the aggregate by which `top N` ranks them.
    size_t keys = 0;          // How many leading columns were the key of that aggregate.
  };
  Facts facts;
  rows::YearHint year_hint;
  std::vector<std::string> numeric_dates;  // See SourceTable.

 protected:
  std::vector<RowColumn> keys_;
  std::optional<rows::Slot> weight_;
  std::optional<PendingWindow> window_;
  std::optional<int64_t> expiry_micros_;
  std::map<rows::Slot, int64_t> lags_;
  std::vector<rows::Slot> window_bounds_;  // In the order in which they were marked. A slot may occur twice.
};
}  // namespace rs
