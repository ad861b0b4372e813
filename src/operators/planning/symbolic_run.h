// Evaluates a program symbolically: each slot gets a hash of how it is computed from the line. The numbers of the slots
// and the names in errors do not matter, so the hashes of different programs can be compared.
#pragma once
#include <cstdint>
#include <vector>

#include "rows/program/program.h"

namespace rs {
uint64_t mixed_hashes(uint64_t first, uint64_t second);

// The lines at some point of a path: how each is computed, and which of them exist.
struct SymbolicLines {
  uint64_t line = 0, rows = 0;
};

class SymbolicRun {
 public:
  SymbolicRun(rows::Program program, const SymbolicLines& input);

  uint64_t rows() const { return rows_; }
  uint64_t value(rows::Slot slot) const { return values_.at(slot); }

 private:
  uint64_t evaluate(rows::Expression& expression) const;
  void run(rows::Filter& filter);
  void run(rows::Compute& compute);
  void run(rows::Parse& parse);
  template <class Step>
  void run(Step& step);

  uint64_t rows_;
  std::vector<uint64_t> values_;
};
}  // namespace rs
