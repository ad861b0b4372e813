#include "operators/planning/program_builder.h"

#include "base/check.h"
#include "operators/planning/read_time.h"
#include "rows/time/pinned_zone.h"

namespace rs {
rows::Expression text_constant(std::string_view text) { return rows::constant_expression(rows::Value::of_text(text)); }
rows::Expression integer_constant(int64_t number) { return rows::constant_expression(rows::Value::of_integer(number)); }

void ProgramBuilder::add_step(rows::Step step) {
  if (auto* const filter = std::get_if<rows::Filter>(&step); filter != nullptr && weight_)
    rows::pin_zones(&filter->condition);
  if (auto* const each = std::get_if<rows::Compute>(&step); each != nullptr && weight_) rows::pin_zones(&each->value);
  if (labels != nullptr) step_labels_[program_.steps.size()] = labels;
  program_.steps.push_back(std::move(step));
  has_work_ = true;
}

size_t ProgramBuilder::unnests() const {
  return std::ranges::count_if(program_.steps,
                               [](const rows::Step& step) { return std::holds_alternative<rows::Unnest>(step); });
}

rows::Slot ProgramBuilder::compute(rows::Expression value) {
  if (const std::optional<rows::Slot> slot = rows::plain_column(value)) return *slot;
  note_formats_without_year(value, this);
  const rows::Slot slot = new_slot();
  add_step(rows::Compute{std::move(value), slot});
  return slot;
}

rows::Slot ProgramBuilder::apply(const char* function, const RowColumn& argument) {
  return compute(rows::call_expression(function, {column_value(argument)}));
}

const rows::Expression* ProgramBuilder::expression_in(rows::Slot slot) const {
  for (const rows::Step& step : program_.steps)
    if (const auto* found = std::get_if<rows::Compute>(&step); found && found->slot == slot) return &found->value;
  return nullptr;
}

std::vector<RowColumn> ProgramBuilder::parse_fixed(const rows::InputFormat& format, rows::Slot text,
                                                   std::vector<RowColumn> columns) {
  RS_CHECK(!format.is_open(), "the columns have positions");
  rows::Parse parse{.format = format, .from = text};
  for (uint32_t position = 0; position < columns.size(); ++position) {
    columns[position].slot = new_slot();
    parse.columns.push_back({.position = position, .mark = columns[position].mark, .slot = columns[position].slot});
  }
  program_.steps.emplace_back(std::move(parse));
  return columns;
}

rows::Slot ProgramBuilder::write(rows::Write::Kind kind, std::span<const RowColumn> columns, CsvDialect dialect) {
  rows::Write step{.kind = kind, .dialect = dialect, .slot = new_slot()};
  for (const RowColumn& column : columns) step.columns.push_back({column.name, column.slot});
  const rows::Slot slot = step.slot;
  program_.steps.emplace_back(std::move(step));
  return slot;
}

void ProgramBuilder::warn(std::string note) {
  if (std::ranges::count(notes, note) == 0) notes.push_back(std::move(note));
}
}  // namespace rs
