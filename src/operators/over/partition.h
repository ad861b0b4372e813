// Computes the window functions of one key. It takes the rows in order, gives them back with their results as early as
// those are certain, and keeps only what later results need. Finite and live input differ only in the horizons.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "operators/over/ordered_rows.h"
#include "operators/over/sliding_frame.h"

namespace rs::over {
// Buffers that all partitions of a task share.
struct Workspace {
  rows::Arena arena;
  std::string text;
  // The typed values that are written instead of the results of some calls. It is empty, or has one for each call.
  std::vector<std::optional<std::string>> fixed_results;
};

class Partition {
 public:
  // With a Scratch, large frames move to disk. Each method may then make any holder of that Scratch spill.
  Partition(const OverSpec& spec, Scratch* scratch, EarlierRows* earlier = nullptr);

  void push(const Record& record, int64_t time, Workspace* work);  // The time matters only in event time.
  // Puts the first waiting row with its results into work->text, unless later rows could change them. See kAfterAllRows
  // for the horizon. It is kNoWatermark if nothing is known about later rows, and kEndOfTime if there are none.
  StatusOr<bool> next(int64_t horizon, Workspace* work);
  // After next() has returned false: the horizon at which it returns true without further rows, if a row is waiting.
  std::optional<int64_t> due() const { return due_; }
  std::optional<int64_t> first_waiting_time(Workspace* work);  // REQUIRES: the spec has `held_time`.
  int64_t last_time() const { return rows_.last_time(); }
  // The typed result of a call for the last row. REQUIRES: no row is waiting, and the call picks a value of its frame.
  std::string last_result(size_t call, Workspace* work);

  size_t bytes() const;
  uint64_t disk_bytes() const;
  Status spill();  // Frees nearly all its memory.
  Status write(PieceWriter* out);
  Status read(PieceReader& in);  // Into a new partition.
  // False if read() would not restore the spelling of all results.
  bool follows_from_rows() const;
  uint64_t written_bytes();  // These two are estimates.
  uint64_t signature_bytes() const;
  // Two partitions with equal signatures give equal results if they get the same further rows, although their earlier
  // rows may differ, also in number. REQUIRES: the spec sorts its rows, both follow from their rows, and any omitted
  // rows are the same.
  Status write_signature(PieceWriter* out);

 private:
  struct WrittenRows {
    uint64_t first = 0;
    std::vector<uint64_t> places;  // Before `first`, in ascending order.
  };

  WrittenRows written_rows();
  Status status() const;
  Status write_row(Workspace* work);
  rows::Value ranking(const WindowCall& call, const SlidingFrame& frame) const;

  const OverSpec& spec_;
  OrderedRows rows_;
  RowBuffer lines_;  // Of the waiting rows. The first of them is the current row.
  std::vector<SlidingFrame> frames_;
  uint64_t group_ = 0, first_peer_ = 0;  // Those of the last row that was written.
  std::optional<int64_t> due_;
};
}  // namespace rs::over
