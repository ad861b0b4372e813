#include "plan/syntax/typed_stage.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "plan/syntax/parse_job.h"

namespace rs {
namespace {
constexpr std::string_view kStageBlanks = " \t\n";

// Such a word gets the sink's own message that it needs a scheme, instead of one about an unknown column.
bool looks_like_output(std::string_view word) {
  constexpr std::array<std::string_view, 8> kEndings = {".txt",   ".csv", ".tsv", ".json",
                                                        ".jsonl", ".log", ".out", ".gz"};
  if (word.starts_with('/') || word.starts_with("./") || word.starts_with("../") || word.starts_with("~/")) return true;
  return std::ranges::any_of(kEndings, [&](std::string_view ending) { return word.ends_with(ending); });
}

// `rest` follows a `>`. Unless the stage has a condition or an assignment, a final word there was meant as a file.
bool begins_sink(std::string_view rest, bool compares) {
  if (rest.starts_with('>')) rest.remove_prefix(1);
  while (!rest.empty() && (kStageBlanks.find(rest[0]) != std::string_view::npos || rest.starts_with("\\\n")))
    rest.remove_prefix(1);
  rest = rest.substr(0, rest.find_last_not_of(kStageBlanks) + 1);
  if (rest == "-") return true;
  if (rest.starts_with('"') || rest.starts_with('\''))
    return has_known_scheme(rest.substr(1)) && !rest.substr(1).starts_with("http");
  const size_t colon = rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789");
  const bool has_scheme = colon != std::string_view::npos && colon > 0 && rest[0] >= 'a' && rest[colon] == ':' &&
                          !rest.substr(colon).starts_with("::");
  if (has_scheme || rest.empty()) return has_scheme || !compares;
  const bool is_last_word = rest.find_first_of(" \t\n|") == std::string_view::npos;
  return is_last_word && (looks_like_output(rest) || (!compares && rest[0] >= 'A'));
}
}  // namespace

size_t closing_quote(std::string_view line, size_t open) {
  for (size_t at = open + 1; at < line.size(); ++at) {
    if (line[at] == line[open]) return at;
    if (line[at] == '\\' && line[open] == '"') ++at;
  }
  return open;
}

size_t typed_stage_end(std::string_view line, size_t begin, bool compares) {
  RS_CHECK(begin <= line.size(), "the stage lies in the line");
  size_t depth = 0, first_end = line.size();
  for (size_t at = begin; at < line.size(); ++at) {
    const char c = line[at];
    compares |= c == '=';
    if (c == '"' || c == '\'' || c == '`') {
      // Within parentheses this is an expression, in which a backslash does not escape a quote.
      const size_t escaped = depth == 0 ? closing_quote(line, at) : at;
      const size_t closing = escaped != at ? escaped : line.find(c, at + 1);
      if (closing != std::string_view::npos) at = closing;
    } else if (c == '\\' || line.substr(at).starts_with("||")) {
      ++at;
    } else if (c == '(') {
      ++depth;
    } else if (c == ')') {
      depth -= depth > 0 ? 1 : 0;
    } else if (c == '|' || (c == '>' && begins_sink(line.substr(at + 1), compares))) {
      if (depth == 0) return at;
      first_end = std::min(first_end, at);
    }
  }
  // If a parenthesis is never closed, the error should point into this stage and not into a later one.
  return depth > 0 ? first_end : line.size();
}
}  // namespace rs
