#include "rows/value/reading.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"
#include "format/table/cells.h"
#include "rows/value/numbers.h"

namespace rs::rows {
namespace {
using aggregate::NumberFault;

// True for 12/31/2025, 31.12.2025, 1-2-26 and 12/31, with anything after a space or a comma.
bool is_ambiguous_date(std::string_view text) {
  Cursor in(text);
  int first = 0, second = 0, year = 0;
  if (!in.take_digits(1, 2, &first)) return false;
  const char separator = in.peek();
  if (separator != '/' && separator != '.' && separator != '-') return false;
  in.take(separator);
  if (!in.take_digits(1, 2, &second))  // 01-Mar-26 might start with the year.
    return take_month_name(&in, &second) && in.take(separator) && in.take_digits(2, 2, &year) &&
           !is_ascii_digit(in.peek());
  if (std::min(first, second) < 1 || std::min(first, second) > 12 || std::max(first, second) > 31) return false;
  if (in.take(separator)) {
    // With dots, a short year would make dates of versions such as 1.2.10, unless a number has a leading zero.
    const bool may_be_short = separator != '.' || text.starts_with('0') || (text.find(".0") == 2 && text.size() >= 8);
    if (!in.take_digits(4, 4, &year) && !(may_be_short && in.take_digits(2, 2, &year))) return false;
  } else {
    // Without a year, 1/2 and 9/11 Report are more likely not dates.
    const bool has_two_digits_each = text.size() - in.rest().size() == 5;
    return separator == '/' && has_two_digits_each && (in.done() || (in.peek() == ' ' && is_ascii_digit(in.peek(1))));
  }
  return in.done() || in.peek() == ' ' || in.peek() == ',' || in.peek() == 'T';
}

std::string_view take_currency(Cursor* in) {
  constexpr std::string_view kCurrencies[] = {"$", "\u20ac", "\u00a3", "\u00a5", "\u20b9", "\u20a9", "\u20bd"};
  for (const std::string_view sign : kCurrencies)
    if (in->take(sign)) return sign;
  return {};
}

// Returns the factor of K, kB, MiB and the like, and sets *bytes if they count bytes. Returns 0 for another suffix.
int64_t size_factor(std::string_view suffix, bool* bytes) {
  RS_CHECK(!suffix.empty(), "the caller has found a suffix");
  *bytes = true;
  if (suffix == "B" || suffix == "bytes" || suffix == "byte") return 1;
  const size_t prefix = std::string_view("KMGTP").find(suffix[0] == 'k' ? 'K' : suffix[0]);
  suffix.remove_prefix(1);
  const bool binary = suffix == "i" || suffix == "iB";
  *bytes = !suffix.empty();
  if (prefix == std::string_view::npos || (*bytes && !binary && suffix != "B")) return 0;
  int64_t factor = 1;
  for (size_t i = 0; i <= prefix; ++i) factor *= binary ? 1024 : 1000;
  return factor;
}

// A suffix of hexadecimal letters is more likely the end of an id.
bool is_unit(std::string_view suffix) {
  const auto fits = [](char c) { return is_ascii_letter(c) || c == '/' || c == '%' || (c & 0x80) != 0; };
  return suffix.size() <= 6 && std::ranges::all_of(suffix, fits) &&
         suffix.find_first_not_of("abcdefABCDEF") != suffix.npos;
}

// Sets the unit of an amount and returns its factor, or 0 if the text after the number is not a unit.
int64_t read_unit(std::string_view suffix, Reading* amount) {
  if (suffix.empty()) return amount->unit.empty() ? 0 : 1;
  bool bytes = false;
  const int64_t factor = size_factor(suffix, &bytes);
  if (factor != 0 && !bytes) return factor;
  if (!amount->unit.empty() || (factor == 0 && !is_unit(suffix))) return 0;
  Cursor currency(suffix);
  amount->unit = factor != 0 ? "B" : suffix;
  amount->unit_is_optional = factor != 0 || (!take_currency(&currency).empty() && currency.done());
  return std::max<int64_t>(factor, 1);
}

// Reads $95.00, -$1,200, 1.234,50 €, 12%, 1.5GB, 10k or 5 kg.
bool read_amount(const Value& value, Reading* reading) {
  Reading amount = *reading;
  Cursor in(without_spaces(value.text()));
  const bool negative = in.take('-');
  amount.unit = take_currency(&in);
  const std::string_view rest = without_spaces(in.rest());
  const size_t end = rest.find_last_of("0123456789") + 1;
  const std::string_view digits = rest.substr(0, end);
  if (end == 0 || digits.find_first_not_of("0123456789.,' ", digits.starts_with('-') ? 1 : 0) != digits.npos)
    return false;
  const int64_t factor = read_unit(without_spaces(rest.substr(end)), &amount);
  if (factor == 0) return false;
  DecimalMark mark = value.type == Type::kCell ? value.mark : DecimalMark::kAuto;
  if (mark == DecimalMark::kAuto || mark == DecimalMark::kPlain) {
    const bool english = amount.unit == "$" || amount.unit == "\u00a3";
    const bool doubtful = amount.unit == "\u20ac" || digits.find(',') != digits.npos;
    mark = doubtful && !english ? DecimalMark::kAuto : DecimalMark::kPoint;
  }
  Value number;
  const NumberFault fault = parse_number(Value::of_cell(digits, mark), &number);
  if (fault == NumberFault::kAmbiguous) reading->kind = Reading::Kind::kAmbiguousNumber;
  if (fault != NumberFault::kNone) return fault == NumberFault::kAmbiguous;
  amount.kind = Reading::Kind::kNumber;
  amount.value = multiply_numbers(number, Value::of_integer(negative ? -factor : factor)).spelled(value.text());
  *reading = amount;
  return true;
}

bool read_ticks(const std::optional<Ticks>& ticks, Type type, Reading* reading) {
  if (!ticks) return false;
  reading->kind = type == Type::kTime ? Reading::Kind::kTime : Reading::Kind::kDuration;
  reading->value = Value::of(type, ticks->micros).spelled(reading->value.text());
  reading->nanos = ticks->nanos;
  reading->form = ticks->form;
  return true;
}

// With a decimal comma, 1.234.567 is a number. If the mark is not known, it is one unless it could be an IPv4 address.
bool prefers_version(const Value& value) {
  if (value.type != Type::kCell || value.mark == DecimalMark::kPlain || value.mark == DecimalMark::kPoint) return true;
  return value.mark == DecimalMark::kAuto && std::ranges::count(value.text(), '.') == 3;
}

// Tests 16 bytes at a time without branches, which compilers turn into vector instructions.
bool has_word_separator(std::string_view text) {
  const auto is_separator = [](char c) -> uint8_t { return c <= ' ' || c == '-' || c == '/' || c == ',' ? 1 : 0; };
  constexpr size_t kBlock = 16;
  if (text.size() < kBlock) return std::ranges::any_of(text, is_separator);
  uint8_t found = 0;
  for (size_t at = 0; at < text.size() && found == 0; at += kBlock) {
    const char* const block = text.data() + std::min(at, text.size() - kBlock);
    for (size_t i = 0; i < kBlock; ++i) found |= is_separator(block[i]);
  }
  return found != 0;
}

void read_text(const Value& value, Reading* reading) {
  using enum Reading::Kind;
  const std::string_view text = value.text();
  // Most words end here. A single word that is more than a word is short, as NA is, or starts like Infinity, v1.2 or
  // PT1H.
  if (text.size() > 4 && is_ascii_letter(text[0]) && text[0] != 'I' && text[0] != 'v' && text[0] != 'P' &&
      !has_word_separator(text))
    return;
  if (text.size() > 6 && text[4] == '-' && read_ticks(parse_time(text), Type::kTime, reading)) return;
  const bool is_date = text.size() >= 3 && is_ambiguous_date(text);
  const bool is_version = !is_date && parse_version(text, text.starts_with('v') ? 2 : 3).has_value();
  if (is_date || (is_version && prefers_version(value))) {
    reading->kind = is_date ? kAmbiguousDate : kVersion;
    return;
  }
  Value number;
  // A string such as 12,500.00 is read like a cell, because the order of its bytes would be wrong too.
  const bool has_groups = value.type == Type::kText && text.size() > 4 && text.substr(1, 4).find(',') != text.npos;
  const NumberFault fault = parse_number(has_groups ? Value::of_cell(text) : value, &number);
  if (fault == NumberFault::kNone) {
    reading->kind = kNumber;
    reading->value = number;
  } else if (fault == NumberFault::kMissing) {
    if (value.type == Type::kCell) reading->kind = kMissing;
  } else if (is_version || fault == NumberFault::kAmbiguous) {
    reading->kind = is_version ? kVersion : kAmbiguousNumber;
  } else if (text.size() <= 64 && std::ranges::any_of(text, is_ascii_digit)) {
    if (read_ticks(parse_time(text), Type::kTime, reading)) return;
    if (!read_ticks(parse_duration(text), Type::kDuration, reading)) read_amount(value, reading);
  }
}

// A parser or recognize() may have read a time of syslog earlier, and then only its spelling shows the lack of a year.
bool lacks_year(const Value& time) {
  // Most times are recent and need not be parsed again. The margin allows for arithmetic.
  constexpr absl::CivilDay kEpoch(1970, 1, 1);
  constexpr int64_t kStart = (absl::CivilDay(kAssumedYear - 10, 1, 1) - kEpoch) * kDayMicros;
  if (time.data == nullptr || time.integer < kStart || time.integer > kStart + 20 * 366 * kDayMicros) return false;
  const std::optional<Ticks> ticks = parse_time(time.text());
  return ticks && ticks->form == Ticks::Form::kNoYear;
}
}  // namespace

std::optional<Version> parse_version(std::string_view text, size_t least_numbers) {
  Cursor in(text);
  in.take('v');
  Version version;
  size_t count = 0;
  do {
    if (count == version.numbers.size() || !in.take_digits(1, 9, &version.numbers[count++])) return std::nullopt;
  } while (in.take('.'));
  version.suffix = in.rest();
  const bool ends_well = in.done() || std::string_view("-+:/").find(in.peek()) != std::string_view::npos;
  return count >= least_numbers && ends_well ? std::optional(version) : std::nullopt;
}

Reading read_value(const Value& value) {
  using enum Reading::Kind;
  constexpr Reading::Kind kKinds[] = {kMissing, kBoolean,  kNumber, kNumber, kNumber,
                                      kTime,    kDuration, kWord,   kWord,   kJson};
  RS_CHECK(static_cast<size_t>(value.type) < std::size(kKinds), "each type has a kind");
  Reading reading{.kind = kKinds[static_cast<size_t>(value.type)], .source = value.type, .value = value};
  if (reading.is_text() && value.collation() == Collation::kByValue) read_text(value, &reading);
  if (value.type == Type::kTime && lacks_year(value)) reading.form = Ticks::Form::kNoYear;
  return reading;
}

std::optional<double> magnitude_of_value(const Value& value) {
  const Reading reading = read_value(value);
  if (reading.kind == Reading::Kind::kTime) return static_cast<double>(reading.value.integer);
  if (reading.kind != Reading::Kind::kNumber || !std::isfinite(to_double(reading.value))) return std::nullopt;
  return to_double(reading.value);
}

Value recognize(const Value& value) {
  if (value.type != Type::kText && value.type != Type::kCell) return value;
  const Reading reading = read_value(value);
  return reading.kind == Reading::Kind::kMissing ? Value() : reading.value;
}
}  // namespace rs::rows
