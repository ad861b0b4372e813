// Finds the lines of a batch on which a program fails, by halving (E15,
// docs/internals/design/programs.md#finding-a-bad-line). Pure: the caller runs the program on input() and reports how
// that ended.
//
// Pieces come in the order of the batch, and a piece that has succeeded is never run again. Between pieces come probes,
// which tell a bad line from an outage. A line is blamed only if the program processes another line, the witness,
// between every two of its failures.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
constexpr int kProgramTries = 4;
// A program that has processed no line, and has failed on this many, is considered broken.
constexpr uint64_t kUnprovenLines = 8;

// What a task knows about its program across batches and restarts.
struct ProgramHistory {
  std::string good_line;  // The witness: the last line that was processed, or empty.
  uint8_t unproven = 0;   // The number of lines that were blamed without a witness.

  void passed(std::string_view lines);
  // For the task log. The result is empty if there is nothing to keep, and omits a long witness.
  std::string encode() const;
  static ProgramHistory decode(std::string_view bytes);
};

class Bisection {
 public:
  using LaterLines = std::function<std::string()>;  // Returns whole lines that follow the batch, if any have arrived.
  // `batch` is one or more whole lines, on which the program has failed. `history` outlives the search.
  Bisection(std::string batch, ProgramHistory* history, LaterLines later_lines = nullptr);
  Bisection(const Bisection&) = delete;

  bool done() const { return pieces_.empty(); }
  // Valid until the next call of succeeded() or failed(). Only a probe may be empty.
  std::string_view input() const { return is_probe() ? probes_.back() : pieces_.back(); }
  bool is_probe() const { return !probes_.empty(); }  // The caller discards the output and the effects of a probe.
  size_t offset_of(std::string_view piece) const;

  void succeeded();
  // After kBroken and kUnproven, the search continues with another round of probes.
  enum class Finding {
    kNothingYet,
    kPoison,    // The input of this run is one line, which is to be quarantined.
    kBroken,    // The program fails on everything, at least for now.
    kUnproven,  // It accepts empty input, but has failed on the few lines that exist. Either may be at fault.
  };
  Finding failed();
  void blame_unproven();                // After kUnproven: stops looking for a witness.
  std::string describe_outage() const;  // After kBroken or kUnproven: completes "exit 1, ...".

 private:
  bool halve();
  void start_probes();
  void sample_probes();
  Finding probe_failed();

  const std::string batch_;
  ProgramHistory& history_;
  const LaterLines later_lines_;
  std::vector<std::string_view> pieces_;  // The next one is at the back.
  std::vector<std::string> probes_;       // Likewise.
  bool sampled_ = false;                  // The probes are lines of the input, because the witness has failed.
  bool accepts_empty_ = false;
  uint64_t sampled_lines_ = 0;  // The number of lines that the last sample was drawn from.
  int failures_ = 0;            // Of the next piece, since a probe last failed.
};
}  // namespace rs
