// Finds out whether a program's output depends on where its input is cut into batches
// (docs/internals/design/programs.md#batch-programs).
//
// The program gets a sample of a batch whole, and then in pieces. Equal outputs pass. If they differ, both trials are
// repeated: a program that ever answers the same trial differently (a clock, a random number) passes too.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "engine/program/batch_process.h"

namespace rs {
class BorderCheck {
 public:
  // The program took `took_ns` to make `output` of `batch`, which is one or more whole lines. What the check needs of
  // them is copied. `program` and `children` must outlive it.
  BorderCheck(const ProgramSpec& program, io::Children* children, const std::vector<std::string_view>& batch,
              std::string_view output, int64_t took_ns, const ProgramLimits& limits = {});
  BorderCheck(const BorderCheck&) = delete;

  // A program that passes then gets the sample twice in one batch, which exposes one that remembers what it has seen.
  void try_repeated_lines() { tries_repeated_lines_ = true; }
  bool has_repeated_lines() const { return has_repeated_lines_; }  // It has passed all trials before that one.

  // True: nothing speaks against the program. False: call again at *wake. kBeyondLine: the borders change its output.
  StatusOr<bool> step(int64_t now_ns, std::span<char> buffer, io::Wake* wake);

 private:
  void cut_sample(int64_t whole_ns);
  StatusOr<bool> judge_whole(int64_t now_ns);
  bool judge_pieces();
  void repeat_sample();
  Status refusal() const;

  const ProgramSpec& program_;
  io::Children& children_;
  const ProgramLimits limits_;
  const uint64_t most_output_bytes_;  // of one process
  const int64_t patience_ns_;         // for one process
  std::string sample_;
  std::vector<std::string_view> pieces_;                     // of sample_
  std::optional<std::string> whole_output_, pieces_output_;  // of the first trial of each kind
  std::optional<size_t> piece_;                              // which one runs; none: the whole sample
  std::optional<BatchProcess> process_;
  std::string output_;                 // of the current trial
  bool tries_repeated_lines_ = false;  // That trial is still to come.
  bool has_repeated_lines_ = false;
  int repeats_ = 0;
  int64_t started_ns_ = 0, suspected_ns_ = 0, next_start_ns_ = 0;
};
}  // namespace rs
