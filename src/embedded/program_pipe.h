// A program that runs as one process for the whole stream, as two files: what is appended to its input goes to its
// stdin, what is read from its output comes from its stdout. The tasks before and behind it know no process. The
// output ends only when the program has exited well, so nothing of a failed one is taken for complete.
#pragma once
#include <memory>

#include "engine/graph.h"
#include "io/child.h"
#include "io/file.h"

namespace rs {
// The key of a payload that marks the failure of a program that runs as one process for the whole stream.
constexpr char kWholeStreamPayload[] = "rainstorm.whole_stream";

class ProgramPipe {
 public:
  static StatusOr<std::unique_ptr<ProgramPipe>> start(const ProgramSpec& spec, io::Children* children,
                                                      bool line_by_line = false, const ProgramLimits& limits = {});
  ~ProgramPipe();
  io::File* input();  // append waits while the pipe is full; kUnavailable: it reads no more
  io::File* output();
  void close_input();
  void kill();
  double cpu_seconds() const;  // when it has ended
  uint64_t spilled() const;    // when it has ended: bytes that its memory did not hold

 private:
  class Stream;
  class Input;
  class Output;
  ProgramPipe(const ProgramSpec& spec, std::unique_ptr<io::Child> child, bool refuses_nuls);
  ProgramSpec spec_;
  std::unique_ptr<io::Child> child_;
  std::unique_ptr<Input> input_;
  std::unique_ptr<Output> output_;
};
}  // namespace rs
