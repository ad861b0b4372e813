#include "operators/planning/event_time.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "operators/planning/passed_times.h"
#include "operators/planning/read_time.h"
#include "rows/expr/caret.h"
#include "rows/expr/syntax.h"
#include "rows/value/times.h"

namespace rs {
namespace {
constexpr std::string_view kWordBlanks = " \t\r\n";

// Returns the offset of the quote that closes the one at `open`, or `open` if there is none.
size_t quote_end(std::string_view text, size_t open, bool escapes) {
  for (size_t at = open + 1; at < text.size(); ++at) {
    if (text[at] == text[open]) return at;
    if (escapes && text[at] == '\\' && text[open] == '"') ++at;
  }
  return open;
}
}  // namespace

StageWord next_stage_word(std::string_view text, size_t from) {
  const size_t begin = std::min(text.find_first_not_of(kWordBlanks, from), text.size());
  size_t end = begin;
  for (size_t depth = 0; end < text.size(); ++end) {
    const char c = text[end];
    if (depth == 0 && kWordBlanks.find(c) != std::string_view::npos) break;
    if (c == '"' || c == '\'' || c == '`') end = quote_end(text, end, depth == 0);
    if (c == '\\' && end + 1 < text.size()) ++end;
    if (c == '(') ++depth;
    if (c == ')' && depth > 0) --depth;
  }
  return {text.substr(begin, end - begin), begin};
}

StatusOr<int64_t> parse_span(const StageWord& word, bool allows_zero) {
  constexpr const char* kExamples = "write a number with a unit, such as 500ms, 10s, 5m, 1h or 7d";
  if (allows_zero && word.text == "0") return 0;
  const std::optional<rows::Ticks> span = rows::parse_duration(word.text);
  if (!span || span->form != rows::Ticks::Form::kComplete)
    return rows::expression_error(
        word.begin, word.text.empty() ? "expected a duration" : "`" + std::string(word.text) + "` is not a duration",
        kExamples);
  if (span->micros < 0 || (span->micros == 0 && !allows_zero))
    return rows::expression_error(
        word.begin, allows_zero ? "this duration cannot be negative" : "this duration must be at least 1us", kExamples);
  RS_RETURN_IF_ERROR(check_span(span->micros, word.begin));
  return span->micros;
}

Status check_span(std::optional<int64_t> micros, size_t offset) {
  if (micros.value_or(0) <= kMaxSpanMicros) return Ok();
  return rows::expression_error(offset, "this duration is longer than ten years", "use at most 3660d");
}

StatusOr<int64_t> parse_time_option(const StageWord& value, bool is_delay) {
  return !is_delay && value.text == "off" ? 0 : parse_span(value, is_delay);
}

StatusOr<TimeOptions> cut_time_options(std::string* text) {
  TimeOptions options;
  for (StageWord word = next_stage_word(*text, 0); !word.text.empty(); word = next_stage_word(*text, word.end())) {
    const bool is_delay = word.text.starts_with("delay=");
    if (!is_delay && !word.text.starts_with("idle=")) continue;
    std::optional<int64_t>& option = is_delay ? options.delay_micros : options.idle_micros;
    if (option) return rows::expression_error(word.begin, "this option appears twice", "remove one of them");
    const size_t name = word.text.find('=') + 1;
    RS_ASSIGN_OR_RETURN(micros, parse_time_option({word.text.substr(name), word.begin + name}, is_delay));
    option = micros;
    std::fill_n(text->begin() + static_cast<std::ptrdiff_t>(word.begin), word.text.size(), ' ');
  }
  return options;
}

StatusOr<rows::ListItem> parse_time_word(const StageWord& word) {
  if (word.text.empty())
    return rows::expression_error(word.begin, "expected the column that holds the time",
                                  "name a column, or put an expression in parentheses");
  RS_ASSIGN_OR_RETURN(tree, rows::parse_expression(word.at_its_offset()));
  return rows::ListItem{std::move(tree)};
}

StatusOr<RowColumn> compile_time(const StageWord& word, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(time, parse_time_word(word));
  return compile_time(time, word.at_its_offset(), rows);
}

StatusOr<RowColumn> compile_time(const rows::ListItem& time, std::string_view text, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(column, rows->compile_item(time, text));
  if (column.type == rows::Type::kBoolean || column.type == rows::Type::kDuration)
    return rows::expression_error(time.value.begin, "`" + column.name + "` is not a time",
                                  "name a column with a date and time, or with a Unix time");
  return std::move(column);
}

rows::EventTime use_event_time(rows::EventTime step, const TimeOptions& options, RowBuilder* rows,
                               std::optional<TimeUse>* use) {
  RS_CHECK(step.from < rows->slots(), "the time is a value of the current program");
  step.slot = rows->new_slot();
  step.partition = rows->new_slot();
  step.sequence = rows->new_slot();
  if (step.takes_late_rows()) step.missed = rows->new_slot();
  rows::EventTime added = step;
  added.from = plan_read_time(step, rows);
  rows->add_step(std::move(added));
  *use = TimeUse{.is_event_time = true, .options = options, .lag_micros = lag_of_time(step.from, *rows)};
  return step;
}
}  // namespace rs
