// The row program that is being built. It knows slots and steps, but no names.
#pragma once
#include <map>
#include <span>

#include "base/released/revision.h"
#include "operators/planning/row_properties.h"

namespace rs {
// For the columns that a compiler has named, what errors call them instead.
using ColumnLabels = std::map<std::string, std::string>;

rows::Expression text_constant(std::string_view text);
rows::Expression integer_constant(int64_t number);
inline rows::Expression column_value(const RowColumn& column) {
  return rows::column_expression(column.slot, column.name);
}

class ProgramBuilder : public RowProperties {
 public:
  rows::Slot compute(rows::Expression value);  // A plain column needs no step.
  rows::Slot apply(const char* function, const RowColumn& argument);
  const rows::Expression* expression_in(rows::Slot slot) const;  // Null unless the current program computes it.
  rows::Slot new_slot() { return program_.slots++; }
  void add_step(rows::Step step);
  uint32_t slots() const { return program_.slots; }
  size_t unnests() const;  // In the current program.
  rows::Slot write(rows::Write::Kind kind, std::span<const RowColumn> columns, CsvDialect dialect = kResultDialect);
  bool has_work() const { return has_work_; }  // The program must run even if its output is its input.
  void forget_work() { has_work_ = false; }    // An earlier verb has already done what the steps so far do.
  void warn(std::string note);                 // Adds it to `notes`, unless it is there already.

  const Rules* rules = &current_rules();  // Those of the job.
  std::vector<std::string> notes;         // Warnings that the result may not be what the user means.
  const ColumnLabels* labels = nullptr;   // Those of the current stage. They must outlive the builder.

 protected:
  // Returns the columns with the slots of the step that it adds.
  std::vector<RowColumn> parse_fixed(const rows::InputFormat& format, rows::Slot text, std::vector<RowColumn> columns);

  rows::Program program_;
  // By the index of a step. They are applied when the program is taken, because planning needs the real names.
  std::map<size_t, const ColumnLabels*> step_labels_;
  bool has_work_ = false;
};
}  // namespace rs
