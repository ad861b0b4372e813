// The parts of compile.h that only look at words.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "rows/expr/lexer.h"
#include "sql/compile.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
namespace {
rows::Lexeme word_after(std::string_view text, size_t at) { return rows::next_lexeme(text, at, rows::Dialect::kSql); }
}  // namespace

// `select` and `set` are also verbs, and a job without a source may begin with them.
bool looks_like_sql(std::string_view text) {
  text = text.substr(0, kMaxScriptBytes);
  const rows::Lexeme first = word_after(text, text.starts_with("\xef\xbb\xbf") ? 3 : 0);
  constexpr std::string_view kFirstWords[] = {"with", "create",   "copy", "explain", "from",    "values",   "select",
                                              "set",  "describe", "(",    "pivot",   "unpivot", "summarize"};
  if (std::ranges::count(kFirstWords, std::string_view(first.keyword)) == 0) return false;
  if (first.keyword.ends_with("pivot") || first.keyword == "summarize") {  // A verb or a program may have this name.
    const std::string_view rest = text.substr(word_after(text, first.end).begin);
    return text.find('|') == text.npos &&
           (rest.starts_with('(') || rest.starts_with('\'') || rest.starts_with("SELECT")) &&
           (first.keyword == "summarize" || absl::StrContains(absl::AsciiStrToLower(std::string(rest)), " on "));
  }
  if (first.keyword == "(" || (first.text != first.keyword && first.end < text.size())) return true;
  const bool takes_source = first.keyword == "from" || first.keyword == "copy" || first.keyword == "describe";
  int depth = 0;
  for (rows::Lexeme word = word_after(text, first.end); word.kind != rows::Lexeme::Kind::kEnd;
       word = word_after(text, word.end)) {
    const bool is_of_job = depth == 0 && (word.keyword == "|" || word.keyword == ":");  // A pipe, or a sink.
    if (word.kind == rows::Lexeme::Kind::kInvalid || is_of_job) return false;
    if (word.kind == rows::Lexeme::Kind::kSign)
      depth += int{word.keyword.find_first_of("([{") == 0} - int{word.keyword.find_first_of(")]}") == 0};
    if (word.keyword == "select" || word.keyword == ";" || (word.keyword == "from" && depth == 0)) return true;
    if (takes_source && word.kind == rows::Lexeme::Kind::kText) return true;
  }
  return false;
}

std::vector<std::string_view> split_statements(std::string_view text) {
  std::vector<std::string_view> parts;
  size_t begin = 0;
  for (rows::Lexeme word = word_after(text, 0); word.kind != rows::Lexeme::Kind::kEnd;
       word = word_after(text, word.end)) {
    if (word.keyword != ";") continue;
    parts.push_back(text.substr(begin, word.end - begin));
    begin = word.end;
  }
  parts.push_back(text.substr(begin));
  return parts;
}

std::vector<std::string_view> keywords() {
  return {"ALL",       "ANALYZE",   "AND",       "ANTI",      "ANY",     "AS",       "ASC",       "ASOF",    "BETWEEN",
          "BY",        "CASE",      "CAST",      "COLUMNS",   "COPY",    "CREATE",   "CROSS",     "CUBE",    "CURRENT",
          "DESC",      "DESCRIBE",  "DISTINCT",  "ELSE",      "END",     "EXCEPT",   "EXCLUDE",   "EXISTS",  "EXPLAIN",
          "FILTER",    "FOLLOWING", "FROM",      "FULL",      "GROUP",   "GROUPING", "HAVING",    "ILIKE",   "IN",
          "INNER",     "INTERSECT", "INTERVAL",  "IS",        "JOIN",    "LATERAL",  "LEFT",      "LIKE",    "LIMIT",
          "MACRO",     "NATURAL",   "NOT",       "NULL",      "NULLS",   "OFFSET",   "ON",        "OR",      "ORDER",
          "OVER",      "PARTITION", "PIVOT",     "PRECEDING", "QUALIFY", "RANGE",    "RECURSIVE", "REPLACE", "RIGHT",
          "ROLLUP",    "ROWS",      "SELECT",    "SEMI",      "SET",     "SHOW",     "SUMMARIZE", "TABLE",   "TABLES",
          "THEN",      "TO",        "UNBOUNDED", "UNION",     "UNNEST",  "UNPIVOT",  "USING",     "VALUES",  "VIEW",
          "WATERMARK", "WHEN",      "WHERE",     "WINDOW",    "WITH"};
}
}  // namespace rs::sql
