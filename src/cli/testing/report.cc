#include "cli/testing/report.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "connectors/kafka/envelope.h"

namespace rs {
namespace {
constexpr size_t kMostShownRows = 20, kMostShownRowBytes = 400;

// Replaces what neither a terminal nor XML can show.
std::string printable(const std::string& text, std::string_view kept) {
  const bool is_text = is_unicode_text(text);
  std::string shown;
  for (const unsigned char c : text) {
    const bool is_plain = c >= 0x80 ? is_text : (c >= ' ' && c != 0x7f) || kept.find(static_cast<char>(c)) != kept.npos;
    shown += is_plain ? std::string(1, static_cast<char>(c)) : c == '\t' ? "\\t" : absl::StrFormat("\\x%02x", c);
  }
  return shown;
}

// Numbers stay as they are written, because reading them as doubles would make different ones equal.
std::string canonical_object(const std::string& line) {
  std::vector<std::string> members(1);
  int depth = 0;
  bool is_quoted = false;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    const bool divides_word = i > 0 && absl::ascii_isalnum(line[i - 1]) && absl::ascii_isalnum(line[i + 1]);
    if (!is_quoted && !divides_word && (c == ' ' || c == '\t' || c == '\r')) continue;
    is_quoted ^= c == '"';
    if (!is_quoted) depth += (c == '{' || c == '[') - (c == '}' || c == ']');
    const bool ends_member = !is_quoted && ((depth == 1 && (c == ',' || c == '{')) || (depth == 0 && c == '}'));
    if (ends_member)
      members.emplace_back();
    else
      members.back() += is_quoted && c == '\\' ? line.substr(i++, 2) : std::string(1, c);
  }
  std::ranges::sort(members);
  std::string text;
  for (const std::string& member : members) text += member + "\n";
  return text;
}

struct ComparedRows {
  std::vector<std::string> lines, keys;
  ComparedRows(const std::string& text, bool is_json) : lines(absl::StrSplit(text, '\n')) {
    RS_CHECK(!lines.empty(), "even the empty text has one part");
    if (lines.back().empty()) lines.pop_back();
    for (const std::string& line : lines)
      keys.push_back(is_json && line.starts_with('{') ? canonical_object(line) : line);
  }
};

std::string shown_line(char sign, const std::string& line) {
  const std::string start = printable(line.substr(0, kMostShownRowBytes), "");
  return std::string(1, sign) + " " + (line.empty() ? "(an empty line)" : start) +
         (line.size() > kMostShownRowBytes ? "...\n" : "\n");
}

std::string rows_missing_in(const ComparedRows& other, const ComparedRows& own, char sign) {
  std::map<std::string, int64_t> left;
  for (const std::string& key : other.keys) ++left[key];
  std::string text;
  size_t count = 0;
  for (size_t i = 0; i < own.keys.size(); ++i)
    if (--left[own.keys[i]] < 0 && ++count <= kMostShownRows) text += shown_line(sign, own.lines[i]);
  return count > kMostShownRows ? absl::StrCat(text, "  and ", count - kMostShownRows, " more\n") : text;
}

std::string xml_text(const std::string& text) {
  return absl::StrReplaceAll(
      printable(text, "\n"),
      {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}, {"\xef\xbf\xbe", "?"}, {"\xef\xbf\xbf", "?"}});
}
}  // namespace

std::string row_difference(const std::string& expected, const std::string& actual, bool ordered, bool is_json) {
  const ComparedRows wanted(expected, is_json), got(actual, is_json);
  std::string text = rows_missing_in(got, wanted, '-') + rows_missing_in(wanted, got, '+');
  if (!text.empty() || !ordered || wanted.keys == got.keys) return text;
  RS_CHECK(wanted.keys.size() == got.keys.size(), "both have the same lines");
  const auto at = static_cast<size_t>(std::ranges::mismatch(wanted.keys, got.keys).in1 - wanted.keys.begin());
  return absl::StrCat("the same lines, but in another order from line ", at + 1, " on\n",
                      shown_line('-', wanted.lines[at]), shown_line('+', got.lines[at]));
}

std::string junit_xml(const std::vector<CaseOutcome>& outcomes) {
  std::string xml = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n";
  for (auto next = outcomes.begin(); next != outcomes.end();) {
    const auto end =
        std::find_if(next, outcomes.end(), [&](const CaseOutcome& each) { return each.file != next->file; });
    RS_CHECK(end > next, "a suite has a test");
    const std::string file = xml_text(next->file);
    const auto failures = std::count_if(next, end, [](const CaseOutcome& each) { return !each.failure.empty(); });
    absl::StrAppend(&xml, "  <testsuite name=\"", file, "\" tests=\"", end - next, "\" failures=\"", failures,
                    "\" errors=\"0\">\n");
    for (; next != end; ++next) {
      absl::StrAppendFormat(&xml, "    <testcase classname=\"%s\" name=\"%s\" time=\"%.3f\"", file,
                            xml_text(next->name), next->seconds);
      const std::string why = xml_text(next->failure);
      xml += why.empty() ? "/>\n"
                         : absl::StrCat(">\n      <failure message=\"", why.substr(0, why.find('\n')), "\">", why,
                                        "</failure>\n    </testcase>\n");
    }
    xml += "  </testsuite>\n";
  }
  return xml + "</testsuites>\n";
}
}  // namespace rs
