// The argument of RowBuilder::read_join().
//
// The joined row has the columns of the left input and then those of the right. A bare name refers to the left input if
// that has the column, and otherwise to the right. `left.column` and `NAME.column` always refer to one input.
#pragma once
#include <array>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "operators/planning/row_builder.h"

namespace rs {
constexpr const char* kLeftInputName = "left";

// What one input computes before the shuffle.
struct JoinInputProgram {
  rows::Program program = {};
  std::vector<rows::Slot> carried = {};  // The values that the stages after the join use.
  std::vector<std::string> labels = {};  // For each of them: the column or member that it holds.
};

struct RowJoin {
  struct Input {
    RowBuilder rows;
    std::vector<rows::Slot> results = {};  // The keys and the time.
    std::vector<std::string> used = {};    // The columns that the join names.
  };
  std::array<Input, 2> inputs;
  std::string right_name = {};
  bool is_named = false;                      // By `as`. Otherwise an ambiguous name causes a warning.
  std::vector<std::string> shared_keys = {};  // Keys with the same name on both sides appear only once.
  bool windowed = false;
  bool has_weights = false;  // Each line of the join ends with a weight.
  bool has_flag = false;     // Before any weight, it has a value that the first filters after the join read.

  // take_program() calls this. The join must then emit lines of InputFormat::Kind::kTyped: the start and the end of the
  // window if it has one, and the carried values of each input. An input that carries none contributes one null.
  // A copy of the builder may call it earlier; the last call counts.
  // `after` is the program that reads those lines, and begins with their Parse step. Whatever follows it uses
  // only the slots `results`.
  std::function<void(std::array<JoinInputProgram, 2> inputs, const rows::Program& after,
                     std::span<const rows::Slot> results)>
      complete = {};
};
}  // namespace rs
