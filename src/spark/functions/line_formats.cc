// The Python of these formats is in python/line_formats.py.
#include "spark/functions/line_formats.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "rows/formats/parse_step.h"
#include "spark/functions/arguments.h"
#include "spark/functions/patterns.h"

namespace rs::spark {
namespace {
using FormatKind = rows::InputFormat::Kind;

// Returns the pattern, and the numbers of its named groups.
StatusOr<std::string> regex_arguments(const std::string& pattern) {
  RS_ASSIGN_OR_RETURN(regex, translate_pattern("(?s)" + rows::with_python_groups(pattern), {.keeps_groups = true}));
  std::vector<size_t> named;
  for (size_t i = 0; i < regex.groups.size(); ++i)
    if (!regex.groups[i].name.empty()) named.push_back(i + 1);
  RS_CHECK(!named.empty(), "the planner requires a named group");
  return absl::StrCat(regex.code(), ", [", absl::StrJoin(named, ", "), "]");
}

StatusOr<Value> combined_column(std::string_view name, const std::vector<std::string>& place) {
  const Value part = call(Type::kText, "combined_part", place);
  if (name == "client" || name == "ident" || name == "user") return part;
  if (name == "time") return call(Type::kTime, "combined_time", place);
  if (name == "status" || name == "bytes") return computed(Type::kInteger, part.code + ".cast(\"long\")");
  if (name == "extra") return call(Type::kCell, "with_line_feeds", {part.code});
  return call(Type::kText, "combined_text", place);
}

Value syslog_column(std::string_view name, const std::vector<std::string>& place) {
  if (name == "message") return call(Type::kText, "with_line_feeds", {call(Type::kText, "matched_part", place).code});
  const bool is_cell = name == "time" || name == "pid" || name == "priority";
  Value value = call(is_cell ? Type::kCell : Type::kText, "matched_cell", place);
  value.may_lack_year = name == "time";
  return value;
}
}  // namespace

StatusOr<ParsedText> parse_text(const rows::InputFormat& format, const Value& text, bool whole_line) {
  std::vector<std::string> arguments = {text_input(text)};
  if (format.kind == FormatKind::kRegex) {
    RS_ASSIGN_OR_RETURN(regex, regex_arguments(format.pattern));
    arguments.push_back(regex);
  }
  if (!whole_line) arguments.push_back(python_str("a value"));
  const char* const function = format.kind == FormatKind::kRegex      ? "parse_regex"
                               : format.kind == FormatKind::kCombined ? "parse_combined"
                               : format.is_syslog()                   ? "parse_syslog"
                               : format.kind == FormatKind::kLogfmt   ? "parse_logfmt"
                                                                      : nullptr;
  RS_CHECK(function != nullptr, "the stages translate the formats of tables");
  return ParsedText{call(Type::kText, function, arguments).code, whole_line};
}

StatusOr<Value> parsed_column(const rows::InputFormat& format, const Value& parsed, const rows::ParsedColumn& column) {
  if (format.kind == FormatKind::kLogfmt) {
    const std::string key = rows::logfmt_key(column.path);
    if (key.empty()) return call(Type::kText, "logfmt_object", {parsed.argument()});
    return call(Type::kCell, "logfmt_value", {parsed.argument(), python_str(key)});
  }
  RS_ASSIGN_OR_RETURN(names, rows::column_names(format));
  RS_CHECK(column.position < names.size(), "the planner has found the column by its name");
  const std::vector<std::string> place = {parsed.argument(), absl::StrCat(column.position + 1)};
  if (format.kind == FormatKind::kCombined) return combined_column(names[column.position], place);
  if (format.is_syslog()) return syslog_column(names[column.position], place);
  return call(Type::kCell, "matched_cell", place);
}
}  // namespace rs::spark
