// The frame of one call, as it moves over the rows of one key. Each row enters and leaves it at most once,
// unless a bound follows the calendar: a month before March 30 at 01:00 is earlier than a month before March 29 at
// 23:00. The frame is then built again, which happens a few times in a month at most.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/watermark.h"
#include "operators/over/frame_aggregate.h"
#include "operators/over/ordered_rows.h"
#include "operators/over/spec.h"

namespace rs::over {
// A horizon H says that all rows of the key with times before H are known. Only kEndOfTime reaches this one.
constexpr int64_t kAfterAllRows = kEndOfTime / 2;

class SlidingFrame {
 public:
  SlidingFrame(const OverSpec& spec, const WindowCall& call, Scratch* scratch);  // They must outlive it.

  // Moves to the frame of this row, as far as the rows are known. Returns the horizon at which the frame is complete if
  // no further row comes before it, or kNoWatermark if it already is. The arena is cleared along the way.
  int64_t move_to(uint64_t row, OrderedRows* rows, rows::Arena* arena);
  uint64_t end() const { return end_; }
  uint64_t first_needed_row() const;  // UINT64_MAX if it will read none.

  // Appends the typed result of the aggregate. Returns false if the frame has both durations and plain numbers.
  bool put_result(uint64_t row, OrderedRows* rows, rows::Arena* arena, std::string* out);
  size_t bytes() const { return sizeof *this + result_.size() + (aggregate_ ? aggregate_->bytes() : 0); }

  FrameAggregate* aggregate() const { return aggregate_.get(); }  // A ranking function has none.

  // True if write() includes the aggregate. Otherwise that is restored from the rows of the frame.
  bool writes_aggregate(const OrderedRows& rows) const;
  // The rows at which a restored frame begins to read, if it can do without those in between.
  std::optional<std::array<uint64_t, 2>> places(const OrderedRows& rows) const;
  void write(const OrderedRows& rows, PieceWriter* out) const;
  bool read(PieceReader& in, OrderedRows* rows);                // Returns false if the bytes are malformed.
  void write_signature(uint64_t rows, PieceWriter* out) const;  // Its places are counted back from `rows`.

 private:
  uint64_t seek(const Bound& bound, bool is_end, uint64_t from, uint64_t row, OrderedRows* rows, rows::Arena* arena);
  void rewind_if_needed(uint64_t row, OrderedRows* rows, rows::Arena* arena);
  int64_t completed_at(uint64_t row, OrderedRows* rows, rows::Arena* arena) const;
  void change(uint64_t row, bool adds, OrderedRows* rows, rows::Arena* arena);
  bool is_full() const { return aggregate_ && aggregate_->is_full(); }
  bool is_settled() const { return is_full() && !call_.start.is_bounded(); }

  const OverSpec& spec_;
  const WindowCall& call_;
  Scratch* const scratch_;
  std::unique_ptr<FrameAggregate> aggregate_;
  // The frame is [start_, end_), and the aggregate has been offered the rows [start_, added_).
  uint64_t start_ = 0, added_ = 0, end_ = 0;
  uint64_t earliest_start_ = 0;  // If the start has a limit: no later frame begins before this row.
  std::string result_;
  bool has_result_ = false;  // The aggregate has not changed since result_ was written.
};
}  // namespace rs::over
