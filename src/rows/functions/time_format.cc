// strftime() and strptime(), with DuckDB's specifiers. The C library's versions depend on the locale.
#include <algorithm>
#include <charconv>

#include "absl/strings/str_replace.h"
#include "base/rules.h"
#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/functions/settings.h"
#include "rows/value/distant_times.h"
#include "rows/value/times.h"
#include "rows/value/zone_abbreviation.h"

namespace rs::rows {
namespace {
// The format is the second argument.
bool compile_format(Operands& in, std::string_view specifiers, std::vector<FormatItem>* items) {
  std::optional<std::vector<FormatItem>> found = format_items(in.text(1), specifiers);
  if (found)
    *items = std::move(*found);
  else
    in.refuse(1,
              {"has an unknown % specifier", "the usual ones are %Y-%m-%d %H:%M:%S.%f%z, %b for Jan, and %I with %p"});
  return found.has_value();
}

struct PaddedNumber {
  int64_t number;
  size_t digits;
};

PaddedNumber number_for(char letter, absl::CivilDay day, int64_t since_midnight) {
  switch (letter) {
    case 'Y':
      return {day.year(), 4};
    case 'y':
      return {day.year() % 100, 2};
    case 'm':
      return {day.month(), 2};
    case 'd':
      return {day.day(), 2};
    case 'H':
      return {since_midnight / kHourMicros, 2};
    case 'I':
      return {(since_midnight / kHourMicros + 11) % 12 + 1, 2};
    case 'M':
      return {since_midnight / kMinuteMicros % 60, 2};
    case 'S':
      return {since_midnight / kSecondMicros % 60, 2};
    case 'g':
      return {since_midnight / 1000 % 1000, 3};
    case 'f':
      return {since_midnight % kSecondMicros, 6};
    case 'n':
      return {since_midnight % kSecondMicros * 1000, 9};
    case 'j':
      return {absl::GetYearDay(day), 3};
    case 'u':
      return {iso_weekday(day), 1};
    case 'w':
      return {iso_weekday(day) % 7, 1};
    case 'U':
      return {(absl::GetYearDay(day) + 6 - iso_weekday(day) % 7) / 7, 2};
    case 'W':
      return {(absl::GetYearDay(day) + 7 - iso_weekday(day)) / 7, 2};
    case 'V':
      return {iso_week(day), 2};
    case 'G':
      return {iso_thursday(day).year(), 4};
    default:
      RS_CHECK(false, "the format has been checked");
  }
}

class FormatTime {
 public:
  bool compile(Operands& in) {
    if (!compile_format(in, kPrintedSpecifiers, &items_)) return false;
    const auto has_any = [this](std::string_view letters) { return has_specifier(items_, letters); };
    needs_year_ = has_any(kDatedSpecifiers);
    unit_micros_ = has_any("gfn") ? 1 : has_any("S") ? kSecondMicros : has_any("HIMp") ? kMinuteMicros : kDayMicros;
    text_end_ = text_begin_;
    return true;
  }

  Value operator()(Operands& in) {
    if (needs_year_ && has_no_year(in[0])) return refuse_no_year(in, 0);
    const int64_t time = in.integer(0);
    if (is_infinite_time(time)) return Value::of_text(to_text(in[0], in.arena()));
    if (time >= text_begin_ && time < text_end_) return Value::of_text(in.arena()->copy(text_));
    const absl::CivilDay day = day_of(time);
    std::string& out = in.empty_buffer();
    for (const FormatItem& item : items_) put_item(item, day, time - start_of(day), &out);
    const Value result = in.buffered();
    if (result.is_null()) return result;
    text_ = result.text();
    text_begin_ = floor_to(time, unit_micros_);
    text_end_ = text_begin_ + unit_micros_;
    return result;
  }

 private:
  static void put_item(const FormatItem& item, absl::CivilDay day, int64_t since_midnight, std::string* out) {
    const char letter = item.letter;
    if (!item.is_specifier) {
      out->push_back(letter);
    } else if (letter == 'a' || letter == 'A') {
      out->append(weekday_name(absl::GetWeekday(day)).substr(0, letter == 'a' ? 3 : 9));
    } else if (letter == 'b' || letter == 'B') {
      out->append(month_name(day.month()).substr(0, letter == 'b' ? 3 : 9));
    } else if (letter == 'p') {
      out->append(since_midnight < 12 * kHourMicros ? "AM" : "PM");
    } else if (letter == 'z' || letter == 'Z') {
      out->append(letter == 'z' ? "+00" : "UTC");
    } else {
      const PaddedNumber part = number_for(letter, day, since_midnight);
      char text[20];
      const auto size = static_cast<size_t>(std::to_chars(text, text + sizeof text, part.number).ptr - text);
      const bool is_before_year_0 = part.number < 0 && day.year() < 0;
      out->append(item.padded && !is_before_year_0 && size < part.digits ? part.digits - size : 0, '0')
          .append(text, size);
    }
  }

  std::vector<FormatItem> items_;
  bool needs_year_ = false;
  int64_t unit_micros_ = 1;  // The format does not tell the times within such a unit apart.
  // The last result, and the times that have it too.
  std::string text_;
  int64_t text_begin_ = 0, text_end_ = 0;
};

struct ParsedTime {
  TimeParts parts;
  int day_of_year = -1;
  char half = 0;  // 'a' or 'p' after %p.
};

bool take_specifier(char letter, Cursor* in, ParsedTime* time) {
  TimeParts& parts = time->parts;
  switch (letter) {
    case 'Y':
      return in->take_digits(1, 4, &parts.year);
    case 'y':
      if (!in->take_digits(1, 2, &parts.year)) return false;
      parts.year += parts.year >= 69 ? 1900 : 2000;
      return true;
    case 'm':
      return in->take_digits(1, 2, &parts.month);
    case 'd':
      in->skip_spaces();
      return in->take_digits(1, 2, &parts.day);
    case 'H':
      return in->take_digits(1, 2, &parts.hour) && parts.hour < 24;
    case 'I':
      return in->take_digits(1, 2, &parts.hour) && parts.hour >= 1 && parts.hour <= 12;
    case 'M':
      return in->take_digits(1, 2, &parts.minute);
    case 'S':
      return in->take_digits(1, 2, &parts.second);
    case 'j':
      return in->take_digits(1, 3, &time->day_of_year);
    case 'a':
    case 'A':
      return take_weekday_name(in);
    case 'b':
    case 'B':
      return take_month_name(in, &parts.month);
    case 'z':
    case 'Z':
      return take_zone(in, &parts.offset_seconds);
    case 'p':
      time->half = static_cast<char>(in->peek() | 32);
      return (time->half == 'a' || time->half == 'p') && (in->peek(1) | 32) == 'm' && !in->take_bytes(2).empty();
    default:
      RS_CHECK(letter == 'f' || letter == 'g' || letter == 'n', "the format has been checked");
      if (!is_ascii_digit(in->peek())) return false;
      parts.nanosecond = in->take_fraction();
      return true;
  }
}

template <bool kRefuses, int kDefaultYear = 1900>
class ParseTime {
 public:
  bool compile(Operands& in) { return compile_format(in, kParsedSpecifiers, &items_); }

  Value operator()(Operands& in) const {
    if (const std::optional<int64_t> micros = parse(in.text(0))) return Value::of_time(*micros);
    if (!kRefuses || is_missing_text(in.text(0))) return {};
    const auto reads = [this](std::string_view text) { return parse(text).has_value(); };
    if (const std::optional<Reason> zone = unknown_zone_in(in.text(0), reads)) return in.refuse(0, *zone);
    std::string problem = "is not a time of the format ";
    put_json_string(in.text(1).substr(0, 80), &problem);
    return in.refuse(0, {std::move(problem), "correct the format, or use try_strptime to get null for such values"});
  }

 private:
  std::optional<int64_t> parse(std::string_view text) const {
    Cursor in(text);
    ParsedTime time{.parts = {.year = kDefaultYear}};
    in.skip_spaces();
    for (const FormatItem& item : items_) {
      if (!item.is_specifier && item.letter == ' ')
        in.skip_spaces();
      else if (item.is_specifier ? !take_specifier(item.letter, &in, &time) : !in.take(item.letter))
        return std::nullopt;
    }
    in.skip_spaces();
    if (!in.done() || (time.half != 0 && time.parts.hour > 12)) return std::nullopt;
    if (time.half != 0) time.parts.hour = time.parts.hour % 12 + (time.half == 'p' ? 12 : 0);
    if (time.day_of_year >= 0) {
      const absl::CivilDay day(time.parts.year, 1, time.day_of_year);
      if (day.year() != time.parts.year) return std::nullopt;
      time.parts.month = day.month();
      time.parts.day = day.day();
    }
    return time_of(time.parts);
  }

  std::vector<FormatItem> items_;
};

constexpr Function kTimeFormatFunctions[] = {
    original({Topic::kDates, "strftime(time, '%H:%M')", "timestamp, format -> text", "the time as text in this format",
              "strftime(TIMESTAMP '2026-03-02 10:30:15', '%d.%m. %H:%M')"},
             with_state<FormatTime, Need::kTimeOrInfinity, Need::kSetting>),
    original({Topic::kDates, "strptime(text, '%m/%d/%Y')", "text, format -> timestamp", "reads a time in this format",
              "strptime('03/02/2026', '%m/%d/%Y')"},
             with_state<ParseTime<true>, Need::kText, Need::kSetting>, Type::kTime),
    original({Topic::kDates, "try_strptime(text, format)", "text, format -> timestamp",
              "the same, but null if the text does not match", "try_strptime('soon', '%m/%d/%Y')"},
             with_state<ParseTime<false>, Need::kText, Need::kSetting>, Type::kTime),
    // The planner calls this before a ReadTime step, because 1900 has no February 29.
    {"strptime_without_year",
     2,
     2,
     {},
     Type::kTime,
     with_state<ParseTime<true, kAssumedYear>, Need::kText, Need::kSetting>,
     &Rules::checks_times},
};
}  // namespace

std::optional<std::vector<FormatItem>> format_items(std::string_view text, std::string_view specifiers) {
  const std::string format = absl::StrReplaceAll(std::string(text), {{"%%", "%%"},
                                                                     {"%c", "%Y-%m-%d %H:%M:%S"},
                                                                     {"%x", "%Y-%m-%d"},
                                                                     {"%F", "%Y-%m-%d"},
                                                                     {"%X", "%H:%M:%S"},
                                                                     {"%T", "%H:%M:%S"},
                                                                     {"%h", "%b"},
                                                                     {"%e", "%-d"}});
  std::vector<FormatItem> items;
  for (Cursor rest(format); !rest.done();) {
    FormatItem item;
    item.is_specifier = rest.take('%') && rest.peek() != '%';
    item.padded = !item.is_specifier || !rest.take('-');
    if (item.is_specifier && (rest.done() || specifiers.find(rest.peek()) == specifiers.npos)) return std::nullopt;
    item.letter = rest.take_bytes(1)[0];
    items.push_back(item);
  }
  return items;
}

bool has_specifier(std::span<const FormatItem> items, std::string_view specifiers) {
  return std::ranges::any_of(items, [specifiers](const FormatItem& item) {
    return item.is_specifier && specifiers.find(item.letter) != std::string_view::npos;
  });
}

std::span<const Function> time_format_functions() { return kTimeFormatFunctions; }
}  // namespace rs::rows
