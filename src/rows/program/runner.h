// Runs a program over lines, a batch of rows at a time.
#pragma once
#include <cstdint>
#include <memory>
#include <string_view>

#include "base/status.h"
#include "format/partition_clock.h"
#include "format/typed_rows.h"
#include "rows/program/program.h"
#include "rows/vector/columns.h"

namespace rs::rows {
// Borrowed: valid until the call that receives it returns.
struct RowBatch {
  const Columns& slots;  // slots[kLineSlot][row] is the line from which the row was made.
  Selected rows;         // In the order of the input. Never empty.
  Arena* arena = nullptr;
};

class RowReceiver {
 public:
  virtual ~RowReceiver() = default;
  virtual Status take(const RowBatch& batch) = 0;
  // Called once for a line that a step refuses, with a view into the input. None of that line's rows is passed on.
  // It is also called, with kLateRow, for a line that has late rows. The other rows of that line are passed on.
  virtual Status refuse(std::string_view line, const Status& why) = 0;
  // The clock for an EventTime step. A receiver in a task returns Emitter::clock(). It must be the same for all lines
  // between two calls of Runner::flush().
  virtual PartitionClock* clock() { return nullptr; }
};

// The rows and refusals of a line do not depend on its neighbours (E3). One runner serves one task.
class Runner {
 public:
  explicit Runner(const Program& program);  // The program must outlive the runner.
  ~Runner();
  // `lines` are complete lines, each with its line feed. They are processed when a batch is full, and by flush(), and
  // must stay valid until then. After an error the runner is empty and can be used again.
  Status add(std::string_view lines, RowReceiver& to);
  Status flush(RowReceiver& to);
  // From now on, the lines stand for these rows, unless they are null. REQUIRES: the runner is empty, and
  // typed_paths() accepts the program, or weighted_paths() if they have weights.
  void read_from(const TypedRows* typed);
  void pass_null_times();  // The EventTime step, if there is one, no longer refuses a row whose time is null.

 private:
  class State;
  std::unique_ptr<State> state_;
};
}  // namespace rs::rows
