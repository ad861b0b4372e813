// An aggregate of the rows in a frame that only moves forward: rows leave in the order in which they were added.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/check.h"
#include "operators/over/pieces.h"
#include "operators/over/spec.h"
#include "rows/value/arena.h"
#include "rows/value/value.h"

namespace rs {
class Scratch;
}

namespace rs::over {
// The arguments of a row that has passed the filter. They are valid during the call that receives them.
struct FrameRow {
  uint64_t index = 0;
  rows::Value value = {}, rank = {};
  rows::Arena* arena = nullptr;
};

// The value of the result depends only on the rows that are in the frame, and not on those that have left it. A moving
// frame is therefore restored by adding its rows again.
class FrameAggregate {
 public:
  virtual ~FrameAggregate() = default;
  virtual void add(const FrameRow& row) = 0;
  virtual void remove(const FrameRow& row) = 0;
  // True if further rows cannot change the result. They are then withheld until a row has been removed.
  virtual bool is_full() const { return false; }
  virtual bool lacks_row() const { return false; }  // The frame has no n-th row.
  // The value refers to the state or to the arena. nullopt: the frame has both durations and plain numbers.
  virtual std::optional<rows::Value> result(rows::Arena* arena) = 0;
  virtual size_t bytes() const = 0;  // An estimate.

  // An aggregate that keeps many values moves them to its Scratch, if it has one.
  virtual void spill() {}  // It does so now.
  virtual uint64_t disk_bytes() const { return 0; }
  virtual Status status() { return Ok(); }  // After an error, its results mean nothing.

  // False if a row that has left a moving frame may still affect how the result is spelled.
  virtual bool follows_from_rows() const { return true; }

  // These three are used only if the frame has no start, so that no row is ever removed, or if this is true.
  virtual bool can_write_moving_frame() const { return false; }
  virtual void write(PieceWriter* out) = 0;
  virtual bool read(PieceReader& in) = 0;  // Into an empty aggregate. Returns false if the bytes are malformed.
  virtual void write_signature(PieceWriter* out) { write(out); }  // It may omit what no result depends on.
};

// The call must outlive the result.
std::unique_ptr<FrameAggregate> make_frame_aggregate(const WindowCall& call, Scratch* scratch);

// Serves a state such as stats::RemovableSum.
template <class Removable>
class RemovingFrame final : public FrameAggregate {
 public:
  explicit RemovingFrame(Aggregation::Kind kind) : state_(kind) {}
  static std::unique_ptr<FrameAggregate> make(const WindowCall& call, Scratch*) {
    return std::make_unique<RemovingFrame>(call.aggregate()->kind);
  }

  void add(const FrameRow& row) override { state_.add(row.value, 1); }
  void remove(const FrameRow& row) override { RS_CHECK(state_.add(row.value, -1), "the row has been added"); }
  std::optional<rows::Value> result(rows::Arena*) override { return state_.result(); }
  size_t bytes() const override { return sizeof *this + state_.heap_bytes(); }
  bool can_write_moving_frame() const override { return true; }
  void write(PieceWriter* out) override { state_.write(out->next()); }
  bool read(PieceReader& in) override { return state_.read(in.next()); }
  void write_signature(PieceWriter* out) override {
    if constexpr (requires { state_.write_signature(out->next()); })
      state_.write_signature(out->next());
    else
      write(out);
  }

 private:
  Removable state_;
};

// See AggregateMethod::for_frames.
std::unique_ptr<FrameAggregate> make_frame_extreme(const WindowCall& call, Scratch* scratch);
std::unique_ptr<FrameAggregate> make_frame_quantile(const WindowCall& call, Scratch* scratch);
std::unique_ptr<FrameAggregate> make_frame_values(const WindowCall& call, Scratch* scratch);
}  // namespace rs::over
