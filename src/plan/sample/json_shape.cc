#include "plan/sample/json_shape.h"

#include <algorithm>
#include <map>

#include "base/check.h"
#include "base/error.h"
#include "format/table/cells.h"
#include "format/table/record_view.h"
#include "format/text/json_field.h"
#include "format/text/scan.h"
#include "re2/re2.h"
#include "rows/time/ambiguous_times.h"

namespace rs {
namespace {
using LayoutKind = RecordLayout::Kind;
constexpr size_t kLongGluedLine = kSampleBytes / 2;

// The sample as it looks with one layout.
struct JsonSampleReading {
  RecordLayout layout;
  JsonNames names = {};
  size_t broken_bytes = 0;  // Of the malformed records, without the bytes that a layout rewrites.
  bool open_array = false;
};

JsonSampleReading read_json_sample(const TableSample& sample, const JsonRules& rules, LayoutKind kind) {
  JsonSampleReading reading{{.kind = kind, .comment = rules.comment}};
  std::string text = sample.text;
  RecordScanner scanner(reading.layout);
  scanner.rewrite(text);
  reading.open_array = scanner.in_array();
  for_each_line(text, [&](std::string_view line) {
    std::string record;
    put_as_utf8(line.substr(line.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0), Encoding::kAuto, &record);
    if (is_blank_line(record) || (rules.comment != '\0' && record[0] == rules.comment)) return;
    if (rules.former) {
      reading.names.complete &= !line.starts_with(kByteOrderMark) && collect_json_names(record, &reading.names.paths);
      return;
    }
    const JsonOutline outline = outline_objects(record, &reading.names);
    const bool is_cut = !sample.whole && line.data() + line.size() == text.data() + text.size();
    if (outline == JsonOutline::kValid || (outline == JsonOutline::kTruncated && is_cut)) return;
    reading.names.complete = false;
    reading.broken_bytes += std::ranges::count_if(
        line, [](char c) { return std::string_view(" \t\r,[]").find(c) == std::string_view::npos; });
  });
  return reading;
}

// The guess from the first line alone.
LayoutKind layout_by_first_line(std::string_view text) {
  const std::string_view first = without_spaces(text.substr(0, text.find_first_of("\r\n")));
  const bool torn_line = text.substr(line_end(text, 0)).starts_with("{\"");  // A new record follows an open one.
  const bool spans_lines =
      text.starts_with('{') && !torn_line && (!first.ends_with('}') || text.find('\n') == text.npos);
  return text.starts_with('[') || spans_lines ? LayoutKind::kJson : LayoutKind::kLines;
}

// The first operator splits a line of several objects, but the line must stay within the limit on its length.
bool has_long_glued_line(std::string_view text) {
  bool found = false;
  for_each_line(text, [&](std::string_view line) {
    std::vector<std::string_view> objects;
    if (line.size() < kLongGluedLine) return;
    split_objects(line, &objects);
    found |= objects.size() > 1;
  });
  return found;
}
}  // namespace

std::vector<std::string> members_with_numeric_dates(const TableSample& sample) {
  constexpr size_t kExaminedBytes = 8192;
  static const RE2 kNumericMember(R"re("([^"]+)"\s*:\s*"?([\d.]+)["\s,}])re");
  std::map<std::string, bool> are_dates;
  re2::StringPiece text(sample.text.data(), std::min(sample.text.size(), kExaminedBytes));
  for (std::string name, number; RE2::FindAndConsume(&text, kNumericMember, &name, &number);) {
    const rows::NumericDate date = rows::date_in_number(number);
    are_dates.try_emplace(name, true).first->second &=
        date == rows::NumericDate::kDayNumber || date == rows::NumericDate::kShort;
  }
  std::vector<std::string> names;
  for (const auto& [name, is_date] : are_dates)
    if (is_date) names.push_back(name);
  return names;
}

StatusOr<JsonShape> find_json_shape(const TableSample& sample, const JsonRules& rules, JsonNames* names) {
  RS_CHECK(!rules.former || !rules.live, "the releases before rows read no live tables");
  JsonSampleReading reading =
      read_json_sample(sample, rules, rules.live ? LayoutKind::kLines : layout_by_first_line(sample.text));
  if (reading.broken_bytes > 0 && !rules.live && !sample.text.starts_with('[')) {
    const bool by_lines = reading.layout.kind == LayoutKind::kLines;
    JsonSampleReading other = read_json_sample(sample, rules, by_lines ? LayoutKind::kJson : LayoutKind::kLines);
    // One unbalanced line makes a single record of all that follows, so the records may span lines only if all are
    // sound.
    if (other.broken_bytes < (by_lines ? 1 : reading.broken_bytes)) reading = std::move(other);
  }
  const size_t last = sample.end.find_last_not_of(" \t\r\n");
  if (reading.open_array && (sample.whole || (last != std::string::npos && sample.end[last] != ']')))
    return make_error(ErrorId::kBrokenJson, sample.name + " ends inside a JSON array");
  names->complete &= reading.names.complete && sample.whole;
  JsonShape shape{.layout = reading.layout, .paths = reading.names.paths};
  constexpr size_t kMostNames = 10'000;
  if (names->paths.size() < kMostNames) {
    for (std::string& path : reading.names.in_order)
      if (!names->paths.contains(path)) names->in_order.push_back(std::move(path));
    names->paths.merge(reading.names.paths);
  } else {
    names->complete = false;
  }
  if (!rules.former && !rules.live && has_long_glued_line(sample.text)) shape.layout.kind = LayoutKind::kGluedJson;
  if (shape.layout.kind != LayoutKind::kLines)
    shape.description = sample.text.starts_with('[') ? "a JSON array" : "JSON objects";
  return shape;
}
}  // namespace rs
