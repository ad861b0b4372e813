#include "engine/errors/quarantine_row.h"

#include <charconv>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"

namespace rs {
namespace {
constexpr char kWordsMark[] = "; stderr: ";

// Removes `before`, a number and `after` from the front of *text, if all three are there.
template <class Number>
bool take_framed_number(std::string_view before, Number* number, std::string_view after, std::string_view* text) {
  if (!text->starts_with(before)) return false;
  Number value = 0;
  const auto read = std::from_chars(text->data() + before.size(), text->data() + text->size(), value);
  const std::string_view rest = text->substr(static_cast<size_t>(read.ptr - text->data()));
  if (read.ec != std::errc() || value <= 0 || !rest.starts_with(after)) return false;
  *number = value;
  *text = rest.substr(after.size());
  return true;
}

std::string sink_text(const std::vector<std::string>& key) {
  const auto add_escaped = [](std::string* out, const std::string& name) {
    *out += absl::StrReplaceAll(name, {{"%", "%25"}, {",", "%2C"}, {":", "%3A"}, {"\t", "%09"}, {"\n", "%0A"}});
  };
  return absl::StrCat("sink", key.empty() ? "" : " key=", absl::StrJoin(key, ",", add_escaped), ": ");
}

// Removes what sink_text() writes from the front of *text, if it is there.
std::optional<std::vector<std::string>> take_sink_key(std::string_view* text) {
  constexpr std::string_view kWithKey = "sink key=";
  const size_t end = text->find(": ");
  const std::string_view head = text->substr(0, end);
  if (end == text->npos || (head != "sink" && !head.starts_with(kWithKey))) return std::nullopt;
  std::vector<std::string> key;
  if (head != "sink") key = absl::StrSplit(std::string(head.substr(kWithKey.size())), ',');
  for (std::string& name : key)
    absl::StrReplaceAll({{"%25", "%"}, {"%2C", ","}, {"%3A", ":"}, {"%09", "\t"}, {"%0A", "\n"}}, &name);
  text->remove_prefix(end + 2);
  return key;
}
}  // namespace

std::string quarantine_text(const QuarantineRow& row) {
  RS_CHECK(row.line.find('\n') == std::string::npos, "one line is kept, without its end");
  RS_CHECK((row.place + row.reason).find_first_of("\t\n") == std::string::npos, "a row has three columns");
  std::string text = absl::StrCat(row.place, "\tRS", row.code, " ");
  if (row.stage > 0) absl::StrAppend(&text, "stage ", row.stage, ": ");
  if (row.sink_key) text += sink_text(*row.sink_key);
  text += row.reason;
  if (!row.last_words.empty())
    text += kWordsMark + absl::StrReplaceAll(row.last_words, {{"\\", "\\\\"}, {"\t", "\\t"}, {"\n", "\\n"}});
  absl::StrAppend(&text, "\t", row.line, "\n");
  return text;
}

std::optional<QuarantineRow> parse_quarantine_row(std::string_view text) {
  const size_t first = text.find('\t'), second = text.find('\t', first + 1);
  if (second == text.npos || text.find('\n') != text.npos) return std::nullopt;
  QuarantineRow row{.place = std::string(text.substr(0, first)), .line = std::string(text.substr(second + 1))};
  std::string_view why = text.substr(first + 1, second - first - 1);
  if (!take_framed_number("RS", &row.code, " ", &why)) return std::nullopt;
  take_framed_number("stage ", &row.stage, ": ", &why);
  if (row.stage == 0) row.sink_key = take_sink_key(&why);
  const size_t mark = row.sink_key ? why.npos : why.find(kWordsMark);
  row.reason = why.substr(0, mark);
  if (mark != why.npos)
    row.last_words = absl::StrReplaceAll(std::string(why.substr(mark + sizeof kWordsMark - 1)),
                                         {{"\\\\", "\\"}, {"\\t", "\t"}, {"\\n", "\n"}});
  return row;
}
}  // namespace rs
