#include "operators/planning/read_time.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/rules.h"
#include "operators/planning/passed_times.h"
#include "rows/functions/settings.h"
#include "rows/value/convert.h"
#include "rows/value/times.h"

namespace rs {
namespace {
constexpr const char* kYear1900Note =
    "strptime gives times in 1900, because its format has no year; add one, as in "
    R"(strptime("2026 " || COLUMN, "%Y %b %d"))";

bool is_call_of(const rows::Node& node, std::initializer_list<std::string_view> names) {
  return node.kind == rows::Node::Kind::kCall && std::ranges::count(names, node.text) > 0;
}

// Returns null unless the call's second argument is a constant.
rows::Value second_constant(const rows::Expression& in, const rows::Node& call, rows::Arena* arena) {
  if (call.arguments.size() < 2 || in.nodes[call.arguments[1]].kind != rows::Node::Kind::kConstant) return {};
  return rows::read_typed(in.nodes[call.arguments[1]].text, arena).value_or(rows::Value());
}

enum class FormatLacks { kNothing, kYear, kDate };
FormatLacks format_lacks(const rows::Expression& in, const rows::Node& node) {
  if (!is_call_of(node, {"strptime", "try_strptime"})) return FormatLacks::kNothing;
  rows::Arena arena;
  const auto items = rows::format_items(second_constant(in, node, &arena).text(), rows::kParsedSpecifiers);
  if (!items || items->empty() || rows::has_specifier(*items, "Yy")) return FormatLacks::kNothing;
  return rows::has_specifier(*items, "mbB") && rows::has_specifier(*items, "d") ? FormatLacks::kYear
                                                                                : FormatLacks::kDate;
}

// If the expression moves a time to another zone, returns which of its arguments that time is. The move needs the year.
std::optional<size_t> shifted_argument(const rows::Expression& value) {
  const rows::Node& root = value.nodes.back();
  if (is_call_of(root, {"to_utc", "timezone"})) return 1;
  if (!is_call_of(root, {"+", "-"})) return std::nullopt;
  rows::Arena arena;
  const rows::Value span = second_constant(value, root, &arena);
  if (span.type == rows::Type::kDuration && span.integer > -rows::kDayMicros && span.integer < rows::kDayMicros)
    return 0;
  return std::nullopt;
}

// West of Greenwich, midnight in UTC belongs to the day before.
bool are_whole_days(const rows::FixedWindows& windows) {
  const auto is_whole = [](int64_t micros) { return micros % rows::kDayMicros == 0; };
  return (windows.months || (is_whole(windows.size) && is_whole(windows.step))) && is_whole(windows.offset_micros) &&
         windows.zone.first_offset_seconds >= 0;
}

// Finds the field in which a date may have its clock. A computed column is left alone, so that it can still be pruned.
std::optional<RowColumn> field_after(const rows::ReadTime& step, RowBuilder* rows) {
  if (rows->follows_join()) return std::nullopt;  // The join would have to store it.
  if (const rows::Expression* value = rows->expression_in(step.from)) {
    const rows::Node& root = value->nodes.back();
    rows::Arena arena;
    const rows::Value number = second_constant(*value, root, &arena);
    if (!is_call_of(root, {"field"}) || number.type != rows::Type::kInteger || number.integer < 1 ||
        number.integer >= INT32_MAX)
      return std::nullopt;
    rows::Expression next = *value;
    next.nodes[root.arguments[1]] = rows::constant_expression(rows::Value::of_integer(number.integer + 1)).nodes[0];
    return RowColumn{.name = absl::Substitute("field($0)", number.integer + 1), .slot = rows->compute(std::move(next))};
  }
  std::optional<RowColumn> next;
  const std::vector<RowColumn>& columns = rows->columns();
  const auto own = std::ranges::find(columns, step.from, &RowColumn::slot);
  if (columns.end() - own > 1) {
    next = own[1];
  } else if (rows->is_open() && (step.name == "date" || step.name == "Date")) {
    if (const auto member = rows->find(step.name == "date" ? "json:time" : "json:Time"); member.ok()) next = *member;
  }
  return next && rows->expression_in(next->slot) == nullptr ? next : std::nullopt;
}

rows::Slot add_read_time(rows::ReadTime step, RowBuilder* rows) {
  RS_CHECK(rows->rules->checks_times, "older nodes lack this step");
  if (const std::optional<RowColumn> next = field_after(step, rows)) {
    step.next = next->slot;
    step.next_name = next->name;
    step.next_may_be_compact = next->name.starts_with("field(") || absl::EqualsIgnoreCase(next->name, "time");
  }
  step.numbers = rows::hint_of_name(step.name);
  if (step.numbers == rows::NameHint::kNothing && std::ranges::count(rows->numeric_dates, step.name) > 0 &&
      rows->expression_in(step.from) == nullptr)
    rows->notes.push_back(absl::Substitute(
        "column $0 is read as Unix seconds in 1970, but may hold dates; write to_timestamp(round(($0 - 25569) * "
        "86400)) "
        "for a spreadsheet's day numbers, strptime($0, \"%y%m%d\") for 260301, or to_timestamp($0) for seconds",
        step.name));
  step.slot = rows->new_slot();
  rows->add_step(step);
  return step.slot;
}

// Computes the value again, with the step at the place where the text becomes a time.
rows::Slot read_time_within(rows::ReadTime step, RowBuilder* rows) {
  const rows::Expression* const computed = rows->expression_in(step.from);
  if (computed == nullptr) return add_read_time(std::move(step), rows);
  rows::Expression value = *computed;
  rows::Node& root = value.nodes.back();
  if (const std::optional<size_t> shifted = shifted_argument(value)) {
    std::vector<rows::Expression> arguments;
    for (const uint32_t argument : root.arguments) copy_subtree(value, argument, &arguments.emplace_back());
    RS_CHECK(*shifted < arguments.size(), "the binder has checked the number of arguments");
    rows::Expression& time = arguments[*shifted];
    if (rows::plain_column(time)) step.name = time.nodes.back().text;
    step.from = rows->compute(time);
    time = rows::column_expression(read_time_within(step, rows), step.name);
    return rows->compute(rows::call_expression(root.text, arguments));
  }
  if (format_lacks(value, root) == FormatLacks::kYear) {
    std::erase(rows->notes, kYear1900Note);
    root.text = "strptime_without_year";
    step.from = rows->compute(std::move(value));
    step.lacks_year = true;
  }
  return add_read_time(std::move(step), rows);
}
}  // namespace

rows::Slot plan_read_time(const rows::EventTime& time, RowBuilder* rows) {
  if (!rows->rules->checks_times || rows->is_window_bound(time.from)) return time.from;
  const bool needs_clock = !time.windows || !are_whole_days(*time.windows);
  return read_time_within({.from = time.from, .name = time.name, .year = rows->year_hint, .needs_clock = needs_clock},
                          rows);
}

void note_formats_without_year(const rows::Expression& value, ProgramBuilder* rows) {
  if (!rows->rules->checks_times) return;
  for (const rows::Node& node : value.nodes)
    rows->year_hint.distrusts_1900 |= format_lacks(value, node) != FormatLacks::kNothing;
  if (format_lacks(value, value.nodes.back()) == FormatLacks::kYear) rows->warn(kYear1900Note);
}
}  // namespace rs
