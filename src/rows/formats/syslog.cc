// Reads syslog lines in three layouts, of which the first two may start with a <priority>:
//
//   Mar  1 10:00:05 host program[pid]: message                 RFC 3164
//   2026-03-01T10:00:05+01:00 host program[pid]: message       rsyslog's files, and journalctl -o short-iso
//   <priority>1 time host program pid id [data] message        RFC 5424
#include <array>

#include "absl/strings/ascii.h"
#include "re2/re2.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
class SyslogFormat {
 public:
  enum Field { kTime, kHost, kProgram, kPid, kMessage, kPriority, kData };  // The positions are stored in plans.
  static constexpr std::array kNames = {"time", "host", "program", "pid", "message", "priority", "data"};

  explicit SyslogFormat(const Parse& parse) : parse_(parse) {}

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    fields_ = {};
    rest_ = text;
    if (rest_.starts_with('<')) {
      const size_t close = rest_.find_first_not_of("0123456789", 1);
      if (close < 2 || close > 4 || rest_[close] != '>') return false;
      fields_[kPriority] = take(close + 1).substr(1, close - 1);
    }
    if (!(!fields_[kPriority].empty() && rest_.starts_with("1 ") ? read_structured() : read_traditional()))
      return false;
    for (size_t i = 0; i < parse_.columns.size(); ++i) {
      const uint32_t field = parse_.columns[i].position;
      row[i] = field < fields_.size() ? convert(field, arena) : Value();
    }
    return true;
  }

  Status refusal(std::string_view text) const {
    return no_match(parse_, text, "in a syslog format",
                    "expected TIME HOST PROGRAM[PID]: MESSAGE, or RFC 5424; read other layouts with parse regex");
  }

 private:
  // In a shape, 9 is a digit, a is a letter, and _ is a digit or a space.
  static bool starts_with_shape(std::string_view text, std::string_view shape) {
    const auto fits = [](char wanted, char c) {
      if (wanted == '9' || wanted == '_') return absl::ascii_isdigit(c) || (wanted == '_' && c == ' ');
      return wanted == 'a' ? absl::ascii_isalpha(c) : c == wanted;
    };
    return text.size() >= shape.size() && std::equal(shape.begin(), shape.end(), text.begin(), fits);
  }

  std::string_view take(size_t size) {
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  // Takes the text up to the next space from `from` on, and drops that space.
  std::string_view take_word(size_t from = 0) {
    const std::string_view word = take(rest_.find(' ', from));
    take(1);
    return word;
  }

  bool read_traditional() {
    if (starts_with_shape(rest_, "aaa _9 99:99:99") || starts_with_shape(rest_, "aaa 9 99:99:99"))
      fields_[kTime] = take_word(sizeof "Mar  1");
    else if (starts_with_shape(rest_, "9999-99-99T99:99:99"))
      fields_[kTime] = take_word();
    else
      return false;
    // Some senders leave out the host, and lines such as "-- MARK --" have no program.
    if (!rest_.substr(0, rest_.find(' ')).ends_with(':')) fields_[kHost] = take_word();
    if (std::string_view tag = rest_.substr(0, rest_.find(' ')); tag.ends_with(':') || tag.ends_with(']')) {
      take_word();
      tag.remove_suffix(tag.ends_with(':'));
      const size_t open = tag.ends_with(']') ? tag.rfind('[') : tag.npos;
      fields_[kProgram] = tag.substr(0, open);
      if (open != tag.npos) fields_[kPid] = tag.substr(open + 1, tag.size() - open - 2);
    } else if (parse_.format.kind == InputFormat::Kind::kSpacedSyslog) {
      take_spaced_program();
    }
    fields_[kMessage] = rest_;
    return true;
  }

  // A message without a program may begin with "error in array[3]:". So a name needs a pid, and has either two words,
  // or up to six of which the first and the last have a capital or a digit. Spark's line_formats.py has the same rule.
  void take_spaced_program() {
    static const std::string kWord = R"([^ :\[\]]+)", kName = R"([^ :\[\]]*[A-Z0-9][^ :\[\]]*)";
    static const RE2 tag(
        "(" + kWord + " " + kWord + "|" + kName + "(?: " + kWord + "){1,4} " + kName + R"()\[(\d+)\]:(?: |$))",
        RE2::Latin1);
    re2::StringPiece rest(rest_.data(), rest_.size()), program, pid;
    if (rest_.find("]:") == rest_.npos || !RE2::Consume(&rest, tag, &program, &pid)) return;
    fields_[kProgram] = {program.data(), program.size()};
    fields_[kPid] = {pid.data(), pid.size()};
    take(rest_.size() - rest.size());
  }

  bool read_structured() {
    take_word();
    for (const Field field : {kTime, kHost, kProgram, kPid}) {
      const std::string_view word = take_word();
      if (word != "-") fields_[field] = word;
    }
    if (!fields_[kTime].empty() && !starts_with_shape(fields_[kTime], "9999-99-99T99:99:99")) return false;
    take_word();
    size_t size = 0;
    while (size < rest_.size() && rest_[size] == '[') {
      for (bool in_quotes = false; size < rest_.size() && (in_quotes || rest_[size] != ']'); ++size) {
        in_quotes ^= rest_[size] == '"';
        size += rest_[size] == '\\';
      }
      if (size >= rest_.size()) return false;
      ++size;
    }
    fields_[kData] = take(size);
    if (size == 0 && take(1) != "-") return false;
    if (!rest_.empty() && take(1) != " ") return false;
    fields_[kMessage] = rest_.substr(rest_.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
    return true;
  }

  // The time stays a cell, because a time without a year has no value that could be printed in its place.
  Value convert(uint32_t field, Arena* arena) const {
    const std::string_view text = fields_[field];
    if (field == kMessage) return Value::of_text(with_line_feeds(text, arena));
    if (field == kTime || field == kPid || field == kPriority) return cell_or_null(text);
    return text.empty() ? Value() : Value::of_text(text);
  }

  const Parse& parse_;
  std::string_view rest_;
  std::array<std::string_view, kNames.size()> fields_;
};
}  // namespace

std::vector<std::string> syslog_columns() { return {SyslogFormat::kNames.begin(), SyslogFormat::kNames.end()}; }

std::unique_ptr<FormatStep> make_syslog_parser(const Parse& parse) {
  return std::make_unique<ParseStep<SyslogFormat>>(parse);
}
}  // namespace rs::rows
