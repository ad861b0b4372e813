#include "rows/program/read_time_step.h"

#include <charconv>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "rows/expr/evaluator.h"
#include "rows/value/convert.h"
#include "rows/value/reading.h"
#include "rows/value/times.h"
#include "rows/value/whole_unix_time.h"

namespace rs::rows {
namespace {
// In the advice, $0 stands for the column and $1 for the next one.
struct TimeDoubt {
  std::string problem, advice;
};

// The name of a column may need backticks in an expression. That of a computed value is an expression already.
std::string as_operand(const std::string& name) {
  return name.find_first_of(" -/") != name.npos && name.find_first_of("(|") == name.npos ? "`" + name + "`" : name;
}

constexpr int64_t start_of_year(int year) {
  return (absl::CivilDay(year, 1, 1) - absl::CivilDay(1970, 1, 1)) * kDayMicros;
}

// Neither a date in a number nor a time without a year reads as one of these, so most rows need no further look.
bool is_recent_time(int64_t micros) {
  constexpr int64_t kFirst = start_of_year(kAssumedYear + 10), kLast = start_of_year(2500);
  return micros >= kFirst && micros < kLast;
}

// The fast path for a recent Unix time in whole seconds or milliseconds. *time has no meaning if it returns false.
bool convert_recent_unix_time(const Value& value, Value* time) {
  if (value.type != Type::kCell) return convert_whole_unix_time(value, time) && is_recent_time(time->integer);
  int64_t number = 0;
  const char* const end = value.data + value.size;
  if ((value.size != 10 && value.size != 13) || std::from_chars(value.data, end, number).ptr != end) return false;
  return convert_recent_unix_time(Value::of_integer(number).spelled(value.text()), time);
}

// A count of seconds passes through all numbers of five and six digits, so these need further evidence.
std::optional<TimeDoubt> doubt_number(const ReadTime& step, std::string_view text, std::string_view next) {
  const NumericDate date = step.numbers == NameHint::kSeconds ? NumericDate::kNone : date_in_number(text);
  const bool is_named = step.numbers == NameHint::kDates;
  if (date == NumericDate::kNone || (date == NumericDate::kDayNumber && !is_named)) return std::nullopt;
  if (date == NumericDate::kDayNumber)
    return TimeDoubt{"is ambiguous: it may be a spreadsheet's day number, or a Unix time in 1970",
                     "write to_timestamp(round(($0 - 25569) * 86400)) for the day, or to_timestamp($0) for seconds"};
  const bool has_clock =
      text.size() <= 8 && (starts_with_clock(next) || (step.next_may_be_compact && is_compact_clock(next)));
  if (date == NumericDate::kShort && !is_named && !has_clock && !text.starts_with('0')) return std::nullopt;
  RS_CHECK(text.size() >= 6, "a date has at least six digits");
  std::string format =
      date == NumericDate::kShort ? "%y%m%d" : std::string("%Y%m%d%H%M%S%g").substr(0, text.size() - 2);
  if (has_clock) format += is_compact_clock(next) ? " %H%M%S" : next.size() > 5 ? " %H:%M:%S" : " %H:%M";
  return TimeDoubt{
      "is ambiguous: it may be a date without separators, or a Unix time",
      absl::StrCat("give the format, as in strptime(", has_clock ? R"($0 || " " || $1)" : "$0", ", \"", format,
                   "\"), or write ", text.size() <= 8 ? "to_timestamp" : "epoch_ms", "($0) for a Unix time")};
}

bool lacks_its_clock(const ReadTime& step, const Value& time, std::string_view next) {
  return step.needs_clock && time.integer % kDayMicros == 0 && starts_with_clock(next) &&
         time.text().find(':') == std::string_view::npos && parse_time(time.text()).has_value();
}

std::optional<TimeDoubt> add_year(const ReadTime& step, std::optional<int64_t> written, Value* time) {
  if (const std::optional<int64_t> dated = written ? in_inferred_year(time->integer, *written) : std::nullopt) {
    *time = Value::of_time(*dated);
    return std::nullopt;
  }
  const char* const why = written                 ? "the year that the input's date suggests has no such day"
                          : step.year.newest == 0 ? "the input has no date that suggests one"
                                                  : "this stage mixes inputs whose dates are more than 180 days apart";
  return TimeDoubt{absl::StrCat("has no year, and ", why),
                   absl::StrCat(R"(give the year, as in strptime("2026 " || )", step.lacks_year ? "COLUMN" : "$0",
                                R"(, "%Y %b %d %H:%M:%S"))")};
}

// Completes *time, or returns the reason for refusing it.
std::optional<TimeDoubt> complete_time(const ReadTime& step, const Value& value, std::string_view next,
                                       std::optional<int64_t> written, Value* time) {
  const bool is_typed = value.type == Type::kTime;
  if (!is_typed && lacks_its_clock(step, *time, next))
    return TimeDoubt{"is only a date, and its clock seems to be in " + step.next_name,
                     R"(write ($0 || " " || $1) for both, or cast($0 as date) for midnight)"};
  if (is_recent_time(time->integer)) return std::nullopt;
  if (step.lacks_year || read_value(*time).form == Ticks::Form::kNoYear) return add_year(step, written, time);
  if (step.year.distrusts_1900 && day_of(time->integer).year() == 1900)
    return TimeDoubt{"lies in 1900, because the format of strptime has no year",
                     "put the missing parts before the text and the format, as in strptime(\"2026-01-01 \" || COLUMN, "
                     "\"%Y-%m-%d %H:%M:%S\"); a year is inferred only in this stage, and for a month and a day"};
  return is_typed ? std::nullopt : doubt_number(step, value.text(), next);
}
}  // namespace

void run_read_time(const ReadTime& step, const PartitionClock* clock, std::span<Column> slots, Selected rows,
                   Refusals* refusals) {
  RS_CHECK(step.from != step.slot && step.slot < slots.size(), "the step has a slot of its own");
  const Column& from = slots[step.from];
  Column& times = slots[step.slot];
  const std::optional<int64_t> written = written_by(step.year, clock);
  for (const uint32_t row : rows) {
    if (convert_recent_unix_time(from[row], &times[row])) continue;
    times[row] = as_time(from[row]).value_or(from[row]);
    if (times[row].type != Type::kTime || !is_valid_time(times[row].integer)) {
      times[row] = from[row];
      continue;
    }
    const std::string_view next = step.next ? slots[*step.next][row].text() : "";
    const std::optional<TimeDoubt> doubt = complete_time(step, from[row], next, written, &times[row]);
    if (!doubt) continue;
    const std::string subject = "column " + step.name,
                      advice = absl::Substitute(doubt->advice, as_operand(step.name), as_operand(step.next_name));
    refusals->push_back({row, value_error({subject, from[row], doubt->problem, advice}, slots[kLineSlot][row].text())});
  }
}
}  // namespace rs::rows
