// Finds the lines of a batch on which a program fails, by halving (E15, docs/design/0036-quarantine.md). Pure: the
// caller runs the program on input() and reports how that ended. Pieces come in the order of the batch.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
constexpr int kProgramTries = 4;
constexpr int kPoisonInARow = 100;  // After so many lines the program has to show that it still works.
// If it does not, its error contains this marker. The marker is part of the protocol between nodes: a process report
// has no field for this case, and leaders of released versions search for it. Do not reword it.
constexpr char kFailsOnAllLines[] = " lines in a row, so no line is to blame";

struct ProgramHistory {   // It spans batches, since those of a live job are short.
  std::string good_line;  // The last one that passed; empty if none has.
  int poison_in_a_row = 0;
  void passed(std::string_view lines);
};

class Bisection {
 public:
  // `batch` is one or more whole lines, on which the program has failed. `history` outlives the search.
  Bisection(std::string batch, ProgramHistory* history);
  Bisection(const Bisection&) = delete;

  bool done() const { return pieces_.empty() && !probe_; }
  std::string_view input() const { return probe_ ? *probe_ : pieces_.back(); }
  // A probe tells a broken program from bad lines. Its output is not part of the result.
  bool is_probe() const { return probe_.has_value(); }
  size_t offset_of(std::string_view piece) const;

  void succeeded();
  enum class Finding {
    kNothingYet,
    kPoison,  // The input of this run is one line, which is to be quarantined.
    kBroken,  // The program fails whatever it gets.
  };
  Finding failed();

 private:
  bool halve();

  const std::string batch_;
  std::vector<std::string_view> pieces_;  // The next one is at the back.
  std::optional<std::string_view> probe_;
  ProgramHistory& history_;
  int failures_ = 0;  // of input()
};
}  // namespace rs
