// Decides left rows against the complete right input, for a join that JoinSpec::waits_for_right().
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operators/join/epoch_output.h"
#include "operators/join/join_state.h"
#include "operators/join/range_index.h"
#include "rows/program/runner.h"

namespace rs::joins {
// A semi or anti join needs only one match, so it tests more and more pairs of the undecided rows in rounds.
class Matcher final : private rows::RowReceiver {
 public:
  // The arguments must outlive the matcher. `ranges` is the index of the right side.
  Matcher(const JoinSpec& spec, JoinState* state, RangeIndex* ranges, EpochOutput* out);

  void add(std::string_view key, std::string_view values);  // Both must stay valid until run() has returned true.
  void add_copies(std::string_view key, std::string_view records);
  bool empty() const { return rows_.empty(); }
  // All rows of one run() pass a page together, so more of them are collected if pages must be read from the disk.
  bool is_full() const {
    return rows_.size() >= (state_.pages(kRightSide).most_pages() > 1 ? kMostRowsWithPages : kMostRows);
  }

  // Emits the results of the added rows, and forgets them. Returns false if the step is full. It must then be called
  // again before a row is added.
  StatusOr<bool> run();

 private:
  static constexpr size_t kMostRows = 1024, kMostRowsWithPages = 32768, kFirstRoundPairs = 4, kRoundGrowth = 8;

  struct Row {
    StateStore::Key key;
    std::string_view values;
    uint32_t page = 0;
    size_t passed = 0;  // Of that page: a number of bytes, or with `is_indexed` a number of candidates.
    bool is_indexed = false, has_match = false, is_exhausted = false;
  };
  struct Pair {
    size_t begin = 0, end = 0;  // In pair_lines_, with the line feed.
    Row* row = nullptr;
    bool holds = false;
  };

  void offer_pairs(Row* row);
  bool offer_candidates(Row* row, const StateStore::Entry& page);
  void add_pair(Row* row, std::string_view right);
  void test_pairs();
  void run_condition(std::string_view lines);
  void emit(std::string_view line);
  Status take(const rows::RowBatch& batch) override;
  Status refuse(std::string_view line, const Status& why) override;

  const JoinSpec& spec_;
  JoinState& state_;
  RangeIndex& ranges_;
  EpochOutput& out_;
  std::optional<rows::Runner> condition_;
  std::string flag_;      // The last cell of a pair that has to be tested, with the line feed.
  std::string no_match_;  // What follows the values of a left row that is emitted alone.

  std::vector<Row> rows_;
  rows::Arena copies_;
  std::vector<Row*> undecided_;  // At the start of the round.
  size_t offered_ = 0;           // So many of them have had their turn.
  size_t round_pairs_ = 0;       // The most pairs of one row in this round. It is 0 before the first.

  TextBuffer pair_lines_;
  std::vector<Pair> pairs_;
  size_t tested_ = 0;  // The results of the condition come in order, and belong to the pairs from here on.
  bool has_refused_ = false;
  std::vector<std::string_view> candidates_;
};
}  // namespace rs::joins
