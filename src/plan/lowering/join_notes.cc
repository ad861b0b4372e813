#include "plan/lowering/join_notes.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "plan/query.h"
#include "rows/expr/lexer.h"

namespace rs {
namespace {
bool is_join_word(std::string_view word) {
  constexpr std::string_view kWords[] = {"join",  "inner",   "left", "right", "full", "outer",
                                         "cross", "natural", "asof", "semi",  "anti"};
  return std::ranges::contains(kWords, word);
}

bool ends_join_clause(std::string_view word) {
  constexpr std::string_view kWords[] = {"where", "group", "having", "window",    "qualify", "order", "limit", "offset",
                                         "fetch", "union", "except", "intersect", "select",  ",",     ")",     ";"};
  return std::ranges::contains(kWords, word);
}

// Returns the clause on one line, or nothing if the join was written in another way, as with a comma or a subquery.
std::string written_join(const StageOrigin& origin) {
  constexpr size_t kLongestQuote = 160;
  const std::string& script = origin.script->text;
  const auto word_at = [&script](size_t at) { return rows::next_lexeme(script, at, rows::Dialect::kSql); };
  rows::Lexeme word = word_at(origin.offset);
  if (!is_join_word(word.keyword)) return "";
  std::string text;
  bool has_table = false;
  for (uint32_t depth = 0, end = word.begin; word.kind != rows::Lexeme::Kind::kEnd; word = word_at(end)) {
    const bool begins_join = has_table && is_join_word(word.keyword) && word_at(word.end).keyword != "(";
    const bool joins_subquery = has_table && word.keyword == "join";  // tidy-allow(verb_names): a word of SQL.
    if (depth == 0 && (ends_join_clause(word.keyword) || begins_join || joins_subquery)) break;
    if (text.size() > kLongestQuote) return text + " ...";
    if (word.keyword == "(" || word.keyword == "[") ++depth;
    if (word.keyword == ")" || word.keyword == "]") --depth;
    has_table |= !is_join_word(word.keyword);
    text.append(word.begin > end ? " " : "").append(script, word.begin, word.end - word.begin);
    end = word.end;
  }
  return text;
}
}  // namespace

std::string endless_join_note(const StageSpec& join) {
  return absl::StrCat(
      "`", join.text, "` keeps all rows of two endless inputs; ",
      join.origin ? "state_ttl, or a condition such as b.ts BETWEEN a.ts AND a.ts + INTERVAL '1 hour'," : "`within`",
      " would limit that");
}

void quote_written_joins(const JobSpec& job, std::vector<std::string>* notes) {
  for (const StageSpec& stage : job.stages) {
    if (!stage.is_join() || !stage.origin) continue;
    const std::string named = "`" + stage.text + "`", written = written_join(*stage.origin);
    for (std::string& note : *notes)
      if (note.contains(named))
        absl::StrReplaceAll(
            {{named, written.empty() ? named : "`" + written + "`"}, {kRaiseIdle, "raise idle_timeout"}}, &note);
  }
}
}  // namespace rs
