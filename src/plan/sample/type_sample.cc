#include "plan/sample/type_sample.h"

#include <algorithm>
#include <bit>
#include <cfloat>

#include "absl/strings/match.h"
#include "base/rules.h"
#include "format/table/record_view.h"
#include "format/text/scan.h"
#include "re2/re2.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"

namespace rs {
namespace {
constexpr size_t kDeepestSampledValue = 8;
constexpr size_t kMostSampledMembers = 200;  // An object within a record that has more is probably a map.
constexpr size_t kMostSampledColumns = 10'000;

bool has_leading_zero(std::string_view number) {
  if (number.starts_with('-')) number.remove_prefix(1);
  return number.size() > 1 && number[0] == '0' && rows::is_ascii_digit(number[1]);
}

// A lap time such as 1:23.45 is none.
bool spells_time_of_day(std::string_view text) {
  static const RE2 clock(R"(([01]?\d|2[0-3]):\d\d(:\d\d(\.\d{1,6})?)?)");
  return RE2::FullMatch({text.data(), text.size()}, clock);
}

bool is_true_or_false(std::string_view text) {
  return absl::EqualsIgnoreCase({text.data(), text.size()}, "true") ||
         absl::EqualsIgnoreCase({text.data(), text.size()}, "false");
}
}  // namespace

TypeSample::Class TypeSample::class_of_number(const rows::Value& number) {
  if (number.type != rows::Type::kDecimal) return number.type == rows::Type::kInteger ? kInteger : kFraction;
  if (number.scale == 0) return kLongNumber;
  if (std::max(number.mantissa, -number.mantissa) < rows::power_of_ten(DBL_DIG)) return kFraction;
  // A program that prints a double needs up to 17 digits for it.
  const rows::Value real = rows::Value::of_float(rows::to_double(number));
  rows::Arena arena;
  const rows::Value shortest = rows::as_number(rows::Value::of_text(rows::to_text(real, &arena))).value_or(real);
  const bool is_same = shortest.type != rows::Type::kFloat && rows::compare_numbers(shortest, number) == 0;
  return is_same ? kFraction : kLongNumber;
}

TypeSample::Class TypeSample::class_of_time(std::string_view text) {
  constexpr size_t kDateSize = std::string_view("2026-03-01").size();
  if (text.size() < kDateSize || text[4] != '-' || text[7] != '-' || !rows::is_ascii_digit(text[9])) return kOtherTime;
  if (text.size() == kDateSize) return kDate;
  const size_t end = text.find_first_not_of("0123456789:., ", kDateSize + 1);
  return end == std::string_view::npos || std::string_view("AaPp").find(text[end]) != std::string_view::npos
             ? kTimestamp
             : kTimestampWithZone;
}

void TypeSample::note_places(std::string_view number) {
  const size_t comma = number.find(',');
  if (comma == std::string_view::npos) return;
  places_ |= uint64_t{1} << std::min<size_t>(number.size() - comma, 63);
  has_padding_ |= number.ends_with('0') && number.size() > comma + 2;
}

void TypeSample::add_text(const rows::Value& text) {
  using enum rows::Reading::Kind;
  if (rows::is_missing_text(text.text())) {
    classes_ |= TypeSample::kMissing;
    return;
  }
  if ((classes_ & TypeSample::kWord) != 0) return;  // Nothing else can make it more than text.
  are_versions_ = are_versions_ && rows::parse_version(text.text(), 1).has_value();
  const rows::Reading reading = rows::read_value(text);
  if (reading.kind == kNumber && rows::as_number(text)) {
    classes_ |= has_leading_zero(text.text()) ? kCode : class_of_number(reading.value);
    if (text.mark == DecimalMark::kComma) note_places(text.text());
  } else if (reading.kind == kTime) {
    classes_ |= class_of_time(text.text());
    has_nanos_ |= reading.nanos != 0;
  } else if (reading.kind == kDuration && spells_time_of_day(text.text())) {
    classes_ |= kTimeOfDay;
  } else if (reading.kind == kNumber || reading.kind == kDuration || reading.kind == kAmbiguousNumber) {
    classes_ |= kQuantity;
  } else if (reading.kind == rows::Reading::Kind::kVersion) {
    classes_ |= TypeSample::kVersion;
  } else if (reading.kind == rows::Reading::Kind::kAmbiguousDate) {
    classes_ |= TypeSample::kAmbiguousDate;
  } else {
    classes_ |=
        text.type == rows::Type::kCell && is_true_or_false(text.text()) ? TypeSample::kBoolean : TypeSample::kWord;
  }
}

void TypeSample::add_cell(std::string_view cell, DecimalMark mark) {
  if (!cell.empty()) add_text(rows::Value::of_cell(cell, mark));
}

void TypeSample::add_json(const rows::Value& value, size_t depth, rows::JsonReader* reader, rows::Arena* arena) {
  if (value.is_null()) return;
  (value.type == rows::Type::kText ? has_strings_ : has_other_json_) = true;
  if (value.type == rows::Type::kText) return add_text(value);
  if (value.type != rows::Type::kJson) {
    classes_ |= value.is_number() ? class_of_number(value) : value.type == rows::Type::kBoolean ? kBoolean : kQuantity;
    return;
  }
  const bool is_list = value.text().starts_with('[');
  classes_ |= depth > kDeepestSampledValue ? kQuantity : is_list ? kList : kObject;
  if (!has_only(kList) && !has_only(kObject)) return;
  std::vector<rows::Value> elements;
  std::vector<std::pair<rows::Value, rows::Value>> members;
  if (is_list) {
    children_.resize(1);
    reader->elements(value, arena, &elements);
  } else {
    reader->members(value, arena, &members);
  }
  for (const rows::Value& element : elements) children_[0].add_json(element, depth + 1, reader, arena);
  for (const auto& [key, member] : members) {
    auto found = members_.find(key.text());
    if (found == members_.end()) {
      if (members_.size() == (depth == 0 ? kMostSampledColumns : kMostSampledMembers)) {
        if (depth > 0) classes_ |= kQuantity;
        continue;
      }
      found = members_.emplace(key.text(), children_.size()).first;
      children_.emplace_back();
    }
    children_[found->second].add_json(member, depth + 1, reader, arena);
  }
}

void TypeSample::add_records(std::string text, const RecordLayout& layout) {
  RecordScanner(layout).rewrite(text);
  rows::JsonReader reader;
  rows::Arena arena;
  for_each_line(text, [&](std::string_view line) {
    line.remove_prefix(std::min(line.find_first_not_of(" \t\r\v"), line.size()));
    if (line.starts_with('{')) add_json(rows::Value::of_json(line), 0, &reader, &arena);
    arena.clear();
  });
}

DataType::Kind TypeSample::kind_of_values(const Rules& rules) const {
  using Kind = DataType::Kind;
  constexpr uint32_t kNumbers = kInteger | kFraction | kLongNumber,
                     kTimestamps = kDate | kTimestamp | kTimestampWithZone;
  if (has_only(kMissing) || (has_strings_ && has_other_json_)) return Kind::kAny;
  if (has_only(kList) || has_only(kObject)) return has_only(kList) ? Kind::kList : Kind::kStruct;
  // The strings of JSON are never null, and those that spell numbers keep the rules of the verbs.
  const uint32_t nulls = has_strings_ ? 0 : uint32_t{kMissing};
  if (has_only(kBoolean | nulls)) return Kind::kBoolean;
  if (has_only(kNumbers | nulls) && !has_strings_)
    return (classes_ & kLongNumber) != 0 ? Kind::kDecimal : (classes_ & kFraction) != 0 ? Kind::kDouble : Kind::kInt64;
  if (has_only(kTimeOfDay | nulls) && rules.samples_times_of_day) return Kind::kTime;
  if (has_only(kDate | nulls)) return Kind::kDate;
  if (has_only(kTimestamps | nulls)) {
    if ((classes_ & kTimestampWithZone) != 0) return has_nanos_ ? Kind::kTimestampNanosUtc : Kind::kTimestampUtc;
    return has_nanos_ ? Kind::kTimestampNanos : Kind::kTimestamp;
  }
  // A word such as NA must stay null among codes or versions, which it would not be in a text.
  const bool has_gaps = (classes_ & kMissing) != 0 && has_only(kNumbers | kCode | kVersion | kMissing);
  const bool is_by_value = has_gaps || has_only(kNumbers | kQuantity | kTimeOfDay | kMissing) ||
                           has_only(kTimestamps | kOtherTime | kMissing);
  return is_by_value || has_other_json_ ? Kind::kAny : Kind::kText;
}

DataType TypeSample::type(const Rules& rules, bool doubts_commas) const {
  DataType type{kind_of_values(rules)};
  // A program pads all numbers of a column with zeros, or none.
  if (type.is_number() && doubts_commas && has_padding_ && std::popcount(places_) > 1)
    type.kind = DataType::Kind::kText;
  type.is_inferred = type.kind != DataType::Kind::kAny;
  if (type.kind == DataType::Kind::kText && (classes_ & kWord) == 0) {
    if ((classes_ & kAmbiguousDate) != 0) type.collation = DataType::Collation::kAmbiguousDates;
    if ((classes_ & kVersion) != 0 && are_versions_) type.collation = DataType::Collation::kVersions;
  }
  if (!type.is_nested()) return type;
  for (const TypeSample& child : children_) type.children.push_back(child.type(rules));
  for (const auto& [name, place] : members_) type.children[place].name = name;
  return type.children.empty() ? DataType() : type;
}
}  // namespace rs
