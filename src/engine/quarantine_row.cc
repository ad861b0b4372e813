#include "engine/quarantine_row.h"

#include <charconv>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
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
}  // namespace

std::string quarantine_text(const QuarantineRow& row) {
  RS_CHECK(row.line.find('\n') == std::string::npos, "one line is kept, without its end");
  RS_CHECK((row.place + row.reason).find_first_of("\t\n") == std::string::npos, "a row has three columns");
  std::string text = absl::StrCat(row.place, "\tRS", row.code, " ");
  if (row.stage > 0) absl::StrAppend(&text, "stage ", row.stage, ": ");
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
  const size_t mark = why.find(kWordsMark);
  row.reason = why.substr(0, mark);
  if (mark != why.npos)
    row.last_words = absl::StrReplaceAll(std::string(why.substr(mark + sizeof kWordsMark - 1)),
                                         {{"\\\\", "\\"}, {"\\t", "\t"}, {"\\n", "\n"}});
  return row;
}
}  // namespace rs
