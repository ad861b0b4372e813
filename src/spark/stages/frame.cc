#include "spark/stages/frame.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "spark/stages/layout.h"

namespace rs::spark {
namespace {
constexpr size_t kLongestColumnName = 32;

bool is_word_character(char c) { return c == '_' || absl::ascii_isalnum(static_cast<unsigned char>(c)); }

// True if the code may refer to the column. The argument `name` of with_member() is no reference.
bool mentions(std::string_view code, std::string_view column) {
  for (size_t at = code.find(column); at != code.npos; at = code.find(column, at + 1)) {
    const std::string_view before = code.substr(0, at), after = code.substr(at + column.size());
    const bool is_word =
        (before.empty() || !is_word_character(before.back())) && (after.empty() || !is_word_character(after[0]));
    if (is_word && !before.ends_with("name=\"")) return true;
  }
  return false;
}
}  // namespace

std::string frame_name(size_t input) {
  return input == 0 ? "rows" : input == 1 ? "right" : absl::StrCat("right", input);
}

Frame::Frame(size_t number, const SourceFrame& from, Stages* to)
    : input(number),
      variable(frame_name(number)),
      source(from),
      stages(*to),
      phase(from.is_live ? Phase::kStream : Phase::kFinite) {
  if (!source.parquet) {
    columns_ = {"line"};
    line = Datum::of(column_value("line", Type::kText));
    return;
  }
  line.kind = Datum::Kind::kObject;
  for (const TypedColumn& column : *source.parquet) {
    columns_.insert(column.name);
    line.names.push_back(column.name);
    line.parts.push_back({.kind = column.is_nested ? Datum::Kind::kNested : Datum::Kind::kValue,
                          .value = column_value(column.name, column.type)});
  }
}

Frame Frame::branch(const std::string& name) {
  RS_CHECK(phase == Phase::kFinite && name != variable, "a live job has no branches");
  Frame copy = *this;
  copy.variable = name;
  put(name + " = " + variable);
  return copy;
}

void Frame::put(const std::string& statement) {
  RS_CHECK(statement.find('\n') == statement.npos, "a statement is one line");
  std::vector<std::string>& lines = phase == Phase::kMicroBatch ? stages.batch_statements : stages.statements;
  for (std::string& line : statement_lines(statement)) lines.push_back(std::move(line));
}

void Frame::assign(const std::string& function, const std::vector<std::string>& arguments) {
  put(absl::StrCat(variable, " = ", function, "(", absl::StrJoin(arguments, ", "), ")"));
}

void Frame::apply(const std::string& method, const std::vector<std::string>& arguments) {
  assign(variable + "." + method, arguments);
}

std::string Frame::new_column(std::string_view wish) {
  std::string name;
  for (const char c : wish.substr(0, kLongestColumnName)) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(c)))
      name += c;
    else if (!name.empty() && name.back() != '_')
      name += '_';
  }
  if (name.ends_with('_')) name.pop_back();
  if (name.empty()) name = "value";
  std::string unused = name;
  for (size_t number = 2; !columns_.insert(unused).second; ++number) unused = absl::StrCat(name, "_", number);
  return unused;
}

void Frame::forget_columns() {
  RS_CHECK(pending_order.empty(), "the order refers to the columns");
  columns_.clear();
  window.reset();
  event_times.clear();
  has_records = false;
  forget_records();
}

void Frame::forget_records() {
  cells.reset();
  member_types.clear();
}

Value Frame::add_column(std::string_view wish, const Value& value, bool once) {
  std::vector<Value> values = {value};
  values[0].name = wish;
  add_columns(&values, once);
  return std::move(values[0]);
}

void Frame::add_columns(std::vector<Value>* values, bool once) {
  if (values->empty()) return;
  std::vector<std::string> arguments = {variable};
  for (Value& value : *values) {
    const Value stored = storable(value);
    const std::string name = new_column(value.name);
    if (once)
      arguments.push_back(stored.operand() + ".alias(" + python_str(name) + ")");
    else
      apply("withColumn", {python_str(name), stored.code});
    std::string shown = std::move(value.name);
    value = stored_in(stored, name);
    value.name = std::move(shown);
  }
  if (once) assign("evaluated", arguments);
}

void Frame::drop_unused_columns(const std::vector<std::string>& order) {
  std::string code = absl::StrCat(absl::StrJoin(order, " "), " ", cells.value_or(""));
  for_each_value(&line, [&code](const Value& value) { absl::StrAppend(&code, " ", value.code, " ", value.places); });
  std::vector<std::string> unused;
  for (const std::string& name : columns_) {
    const bool is_plain = std::ranges::all_of(name, is_word_character);
    if (is_plain && !mentions(code, name)) unused.push_back(python_str(name));
  }
  if (!unused.empty()) apply("drop", unused);
}

void Frame::depend_on_order() {
  if (!pending_order.empty()) sort(std::vector(pending_order));
  if (in_input_order) stages.needs_order[input] = true;
}

Value Frame::add_position() {
  RS_CHECK(phase == Phase::kFinite, "a streaming query cannot number its rows");
  depend_on_order();
  numbers_rows = true;
  return add_column("position", computed(Type::kInteger, "F.monotonically_increasing_id()"));
}

void Frame::sort(const std::vector<std::string>& order) {
  RS_CHECK(phase != Phase::kStream && !order.empty(), "only rows that end can be sorted");
  std::vector<std::string> arguments = order;
  arguments.insert(arguments.begin(), variable);
  if (phase == Phase::kFinite)
    assign("sorted_rows", arguments);
  else
    apply("orderBy", order);
  shuffle();
  is_sorted = true;
}

void Frame::shuffle() {
  in_input_order = is_sorted = false;
  pending_order.clear();
}

std::string aliased(const Value& value, const std::string& name) {
  return value.column == name ? value.argument() : value.operand() + ".alias(" + python_str(name) + ")";
}

std::string interval_text(int64_t micros) {
  constexpr std::pair<int64_t, const char*> kUnits[] = {{86'400'000'000, "day"}, {3'600'000'000, "hour"},
                                                        {60'000'000, "minute"},  {1'000'000, "second"},
                                                        {1'000, "millisecond"},  {1, "microsecond"}};
  const auto* unit = kUnits;
  while (micros % unit->first != 0) ++unit;
  return absl::StrCat("\"", micros / unit->first, " ", unit->second, micros == unit->first ? "\"" : "s\"");
}
}  // namespace rs::spark
