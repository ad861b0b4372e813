// What an operator produces in an epoch: lines for its chain, and entries for its log.
#pragma once
#include <string>
#include <vector>

#include "engine/task/chunk.h"
#include "engine/task/chunk_router.h"
#include "format/text/buffer.h"
#include "io/runner.h"

namespace rs::joins {
class EpochOutput {
 public:
  explicit EpochOutput(Chain* chain) : chain_(chain) {}

  // The caller appends the text of a line, and then calls end_line().
  TextBuffer& line() { return lines_; }
  void end_line() {
    lines_.push_back('\n');
    if (lines_.size() >= kChunkBytes) flush_lines();
  }
  // Emits typed rows after the lines so far. `bytes` is their size, which counts towards the step.
  void emit_block(std::string_view lines, const TypedRows& rows, size_t bytes);
  std::string* entry();  // The caller appends one whole entry.

  // True if run() should return, so that the task can pass on what has been emitted.
  bool is_step_full() const { return step_bytes_ >= kStepBytes; }
  void count_dropped(size_t bytes) { step_bytes_ += bytes; }  // Lines that were made, but not emitted, fill it too.
  // The result of run(), which includes any error of the chain.
  StatusOr<bool> end_step(const StatusOr<bool>& done, Epoch epoch, io::Wake* wake);

  const std::vector<Chunk>& changes() const { return changes_; }
  void clear_changes() { changes_.clear(); }
  void drop_lines() {  // Those that have not been emitted, and any error of the chain.
    lines_.clear();
    status_ = Ok();
  }

 private:
  static constexpr size_t kStepBytes = size_t{2} << 20;
  void flush_lines();

  Chain* const chain_;
  TextBuffer lines_;
  size_t step_bytes_ = 0;
  Status status_;
  std::vector<std::string> payloads_;
  std::vector<Chunk> changes_;
};
}  // namespace rs::joins
