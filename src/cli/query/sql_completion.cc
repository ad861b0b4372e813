#include "cli/query/sql_completion.h"

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "sql/compile.h"
#include "sql/syntax/sql_functions.h"

namespace rs {
namespace {
constexpr std::string_view kWindowTables[] = {"tumble", "hop", "cumulate", "session"};

bool is_sql_letter(char c) { return absl::ascii_isalnum(c) || c == '_' || (c & 0x80) != 0; }

struct QuotedPart {
  size_t begin = 0, end = 0;  // With the marks that enclose it. `end` is npos if the text ends within it.
};

// The strings, quoted names and comments of a text, in order.
std::vector<QuotedPart> quoted_parts(std::string_view text) {
  std::vector<QuotedPart> parts;
  for (size_t at = 0; at < text.size();) {
    const std::string_view rest = text.substr(at);
    const bool is_quote = rest[0] == '\'' || rest[0] == '"';
    if (!is_quote && !rest.starts_with("--") && !rest.starts_with("/*")) {
      ++at;
      continue;
    }
    const std::string_view closing = is_quote ? rest.substr(0, 1) : rest[0] == '-' ? "\n" : "*/";
    size_t end = text.find(closing, at + (is_quote ? 1 : 2));
    while (is_quote && end != text.npos && text.substr(end + 1).starts_with(closing)) end = text.find(closing, end + 2);
    parts.push_back({at, end == text.npos ? end : end + closing.size()});
    RS_CHECK(parts.back().end > at, "the scan advances");
    at = parts.back().end;
  }
  return parts;
}

// Each candidate maps to what follows it once it is the only one.
using Candidates = std::map<std::string, std::string>;

// `typed` is the length of the word at the cursor, with which all candidates begin.
io::Completion shared_continuation(size_t typed, const Candidates& candidates) {
  if (candidates.empty()) return {};
  const auto& [first, ending] = *candidates.begin();
  io::Completion completion;
  std::string_view shared = std::string_view(first).substr(typed);
  for (const auto& candidate : candidates) {
    RS_CHECK(candidate.first.size() >= typed, "a candidate continues the word");
    const std::string_view rest = std::string_view(candidate.first).substr(typed);
    shared = shared.substr(0, static_cast<size_t>(std::ranges::mismatch(shared, rest).in1 - shared.begin()));
    completion.choices.push_back(candidate.first);
  }
  while (!shared.empty() && (first[typed + shared.size()] & 0xC0) == 0x80) shared.remove_suffix(1);  // Within a letter.
  completion.insert = std::string(shared) + (candidates.size() == 1 ? ending : "");
  return completion;
}

// `content` is that of an open string. Its last path may follow a scheme such as csv:, or another path.
io::Completion complete_sql_path(const std::string& content, io::Directory* files) {
  const size_t word = content.find_last_of(": ") + 1;
  const std::string begun = absl::StrReplaceAll(content.substr(word), {{"''", "'"}});
  const std::string folder = begun.substr(0, begun.rfind('/') + 1);
  Candidates candidates;
  for (const std::string& name : files->list(folder.empty() ? "." : folder).value_or(std::vector<std::string>())) {
    const std::string path = folder + name;
    const bool is_hidden = name.starts_with('.') && begun == folder;
    if (!path.starts_with(begun) || is_hidden || std::ranges::any_of(name, absl::ascii_iscntrl)) continue;
    const bool is_directory = files->stat(path).value_or(io::FileStat()).type == io::FileStat::Type::kDirectory;
    candidates[absl::StrReplaceAll(path, {{"'", "''"}}) + (is_directory ? "/" : "")] = is_directory ? "" : "'";
  }
  return shared_continuation(content.size() - word, candidates);
}

io::Completion complete_quoted_name(const std::string& begun, const std::vector<std::string>& names) {
  Candidates candidates;
  for (const std::string& name : names)
    if (name.starts_with(begun) && name.find('"') == name.npos && std::ranges::none_of(name, absl::ascii_iscntrl))
      candidates[name] = "\"";
  return shared_continuation(begun.size(), candidates);
}

// Keywords and functions follow the case of what was typed. Only names are offered after a dot, or for an empty word.
io::Completion complete_sql_word(const std::string& begun, bool follows_dot, const std::vector<std::string>& names) {
  const bool is_upper = std::ranges::none_of(begun, absl::ascii_islower);
  Candidates candidates;
  const auto offer = [&](std::string_view word, const char* ending) {
    const std::string spelled =
        is_upper ? absl::AsciiStrToUpper(std::string(word)) : absl::AsciiStrToLower(std::string(word));
    if (absl::StartsWithIgnoreCase(spelled, begun)) candidates[spelled] = ending;
  };
  if (!follows_dot && !begun.empty()) {
    for (const rows::Description* about : sql::function_descriptions())
      if (std::ranges::all_of(about->name(), is_sql_letter)) offer(about->name(), "(");
    for (const std::string_view function : kWindowTables) offer(function, "(");
    for (const std::string_view keyword : sql::keywords()) offer(keyword, " ");
  }
  const auto is_plain = [](char c) { return is_sql_letter(c) || c == '.'; };
  for (const std::string& name : names)
    if (absl::StartsWithIgnoreCase(name, begun) && std::ranges::all_of(name, is_plain)) candidates[name] = "";
  return shared_continuation(begun.size(), candidates);
}

std::string last_sql_word(std::string_view text) {
  const auto before = std::find_if_not(text.rbegin(), text.rend(), is_sql_letter);
  return {before.base(), text.end()};
}
}  // namespace

io::Completion complete_sql(const std::string& text, const std::vector<std::string>& names, io::Directory* files) {
  if (const std::vector<QuotedPart> parts = quoted_parts(text); !parts.empty() && parts.back().end == text.npos) {
    const std::string content = text.substr(parts.back().begin + 1);
    if (text[parts.back().begin] == '\'') return complete_sql_path(content, files);
    return text[parts.back().begin] == '"' ? complete_quoted_name(content, names) : io::Completion();
  }
  const std::string begun = last_sql_word(text);
  return complete_sql_word(begun, text.ends_with("." + begun), names);
}

std::vector<std::string> sources_in_sql(std::string_view text) {
  std::vector<std::string> sources;
  for (const QuotedPart& part : quoted_parts(text)) {
    if (text[part.begin] != '\'' || part.end == text.npos) continue;
    const std::string_view before = text.substr(0, part.begin);
    const std::string word =
        absl::AsciiStrToLower(last_sql_word(before.substr(0, before.find_last_not_of(" \t\r\n") + 1)));
    if (word == "from" || word == "join") sources.emplace_back(text.substr(part.begin, part.end - part.begin));
  }
  return sources;
}
}  // namespace rs
