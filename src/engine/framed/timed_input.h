// The state of an operator that follows event time: its keys, and the lines that the watermark has yet to pass.
//
// Inside the engine, each line of such an operator begins with three numbers, each followed by a space: its time in
// microseconds, its partition, and its position there. They are removed when the line is sent to the process.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "engine/framed/keyed_state.h"
#include "engine/task/chunk.h"
#include "engine/time/row_queue.h"

namespace rs::framed {
// The result's line is what follows the numbers. A line without them is returned whole, with the time zero.
TimedRow parse_timed_line(std::string_view line);
int64_t floor_to_ms(int64_t micros);

class TimedState final : public AggregateState {
 public:
  explicit TimedState(Scratch* scratch) : keyed_(scratch), waiting_(scratch) {}
  KeyedState* keyed() { return &keyed_; }

  Status fold(std::string_view payload) override;
  Status restore_progress(const TimeProgress& progress) override { return waiting_.drop_before(progress.lowest()); }
  void finals(const Lines&) override {}
  void track_changes(bool) override {}
  void take_changed(const Lines&) override {}
  void snapshot(const Groups& sink) const override;
  StatusOr<bool> snapshot_step(const Groups& sink) override;
  bool share_with(AggregateState* empty) override;
  size_t keys() const override { return keyed_.keys(); }
  size_t bytes() const override { return keyed_.bytes() + waiting_.bytes(); }
  size_t entry_bytes(std::string_view payload) const override;

  // Adds the lines of a keyed chunk, and appends to *log the entries of those that must wait for a later watermark.
  // It leaves out the lines for which `drops` returns true.
  Status add(const Chunk& chunk, int64_t watermark, std::string* log,
             const std::function<bool(const TimedRow&)>& drops = nullptr);

  struct Slice {
    std::vector<Chunk> chunks = {};  // Keyed, and in the order of time.
    int64_t last_micros = 0;         // Of the last line, if there is one.
    bool is_last = false;            // No further line is due.
  };
  // Removes the next lines that the watermark has passed, up to a few MiB. Call it until the result is the last.
  StatusOr<Slice> take_slice(Epoch epoch, int64_t watermark);

 private:
  KeyedState keyed_;
  mutable RowQueue waiting_;        // Reading it for a snapshot moves a cursor.
  bool has_visited_lines_ = false;  // In the running snapshot.
};
}  // namespace rs::framed
