#include "cli/inspect/draft_error.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "re2/re2.h"

namespace rs {
namespace {
bool begins_character(char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; }
size_t characters_in(std::string_view text) { return std::ranges::count_if(text, begins_character); }

// The offset of the character in this column, where the one at `from` is in column 1.
size_t offset_of_column(std::string_view text, size_t from, size_t column) {
  for (; from < text.size(); ++from)
    if (begins_character(text[from]) && column-- <= 1) break;
  return from;
}

size_t offset_of_place(std::string_view text, size_t line, size_t column) {
  size_t begin = 0;
  for (; line > 1 && text.find('\n', begin) != text.npos; --line) begin = text.find('\n', begin) + 1;
  return offset_of_column(text, begin, column);
}

// Returns the line and the column.
std::pair<size_t, size_t> place_of_offset(std::string_view text, size_t offset) {
  const std::string_view before = text.substr(0, offset);
  return {1 + std::ranges::count(before, '\n'), 1 + characters_in(before.substr(before.rfind('\n') + 1))};
}

// The parser of job files begins its messages with "PATH:LINE:COLUMN: ". This removes that beginning.
std::optional<size_t> take_file_place(std::string_view text, std::string* message) {
  size_t line = 0, column = 0;
  int length = 0;
  if (!message->starts_with(kDraftFile) ||
      std::sscanf(message->c_str() + kDraftFile.size(), ":%zu:%zu: %n", &line, &column, &length) != 2 || length == 0)
    return std::nullopt;
  message->erase(0, kDraftFile.size() + static_cast<size_t>(length));
  return offset_of_place(text, line, column);
}

// In a one-liner, the detail "where" begins with a column that counts from the start of the text.
std::optional<size_t> line_place(std::string_view text, const ErrorDetails& details) {
  size_t column = 0;
  for (const auto& [name, value] : details)
    if (name == "where" && std::sscanf(value.c_str(), "column %zu", &column) == 1)
      return offset_of_column(text, 0, column);
  return std::nullopt;
}

std::string_view first_quotation(std::string_view message) {
  const size_t begin = message.find('`') + 1, end = begin == 0 ? message.npos : message.find('`', begin);
  return end == message.npos ? std::string_view() : message.substr(begin, end - begin);
}

std::string_view word_at(std::string_view text, size_t offset) {
  const std::string_view rest = text.substr(offset);
  return rest.substr(0, rest.find_first_of(" \t\n|,()]", 1));
}
}  // namespace

Json draft_error(const Status& error, std::string_view text, std::string_view near) {
  RS_CHECK(!error.ok(), "only an error has a place");
  ErrorReport report = report_of(error);
  std::optional<size_t> offset = take_file_place(text, &report.message);
  if (!offset) offset = line_place(text, report.details);
  Json json = {{"code", absl::StrCat("RS", absl::Dec(report.row->number, absl::kZeroPad4))},
               {"message", report.message}};
  for (const auto& [name, value] : report.details) {
    if (name == "next")
      json["next"] = value;
    else if (name != "where" || !offset)
      json["details"][name] = value;
  }
  std::string_view marked = near.empty() ? first_quotation(report.message) : near;
  if (offset)
    marked = word_at(text, *offset);
  else if (!marked.empty() && text.find(marked) != text.npos)
    offset = text.find(marked);
  if (!offset) return json;
  RS_CHECK(*offset <= text.size(), "a place lies in the text, or at its end");
  const auto [line, column] = place_of_offset(text, *offset);
  json["line"] = line;
  json["column"] = column;
  json["length"] = std::max<size_t>(characters_in(marked.substr(0, marked.find('\n'))), 1);
  return json;
}

Status with_advice_for_cluster(const Status& error) {
  static const RE2 standard_output(R"(TO 'csv:- )");
  static const RE2 unknown_table(R"(single quotes: FROM '(\w+)\.csv'$)");
  static const RE2 local_file(R"(((?:FROM|TO|such as) '(?:csv:)?)([\w.-]+\.\w+[' ]))");
  static const RE2 unquoted_file(R"(^write ')");
  static const RE2 serving_options(R"(; to serve its materialized views, add --listen .*)");
  ErrorReport report = report_of(error);
  bool has_changed = false;
  for (auto& [name, advice] : report.details) {
    if (name != "next") continue;
    has_changed |= RE2::Replace(&advice, standard_output, "TO 'json:stream:NAME ");
    has_changed |= RE2::Replace(&advice, serving_options, "; or write CREATE MATERIALIZED VIEW to serve a view");
    if (report.message.find("there is no table") != std::string::npos)
      RE2::Replace(&advice, unknown_table, R"(single quotes: FROM 'json:stream:\1' or FROM '\1.csv')");
    has_changed |= RE2::GlobalReplace(&advice, local_file, R"(\1hydfs:\2)") > 0;
    if (report.message.find("a file goes in single quotes") != std::string::npos)
      has_changed |= RE2::Replace(&advice, unquoted_file, "write 'hydfs:");
  }
  return has_changed ? make_error(report.row->id, report.message, report.details) : error;
}

std::string with_original_places(std::string message, const FiniteScript& finite, std::string_view script) {
  for (size_t at = message.find(kDraftFile); at != message.npos; at = message.find(kDraftFile, at)) {
    at += kDraftFile.size();
    size_t line = 0, column = 0;
    int length = 0;
    if (std::sscanf(message.c_str() + at, ":%zu:%zu%n", &line, &column, &length) != 2) continue;
    const auto place = place_of_offset(script, finite.original_offset(offset_of_place(finite.text(), line, column)));
    message.replace(at, static_cast<size_t>(length), absl::StrCat(":", place.first, ":", place.second));
  }
  return message;
}
}  // namespace rs
