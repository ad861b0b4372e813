#include "format/table/cell_number.h"

#include <algorithm>
#include <string>

#include "format/table/cells.h"

namespace rs {
namespace {
using aggregate::Decimal;
using aggregate::NumberFault;

size_t leading_digits(std::string_view text) {
  return std::ranges::find_if(text, [](char c) { return c < '0' || c > '9'; }) - text.begin();
}

// The thousands separator with which `text` begins, or nothing.
std::string_view group_separator(std::string_view text, char mark) {
  constexpr std::string_view kSeparators[] = {",", ".", " ", "'", "\u00a0", "\u202f", "\u2009", "\u2019"};
  if (text.empty() || text[0] == mark) return {};
  for (const std::string_view separator : kSeparators)
    if (text.starts_with(separator)) return separator;
  return {};
}

NumberFault parse_with_mark(std::string_view text, char mark, Decimal* out) {
  constexpr std::string_view kMinusSign = "\u2212";
  std::string plain;
  const auto take = [&](size_t bytes) {
    plain += text.substr(0, bytes);
    text.remove_prefix(bytes);
  };
  text = without_spaces(text);
  if (text.starts_with(kMinusSign)) {
    plain += '-';
    text.remove_prefix(kMinusSign.size());
  }
  if (text.starts_with('-') || text.starts_with('+')) take(1);
  const size_t first = leading_digits(text);
  const bool may_group = first >= 1 && first <= 3 && text[0] != '0';
  take(first);
  for (const std::string_view group = group_separator(text, mark); !group.empty() && text.starts_with(group); take(3)) {
    text.remove_prefix(group.size());
    if (!may_group || leading_digits(text) != 3) return NumberFault::kNotANumber;
  }
  if (text.starts_with(mark)) {
    plain += '.';
    text.remove_prefix(1);
  }
  if (text.find('.') != text.npos) return NumberFault::kNotANumber;
  return aggregate::parse_decimal(plain.append(text), out);
}
}  // namespace

NumberFault parse_cell_number(std::string_view text, DecimalMark mark, Decimal* out) {
  if (mark == DecimalMark::kComma) return parse_with_mark(text, ',', out);
  if (mark != DecimalMark::kAuto || text.find('.') == text.npos) {
    const NumberFault fault = aggregate::parse_decimal(text, out);
    if (fault != NumberFault::kNotANumber) return fault;
  }
  const NumberFault fault = parse_with_mark(text, '.', out);
  Decimal with_comma;
  if (mark == DecimalMark::kPoint || parse_with_mark(text, ',', &with_comma) != NumberFault::kNone) return fault;
  if (fault == NumberFault::kNone && *out == with_comma) return fault;
  if (mark == DecimalMark::kPlain && fault == NumberFault::kNone && text.find(',') == text.npos) return fault;
  // With kPlain a decimal comma would put in doubt how the points before it were read.
  if (fault == NumberFault::kNone || mark == DecimalMark::kPlain) return NumberFault::kAmbiguous;
  *out = with_comma;
  return NumberFault::kNone;
}

bool spells_missing_number(std::string_view text) {
  constexpr std::string_view kSpellings[] = {"-", "NA", "N/A", "n/a", "NULL", "null", "None", "\\N", "#N/A", "<NA>"};
  const auto is_blank = [](char c) { return c == ' ' || (c >= '\t' && c <= '\r'); };
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  if (text.empty()) return true;
  if (text.size() > 4 || (text[0] >= '0' && text[0] <= '9')) return false;
  return std::ranges::find(kSpellings, text) != std::end(kSpellings);
}
}  // namespace rs
