// What the stateless operators share for making new lines.
#pragma once
#include <string_view>

#include "engine/batch.h"
#include "engine/selection.h"
#include "format/text/buffer.h"
#include "format/text/scan.h"

namespace rs {
// Calls f(text) -> Status for pieces of complete lines, small enough that what is made of one fits into memory.
template <class F>
Status for_each_piece(const Batch& batch, F&& f) {
  constexpr size_t kPieceBytes = size_t{64} << 10;
  for (const Run& run : batch.runs) {
    for (std::string_view rest = text_of(batch, run); !rest.empty();) {
      const size_t size = rest.size() <= kPieceBytes ? rest.size() : line_end(rest, kPieceBytes);
      RS_RETURN_IF_ERROR(f(rest.substr(0, size)));
      rest.remove_prefix(size);
    }
  }
  return Ok();
}

// Collects the output of an operator that makes one line of each line, and hands on the keys as they are.
class LineOutput {
 public:
  TextBuffer text;
  void begin() { text.clear(), keys_done_ = 0; }
  void skip() { ++keys_done_; }  // a line that gives none; all before it has been emitted
  bool full() const { return text.size() >= kFullBytes; }
  Status emit(const Batch& in, Emitter& out);  // what was collected; `text` holds complete lines

 private:
  static constexpr size_t kFullBytes = size_t{1} << 20;
  size_t keys_done_ = 0;
};
}  // namespace rs
