#include "plan/sample/doubtful_values.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "base/error.h"
#include "base/rules.h"
#include "format/table/record_view.h"
#include "format/text/json_field.h"
#include "format/text/scan.h"
#include "operators/aggregate/stats/units.h"
#include "re2/re2.h"
#include "rows/formats/format.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"

namespace rs {
namespace {
using SampledValues = std::span<const rows::Value>;
using TwoValues = std::optional<std::pair<std::string, std::string>>;

std::string sampled_text(const rows::Value& value) {
  rows::Arena arena;
  return std::string(rows::to_text(value, &arena));
}

// A bare number fits an amount such as $5, and zero fits any.
TwoValues with_different_units(SampledValues values, std::span<const std::string> groups) {
  struct Unit {
    std::string_view name;
    bool is_optional;
    size_t row;
  };
  std::map<std::string_view, Unit> units;
  TwoValues found;
  for (size_t row = 0; row < values.size(); ++row) {
    const rows::Reading reading = rows::read_value(values[row]);
    const bool is_duration = reading.kind == rows::Reading::Kind::kDuration;
    if (reading.kind == rows::Reading::Kind::kMissing) continue;
    if (!is_duration && reading.kind != rows::Reading::Kind::kNumber) return std::nullopt;  // 3M is a name here.
    if (found || (!is_duration && rows::to_double(reading.value) == 0)) continue;
    const Unit own{is_duration ? " time" : reading.unit, !is_duration && reading.unit_is_optional, row};
    Unit& first = units.try_emplace(groups[row], own).first->second;
    if (first.name.empty() && own.is_optional) first = own;
    if (first.name != own.name && !(own.name.empty() && first.is_optional))
      found = {sampled_text(values[first.row]), sampled_text(values[row])};
  }
  return found;
}

// Returns two values of one group whose units are known to differ.
TwoValues with_known_units(SampledValues values, std::span<const std::string> groups) {
  std::map<std::string_view, const rows::Value*> firsts;
  TwoValues found;
  for (size_t row = 0; row < values.size(); ++row) {
    const uint8_t unit = stats::unit_code(values[row]);
    if (unit == stats::kAmongWords) return std::nullopt;
    if (unit == stats::kNoUnit || found) continue;
    const rows::Value& first = *firsts.try_emplace(groups[row], &values[row]).first->second;
    if (stats::unit_code(first) != unit) found = {sampled_text(first), sampled_text(values[row])};
  }
  return found;
}

// Times without a year cross New Year if some are late in a year, some are early, and none lies between.
TwoValues across_new_year(SampledValues values) {
  const rows::Value *late = nullptr, *early = nullptr;
  for (const rows::Value& value : values) {
    const rows::Reading reading = rows::read_value(value);
    if (reading.kind == rows::Reading::Kind::kMissing) continue;
    if (reading.kind != rows::Reading::Kind::kTime || reading.form != rows::Ticks::Form::kNoYear) return std::nullopt;
    static const RE2 late_month("Oct|Nov|Dec"), early_month("Jan|Feb|Mar");
    const std::string text = sampled_text(value);
    if (RE2::PartialMatch(text, late_month)) {
      late = &value;
    } else if (RE2::PartialMatch(text, early_month)) {
      early = &value;
    } else {
      return std::nullopt;
    }
  }
  if (late == nullptr || early == nullptr) return std::nullopt;
  return std::pair(sampled_text(*late), sampled_text(*early));
}

// Codes such as 007 are no numbers, and neither are any numbers among words.
TwoValues with_two_spellings(SampledValues values, rows::Reading::Kind kind) {
  std::map<std::string, std::string> spellings;
  TwoValues found;
  for (const rows::Value& value : values) {
    const rows::Reading reading = rows::read_value(value);
    if (reading.kind == rows::Reading::Kind::kMissing) continue;
    const std::string text = sampled_text(value);
    const bool is_code = kind == rows::Reading::Kind::kNumber && text.size() > 1 && text[0] == '0' &&
                         absl::ascii_isdigit(static_cast<unsigned char>(text[1]));
    if (reading.kind != kind || is_code || (kind == rows::Reading::Kind::kNumber && !rows::as_number(value)))
      return std::nullopt;
    std::string key;
    rows::put_order_key(value, false, &key);
    const std::string& first = spellings.try_emplace(std::move(key), text).first->second;
    if (!found && first != text) found = {first, text};
  }
  return found;
}

TwoValues with_and_without_offset(SampledValues values) {
  static const RE2 offset(R"(\d:\d\d.*([zZ]|[-+]\d|UTC|GMT))");
  std::string with, without;
  for (const rows::Value& value : values) {
    if (rows::read_value(value).kind != rows::Reading::Kind::kTime) continue;
    const std::string text = sampled_text(value);
    (RE2::PartialMatch(text, offset) ? with : without) = text;
  }
  return with.empty() || without.empty() ? TwoValues() : std::pair(without, with);
}

bool is_named_like_version(const std::string& column) {
  static const RE2 name("(?i)version|release|(^|[^a-z])ver($|[^a-z])");
  return RE2::PartialMatch(column, name);
}

// NA is Namibia among the codes of countries, and North America among those of regions.
bool has_na_among_codes(SampledValues values) {
  static const RE2 code("[A-Z]{2,5}");
  bool has_na = false, has_other = false;
  for (const rows::Value& value : values) {
    if (rows::is_absent(value)) continue;
    if (value.type != rows::Type::kCell || !RE2::FullMatch(std::string(value.text()), code)) return false;
    if (value.text() == "TRUE" || value.text() == "FALSE") return false;
    (value.text() == "NA" ? has_na : has_other) = true;
  }
  return has_na && has_other;
}
}  // namespace

DoubtfulValues::DoubtfulValues(const SourceSpec& source, std::span<const StageSpec> stages)
    : source_(source), uses_(column_uses(stages)) {
  if (source.settings.contains("changes") && source.settings.contains("key"))
    change_key_ = absl::StrSplit(source.settings.at("key"), ',');
  for (const std::string& name : change_key_) columns_[name];
  for (const ColumnUse& use : uses_) {
    columns_[use.column];
    for (const std::string& name : use.others) columns_[name];
  }
}

bool DoubtfulValues::is_full() const {
  constexpr size_t kMostValues = 20'000;
  return columns_.empty() || columns_.begin()->second.size() * columns_.size() >= kMostValues;
}

void DoubtfulValues::add_cells(const std::vector<std::string>& names, std::span<const std::vector<std::string>> rows,
                               std::span<const DecimalMark> marks) {
  if (is_full()) return;
  for (auto& [name, values] : columns_) {
    auto found = std::ranges::find(names, name);
    if (found == names.end())
      found = std::ranges::find_if(names, [&](const std::string& each) { return absl::EqualsIgnoreCase(each, name); });
    const auto place = static_cast<size_t>(found - names.begin());
    for (const std::vector<std::string>& row : rows)
      values.push_back(place < std::min(row.size(), names.size())
                           ? rows::Value::of_cell(arena_.copy(row[place]), marks[place])
                           : rows::Value());
  }
}

void DoubtfulValues::add_records(std::string_view text, const RecordLayout& layout) {
  if (is_full()) return;
  std::string lines(text);
  RecordScanner(layout).rewrite(lines);
  const std::string_view kept = arena_.copy(std::string_view(lines).substr(0, line_begin(lines, lines.size())));
  for (auto& [name, values] : columns_) {
    rows::JsonReader reader(parse_json_path("." + name).value_or(JsonPath{{name}}));
    for_each_line(kept, [&](std::string_view line) {
      line.remove_prefix(std::min(line.find_first_not_of(" \t\r\v"), line.size()));
      rows::Value value;
      const bool is_found = line.starts_with('{') && reader.member(rows::Value::of_json(line), &arena_, &value);
      values.push_back(is_found ? value : rows::Value());
    });
  }
}

void DoubtfulValues::add_notes(std::vector<std::string>* notes) const {
  const auto add = [notes](std::string note) {
    if (!note.empty() && std::ranges::count(*notes, note) == 0) notes->push_back(std::move(note));
  };
  for (const std::string& column : change_key_) add(note_of_change_key(column));
  for (const ColumnUse& use : uses_) add(note_of(use));
}

Status DoubtfulValues::check(const JobSpec& job) const {
  if (!job.rules().refuses_misleading_jobs) return Ok();
  const bool replaces_rows = source_.unbounded() && job.sink.is_external() && job.sink.connector().takes_rows;
  for (const ColumnUse& use : uses_) {
    if (use.is_certain && use.kind == ColumnUse::Kind::kOrder) RS_RETURN_IF_ERROR(check_units(use));
    if (use.is_certain && use.kind == ColumnUse::Kind::kSimpleKey && replaces_rows)
      RS_RETURN_IF_ERROR(check_empty_keys(use));
  }
  return Ok();
}

Status DoubtfulValues::check_units(const ColumnUse& use) const {
  const TwoValues two = with_known_units(columns_.at(use.column), groups_of(use));
  if (!two) return Ok();
  return make_error(ErrorId::kVerbUse,
                    absl::Substitute("`$0` has different units, as in $2 and $3, which `$1` does not convert",
                                     use.column, use.stage, two->first, two->second),
                    {{"next", stats::kAdviceOnUnits}});
}

// The key of such a group is null until its first empty text, and a table would then keep the row of each.
Status DoubtfulValues::check_empty_keys(const ColumnUse& use) const {
  const std::vector<rows::Value>& values = columns_.at(use.column);
  const auto is_empty_text = [](const rows::Value& value) {
    return value.type == rows::Type::kText && value.size == 0;
  };
  if (std::ranges::none_of(values, is_empty_text) || std::ranges::none_of(values, &rows::Value::is_null)) return Ok();
  return make_error(ErrorId::kVerbUse,
                    absl::Substitute("`$0` has nulls and empty texts, which are one key in `$1`, but two in the table",
                                     use.column, use.stage),
                    {{"next", absl::Substitute("to keep them apart, use `stats`, as in stats count(); to unite them, "
                                               "begin with: set $0 = coalesce($0, '')",
                                               use.column)}});
}

std::vector<std::string> DoubtfulValues::groups_of(const ColumnUse& use) const {
  std::vector<std::string> groups(columns_.at(use.column).size());
  for (const std::string& other : use.others)
    for (size_t row = 0; row < groups.size(); ++row) groups[row] += sampled_text(columns_.at(other)[row]) + '\n';
  return groups;
}

std::string DoubtfulValues::note_of(const ColumnUse& use) const {
  using enum ColumnUse::Kind;
  const std::vector<rows::Value>& values = columns_.at(use.column);
  if (use.kind == kOrder) return note_of_order(use);
  if (use.kind == kSimpleKey) return "";
  if (use.kind == kNullTest) {
    if (!has_na_among_codes(values)) return "";
    return absl::Substitute(
        "NA in `$0` counts as null in `$1`, but may be a code; to keep it, write cast($0 as text), and to confirm that "
        "it is null, nullif($0, 'NA')",
        use.column, use.stage);
  }
  if (is_named_like_version(use.column) != (use.kind == kNumberKey)) return "";
  const TwoValues two = with_two_spellings(values, rows::Reading::Kind::kNumber);
  if (!two) return "";
  return absl::Substitute(use.kind == kTextKey
                              ? "$2 and $3 are different keys in `$1`; to group by value, put `set $0 = cast($0 as "
                                "double)` before it"
                              : "`$0` is read as a number, so $2 and $3 are one value in `$1`; if they are versions, "
                                "declare the column as VARCHAR",
                          use.column, use.stage, two->first, two->second);
}

std::string DoubtfulValues::note_of_order(const ColumnUse& use) const {
  const std::vector<rows::Value>& values = columns_.at(use.column);
  if (const TwoValues two = across_new_year(values))
    return absl::Substitute(
        "`$0` has no year, so `$1` takes $3 for earlier than $2; give it one first, as in: set $0 = "
        "strptime(if(month($0) > 6, \"2025 \", \"2026 \") || $0, \"%Y %b %d %H:%M:%S\")",
        use.column, use.stage, two->first, two->second);
  const TwoValues two = with_different_units(values, groups_of(use));
  if (!two) return "";
  return absl::Substitute(
      "`$0` has different units, as in $2 and $3, which `$1` does not convert; convert the values to one unit first, "
      "or keep only one with `where`",
      use.column, use.stage, two->first, two->second);
}

std::string DoubtfulValues::note_of_change_key(const std::string& column) const {
  const std::vector<rows::Value>& values = columns_.at(column);
  const auto declared = source_.settings.find("key_types");
  const DataType types = parse_schema(declared != source_.settings.end() ? declared->second : "").value_or(DataType());
  if (const DataType* const type = types.member(column)) {
    const TwoValues two = type->is_timestamp() && type->is_inferred ? with_and_without_offset(values) : TwoValues();
    if (!two) return "";
    return absl::Substitute(
        "the key `$0` has times with and without an offset, as in $2 and $1, and after SET TimeZone those are never "
        "the same key; give all of them an offset",
        column, two->first, two->second);
  }
  TwoValues two = with_two_spellings(values, rows::Reading::Kind::kTime);
  const char* const type = two ? "timestamptz" : "double";
  if (!two && !is_named_like_version(column)) two = with_two_spellings(values, rows::Reading::Kind::kNumber);
  if (!two) return "";
  return absl::Substitute(
      "the key `$0` is compared as text, so $1 and $2 are different rows; add key_types=$0:$3 after the source, or "
      "key_types=$0:text to confirm that",
      column, two->first, two->second, type);
}
}  // namespace rs
