// The settings that functions take as text: units of time, formats of time, and paths. The translation for Spark reads
// them in the same way.
#pragma once
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "format/field_spec.h"

namespace rs::rows {
// Up to kMicrosecond, these are also units.
enum class DatePart {
  kYear,
  kQuarter,
  kMonth,
  kWeek,
  kDay,
  kHour,
  kMinute,
  kSecond,
  kMillisecond,
  kMicrosecond,
  kDayOfWeek,
  kIsoDayOfWeek,
  kDayOfYear,
  kIsoYear,
  kEpoch,
};
std::optional<DatePart> date_part_named(std::string_view text);  // Accepts any case, plurals and abbreviations.
std::string_view name_of(DatePart part);
bool needs_year(DatePart part);

struct FormatItem {
  bool is_specifier = false;
  char letter = 0;  // Of the specifier, or the literal byte.
  bool padded = true;
};
constexpr std::string_view kPrintedSpecifiers = "YymdHIMSgfnjuwUWVGaAbBpzZ", kParsedSpecifiers = "YymdHIMSgfnjaAbBpzZ";
constexpr std::string_view kDatedSpecifiers = "YyjuwUWVGaA";  // These depend on the year.
// Expands abbreviations such as %T. Returns nullopt if the format has a specifier that is not among `specifiers`.
std::optional<std::vector<FormatItem>> format_items(std::string_view text, std::string_view specifiers);
bool has_specifier(std::span<const FormatItem> items, std::string_view specifiers);

// Accepts $.a[0], .a[0], and a bare key or index.
std::optional<JsonPath> member_path(std::string_view text);
}  // namespace rs::rows
