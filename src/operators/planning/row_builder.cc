#include "operators/planning/row_builder.h"

#include <algorithm>

#include "base/check.h"
#include "operators/planning/error_names.h"

namespace rs {
using FormatKind = rows::InputFormat::Kind;

RowBuilder::RowBuilder(bool multiline) {
  multiline_ = multiline;
  read_record(rows::kLineSlot);
}

// Makes all columns come from the record in `text`, which has been checked before.
void RowBuilder::read_record(rows::Slot text) {
  RS_CHECK(record_.has_value(), "the rows are unchanged records");
  record_->text = text;
  qualified_.hidden.clear();
  if (!record_->format) {
    columns_ = {};
    columns_.push_back({.name = "line", .slot = multiline_ ? new_slot() : text, .type = rows::Type::kText});
    if (!multiline_) return;
    program_.steps.emplace_back(
        rows::Compute{rows::call_expression(
                          "replace", {rows::column_expression(text, "line"), text_constant("\v"), text_constant("\n")}),
                      columns_[0].slot});
  } else if (record_->format->is_open()) {
    RS_CHECK(objects_.size() == 1, "an unchanged record is one object");
    objects_[0].text = text;
  } else {
    reads_checked_ |= program_.steps.empty();
    columns_ = NamedColumns(parse_fixed(*record_->format, text, columns()));
  }
}

void RowBuilder::read_source(const rows::InputFormat& format, std::vector<RowColumn> columns, SampledNames sample) {
  program_ = {};
  step_labels_.clear();
  packed_ = false;
  facts = {};
  keys_.clear();
  join_.reset();
  weight_.reset();
  forget_time_marks();
  set_names({}, std::move(columns));
  if (format.is_open()) objects_.push_back({.format = format, .sample = std::move(sample)});
  record_ = Record{.format = format};
  source_format_ = format.kind;
  dialect_ = format.dialect;
  has_work_ = reads_checked_ = from_lines_ = false;
  read_record(rows::kLineSlot);
}

// A record travels as its text and is parsed again, so that its values do not depend on where tasks begin.
std::vector<rows::Slot*> RowBuilder::packed_slots() {
  std::vector<rows::Slot*> slots;
  if (record_) {
    slots.push_back(&record_->text);
  } else {
    add_slots(&objects_, &columns_, &qualified_, &slots);
  }
  for (RowColumn& key : keys_) slots.push_back(&key.slot);
  for (rows::Slot& bound : window_bounds_)
    if (std::ranges::none_of(slots, [&](const rows::Slot* slot) { return *slot == bound; })) slots.push_back(&bound);
  if (weight_) slots.push_back(&*weight_);
  return slots;
}

// Reads what pack() has written, and moves each mark to the new slots of its value.
void RowBuilder::read_packed() {
  const std::vector<rows::Slot*> slots = packed_slots();
  const RowProperties earlier = *this;
  std::vector<rows::Slot> from, to;
  for (const rows::Slot* slot : slots) from.push_back(*slot);
  read_typed(slots);
  for (const rows::Slot* slot : slots) to.push_back(*slot);
  forget_time_marks();
  for (size_t i = 0; i < from.size(); ++i) copy_time_marks(earlier, from[i], to[i]);
}

rows::Slot RowBuilder::pack() {
  packed_ = true;
  if (packs_as_record()) return record_->text;
  // The record still has the array that was unnested, and a copy of it for each element would take quadratic space.
  if (unnests() > 0 && objects_.size() == 1 && objects_[0].format.kind == FormatKind::kJson &&
      objects_[0].inputs.empty()) {
    objects_[0].text = json(declared_columns() != nullptr);
    objects_[0].step.reset();
  }
  std::vector<RowColumn> values;
  for (const rows::Slot* slot : packed_slots()) values.push_back({.slot = *slot});
  return write(rows::Write::Kind::kTyped, values);
}

void RowBuilder::read_typed(std::span<rows::Slot* const> slots) {
  RS_CHECK(program_.steps.empty() && !slots.empty(), "typed lines are the input of a program");
  const std::vector<RowColumn> values =
      parse_fixed({.kind = FormatKind::kTyped, .width = static_cast<uint32_t>(slots.size())}, rows::kLineSlot,
                  std::vector<RowColumn>(slots.size()));
  for (size_t i = 0; i < slots.size(); ++i) *slots[i] = values[i].slot;
  reads_checked_ = true;
}

rows::Program RowBuilder::take_program(std::span<const rows::Slot> results) {
  rows::Program program = std::exchange(program_, {});
  for (const auto& [index, of_step] : std::exchange(step_labels_, {}))
    rename_in_errors(*of_step, &program.steps.at(index));
  rows::prune(&program, results);
  if (join_) complete_join(&program, results);
  if (std::exchange(reads_checked_, false)) {
    RS_CHECK(!program.steps.empty(), "pruning keeps a parser");
    if (std::get<rows::Parse>(program.steps.front()).columns.empty()) program.steps.erase(program.steps.begin());
  }
  const rows::Parse* first = program.steps.empty() ? nullptr : std::get_if<rows::Parse>(&program.steps.front());
  if (source_format_)
    parsed_input_ = first != nullptr && source_format_ == first->format.kind && first->from == rows::kLineSlot;
  source_format_.reset();
  has_work_ = false;
  for_each_object(&objects_, [](Object& object) { object.step.reset(); });
  const bool packed = std::exchange(packed_, false), is_record = packs_as_record();
  if (!packed || is_record) forget_time_marks();
  if (!packed) return program;
  if (!is_record) read_packed();
  if (record_) read_record(is_record ? rows::kLineSlot : record_->text);
  return program;
}

void RowBuilder::read_results(std::vector<RowColumn> columns, size_t keys) {
  RS_CHECK(keys <= columns.size(), "the keys are columns");
  facts = {.aggregated = true, .ranked = keys > 0 && keys < columns.size(), .keys = keys};
  if (!from_lines_) dialect_ = kResultDialect;
  keys_.clear();
  select(std::move(columns));
  read_typed(packed_slots());
}

void RowBuilder::read_union(std::vector<RowColumn> columns, const RowBuilder& right) {
  if (from_lines_ || facts.aggregated) dialect_ = right.dialect_;
  const bool same_width = columns.size() == columns_.size() && columns.size() == right.columns_.size();
  facts = {.aggregated = facts.aggregated && right.facts.aggregated,
           .ranked = facts.ranked && right.facts.ranked && same_width};

  from_lines_ &= right.from_lines_;
  select(std::move(columns));
  read_typed(packed_slots());
}

// Text has no types, so changed rows become records of the format in which they were written.
void RowBuilder::read_lines_from(rows::Slot text) {
  if (!record_ && is_open()) {
    SampledNames sample{.complete = objects_.size() == 1 && objects_[0].sample.complete && columns_.empty()};
    if (!accepts_any_name()) sample.names = known_names();
    sample.types = declared_columns();
    objects_ = {{.format = {}, .sample = std::move(sample)}};
    columns_ = {};
    record_ = Record{.format = rows::InputFormat{}};
  } else if (!record_) {
    // Without quotes, a tab within a value would shift the later cells.
    const uint32_t width = dialect_.quote == '\0' && columns_.size() > 1 ? static_cast<uint32_t>(columns_.size()) : 0;
    record_ = Record{.format = rows::InputFormat{.kind = FormatKind::kCsv, .dialect = dialect_, .width = width}};
    std::vector<RowColumn> cells = columns();
    for (RowColumn& column : cells) column.type.reset();
    columns_ = NamedColumns(std::move(cells));
  }
  read_record(text);
}

void RowBuilder::read_line_form() {
  RS_CHECK(program_.steps.empty(), "the program that wrote the lines has been taken");
  keys_.clear();
  read_lines_from(rows::kLineSlot);
}

void RowBuilder::read_keyed_lines(std::vector<RowColumn> keys) {
  RS_CHECK(is_input() && !has_work_, "no stage has used the lines yet");
  program_ = {};
  step_labels_.clear();
  for (Object& object : objects_) object.step.reset();
  keys_ = std::move(keys);
  rows::Slot text = 0;
  std::vector<rows::Slot*> slots;
  for (RowColumn& key : keys_) slots.push_back(&key.slot);
  slots.push_back(&text);
  read_typed(slots);
  read_record(text);
}

void RowBuilder::forget_decimal_marks() {
  RS_CHECK(is_input() && !has_work_, "no stage has used the lines yet");
  std::vector<RowColumn> cells = columns();
  for (RowColumn& column : cells) column.mark = DecimalMark::kAuto;
  columns_ = NamedColumns(std::move(cells));
  take_program({});
  read_record(rows::kLineSlot);
}
}  // namespace rs
