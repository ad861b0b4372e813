#include "operators/planning/row_builder.h"

#include <algorithm>

#include "base/check.h"
#include "base/rules.h"
#include "operators/planning/error_names.h"
#include "operators/planning/read_time.h"
#include "rows/time/pinned_zone.h"

namespace rs {
using FormatKind = rows::InputFormat::Kind;

RowBuilder::RowBuilder(bool multiline) : record_(Record{}), dialect_(kUnquotedTabs), multiline_(multiline) {
  read_record(rows::kLineSlot);
}

bool RowBuilder::is_plain() const { return record_ && !record_->format; }

bool RowBuilder::is_csv() const {
  return record_ ? record_->format && record_->format->kind == FormatKind::kCsv : !is_open();
}

void RowBuilder::add_step(rows::Step step) {
  if (auto* const filter = std::get_if<rows::Filter>(&step); filter != nullptr && weight_)
    rows::pin_zones(&filter->condition);
  if (auto* const each = std::get_if<rows::Compute>(&step); each != nullptr && weight_) rows::pin_zones(&each->value);
  if (labels != nullptr) step_labels_[program_.steps.size()] = labels;
  program_.steps.push_back(std::move(step));
  has_work_ = true;
}

size_t RowBuilder::unnests() const {
  return std::ranges::count_if(program_.steps,
                               [](const rows::Step& step) { return std::holds_alternative<rows::Unnest>(step); });
}

rows::Slot RowBuilder::compute(rows::Expression value) {
  if (const std::optional<rows::Slot> slot = rows::plain_column(value)) return *slot;
  note_formats_without_year(value, this);
  const rows::Slot slot = new_slot();
  add_step(rows::Compute{std::move(value), slot});
  return slot;
}

const rows::Expression* RowBuilder::expression_in(rows::Slot slot) const {
  for (const rows::Step& step : program_.steps)
    if (const auto* found = std::get_if<rows::Compute>(&step); found && found->slot == slot) return &found->value;
  return nullptr;
}

rows::Slot RowBuilder::first_present(rows::Slot first, rows::Slot second, const std::string& name) {
  using Kind = rows::Node::Kind;
  return compute({{{.kind = Kind::kColumn, .text = name, .slot = first},
                   {.kind = Kind::kColumn, .text = name, .slot = second},
                   {.kind = Kind::kCoalesce, .arguments = {0, 1}}}});
}

void RowBuilder::set(const RowColumn& column) {
  RS_CHECK(column.slot < program_.slots, "the column belongs to the current program");
  record_.reset();
  if (is_open() && columns_.has_member_of(column.name)) {
    std::vector<RowColumn> kept = columns();
    std::erase_if(kept, [&](const RowColumn& old) { return is_within(old.name, column.name); });
    columns_ = NamedColumns(std::move(kept));
  }
  const std::vector<size_t> places = columns_.places_of(column.name, !is_open() && !columns_.find(column.name));
  if (places.empty()) {
    columns_.push_back(column);
  } else {
    columns_.replace(places[0], column);
  }
}

void RowBuilder::make_names_distinct() { columns_ = NamedColumns(with_distinct_names(columns())); }

void RowBuilder::set_leading_bounds(const RowColumn& start, const RowColumn& end) {
  RS_CHECK(is_open() && start.name == "window_start" && end.name == "window_end", "records get the bounds of a window");
  set(start);
  set(end);
  objects_.front().follows_bounds = true;
}

void RowBuilder::select(std::vector<RowColumn> columns) {
  RS_CHECK(!columns.empty(), "a stage leaves a column");
  record_.reset();
  objects_.clear();
  qualified_ = {};
  ambiguous_.clear();
  columns_ = NamedColumns(std::move(columns));
}

void RowBuilder::replace_record(rows::Slot text, SampledNames sample, std::vector<RowColumn> columns) {
  RS_CHECK(is_open() && text < program_.slots, "a step of the current program has rewritten the records");
  record_.reset();
  objects_ = {{.format = {}, .text = text, .sample = std::move(sample)}};
  qualified_ = {};
  ambiguous_.clear();
  columns_ = NamedColumns(std::move(columns));
}

std::vector<RowColumn> RowBuilder::parse_fixed(const rows::InputFormat& format, rows::Slot text,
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

// Makes all columns come from the record in `text`, which has been checked before.
void RowBuilder::read_record(rows::Slot text) {
  RS_CHECK(record_.has_value(), "the rows are unchanged records");
  record_->text = text;
  qualified_.hidden.clear();
  if (!record_->format) {
    columns_ = {};
    columns_.push_back({.name = "line", .slot = multiline_ ? new_slot() : text, .type = rows::Type::kText});
    if (!multiline_) return;
    const auto constant = [](std::string_view value) { return rows::constant_expression(rows::Value::of_text(value)); };
    program_.steps.emplace_back(rows::Compute{
        rows::call_expression("replace", {rows::column_expression(text, "line"), constant("\v"), constant("\n")}),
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
  objects_.clear();
  keys_.clear();
  qualified_ = {};
  ambiguous_.clear();
  join_.reset();
  weight_.reset();
  time_marks_.clear();
  if (format.is_open()) objects_.push_back({.format = format, .sample = std::move(sample)});
  columns_ = NamedColumns(std::move(columns));
  record_ = Record{.format = format};
  source_format_ = format.kind;
  dialect_ = format.dialect;
  has_work_ = reads_checked_ = from_lines_ = false;
  read_record(rows::kLineSlot);
}

void RowBuilder::parse_line(const rows::InputFormat& format, std::vector<RowColumn> columns, SampledNames sample) {
  // JSON takes a line feed as white space, but not the kCellBreak that stands for it in a line.
  const bool joins_lines = multiline_ && is_plain() && format.kind == FormatKind::kJson;
  const rows::Slot text = joins_lines ? columns_[0].slot : line();
  objects_.clear();
  qualified_ = {};
  ambiguous_.clear();
  if (format.is_open()) {
    objects_.push_back({.format = format, .text = text, .sample = std::move(sample)});
    parser_of(objects_.back());
  } else {
    columns = parse_fixed(format, text, std::move(columns));
  }
  columns_ = NamedColumns(std::move(columns));
  record_ = joins_lines ? std::nullopt : std::optional(Record{text, format});
  dialect_ = format.is_open() || format.kind == FormatKind::kCsv ? format.dialect : kResultDialect;
  facts = {};
  from_lines_ = false;
  has_work_ = true;
}

void RowBuilder::parse_column(const RowColumn& from, const rows::InputFormat& format, std::vector<RowColumn> columns) {
  record_.reset();
  has_work_ = true;
  if (!format.is_open()) {
    for (const RowColumn& column : parse_fixed(format, from.slot, std::move(columns))) set(column);
    return;
  }
  objects_.push_back({.format = format, .text = from.slot});
  parser_of(objects_.back());
  for (size_t place = 0; place < columns_.size(); ++place) {
    RowColumn column = columns_[place];
    column.slot = first_present(member_of(objects_.back(), {{column.name}}), column.slot, column.name);
    column.type.reset();
    columns_.replace(place, std::move(column));
  }
}

rows::Slot RowBuilder::write(rows::Write::Kind kind, std::span<const RowColumn> columns, CsvDialect dialect) {
  rows::Write step{.kind = kind, .dialect = dialect, .slot = new_slot()};
  for (const RowColumn& column : columns) step.columns.push_back({column.name, column.slot});
  const rows::Slot slot = step.slot;
  program_.steps.emplace_back(std::move(step));
  return slot;
}

rows::Slot RowBuilder::json(bool keeps_nan, std::string packed_schema) {
  std::vector<rows::Slot> objects;
  objects.reserve(objects_.size());
  for (Object& object : objects_) objects.push_back(member_of(object, {}));
  // The writer replaces these two members in place, so the bounds come first.
  if (is_open() && objects_.front().follows_bounds) {
    const auto text = [](std::string_view value) { return rows::constant_expression(rows::Value::of_text(value)); };
    objects.front() =
        compute(rows::call_expression("join_objects", {text(R"({"window_start":null,"window_end":null})"),
                                                       rows::column_expression(objects.front(), "row"), text(""),
                                                       text("window_start"), text("window_end")}));
  }
  const rows::Slot slot = write(keeps_nan ? rows::Write::Kind::kJsonWithNan : rows::Write::Kind::kJson,
                                rules->has_distinct_json_keys ? with_distinct_names(columns()) : columns());
  std::get<rows::Write>(program_.steps.back()).objects = std::move(objects);
  std::get<rows::Write>(program_.steps.back()).packed_schema = std::move(packed_schema);
  return slot;
}

rows::Slot RowBuilder::line() {
  if (record_) return record_->text;
  return is_open() ? json() : write(rows::Write::Kind::kCsv, columns(), dialect_);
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
  for (TimeMark& mark : time_marks_) {
    const auto is_marked = [&](const rows::Slot* slot) { return *slot == mark.slot; };
    if (mark.bounds_window && std::ranges::none_of(slots, is_marked)) slots.push_back(&mark.slot);
  }
  if (weight_) slots.push_back(&*weight_);
  return slots;
}

// Reads what pack() has written, and moves each mark to the new slots of its value.
void RowBuilder::read_packed() {
  const std::vector<rows::Slot*> slots = packed_slots();
  std::vector<std::pair<const rows::Slot*, TimeMark>> moved;
  for (const rows::Slot* slot : slots) {
    const auto mark = std::ranges::find(time_marks_, *slot, &TimeMark::slot);
    if (mark != time_marks_.end()) moved.emplace_back(slot, *mark);
  }
  read_typed(slots);
  std::vector<TimeMark> marks;
  marks.reserve(moved.size());
  for (const auto& [slot, mark] : moved) marks.push_back({*slot, mark.lag_micros, mark.bounds_window});
  time_marks_ = std::move(marks);
}

RowBuilder::TimeMark& RowBuilder::mark_of(rows::Slot slot) {
  RS_CHECK(slot < program_.slots, "the slot belongs to the current program");
  const auto found = std::ranges::find(time_marks_, slot, &TimeMark::slot);
  return found != time_marks_.end() ? *found : time_marks_.emplace_back(TimeMark{.slot = slot});
}

std::optional<int64_t> RowBuilder::lag_of(rows::Slot slot) const {
  const auto found = std::ranges::find(time_marks_, slot, &TimeMark::slot);
  return found == time_marks_.end() ? std::nullopt : found->lag_micros;
}

bool RowBuilder::is_window_bound(rows::Slot slot) const {
  const auto found = std::ranges::find(time_marks_, slot, &TimeMark::slot);
  return found != time_marks_.end() && found->bounds_window;
}

std::optional<rows::Slot> RowBuilder::inherited_window() const {
  const auto found = std::ranges::find(time_marks_, true, &TimeMark::bounds_window);
  return found == time_marks_.end() ? std::nullopt : std::optional(found->slot);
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
  if (!packed || is_record) time_marks_.clear();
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
