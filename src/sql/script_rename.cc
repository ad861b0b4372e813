// A statement that reads the relation keeps the old names, through an alias or a subquery.
#include "sql/script_rename.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/error.h"
#include "rows/expr/lexer.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
namespace {

std::string quoted_name(const std::string& name) { return "\"" + absl::StrReplaceAll(name, {{"\"", "\"\""}}) + "\""; }

// Collects replacements of the words of a text, by their offsets in the original.
class WordEdits {
 public:
  WordEdits(std::string text, rows::Dialect dialect) : text_(std::move(text)), dialect_(dialect) {}

  void use_dialect(rows::Dialect dialect) { dialect_ = dialect; }
  rows::Lexeme word_at(size_t at) const { return rows::next_lexeme(text_, at, dialect_); }
  std::string spelling(const rows::Lexeme& word) const { return text_.substr(word.begin, word.end - word.begin); }
  // Returns the first word from that offset on that is this keyword, and is outside parentheses; or else the end.
  rows::Lexeme find(std::string_view keyword, size_t at) const {
    rows::Lexeme word = word_at(at);
    for (int depth = 0; word.kind != rows::Lexeme::Kind::kEnd && (depth > 0 || word.keyword != keyword);
         word = word_at(word.end))
      depth += word.keyword == "(" ? 1 : word.keyword == ")" ? -1 : 0;
    return word;
  }
  void replace(const rows::Lexeme& word, std::string text) { edits_[word.begin] = {word.end, std::move(text)}; }

  std::string result() const {
    std::string text = text_;
    for (const auto& [begin, edit] : edits_ | std::views::reverse) text.replace(begin, edit.first - begin, edit.second);
    return text;
  }

 private:
  const std::string text_;
  rows::Dialect dialect_;
  std::map<size_t, std::pair<size_t, std::string>> edits_;  // Each has the end of its word.
};

rows::Dialect lexer_dialect(const Statement& statement) {
  return statement.dialect == Dialect::kPostgres ? rows::Dialect::kPostgres : rows::Dialect::kSql;
}

void rename_in_index(const Statement& index, const Renaming& renaming, WordEdits* edits) {
  for (const Name& column : index.definition.columns)
    if (absl::EqualsIgnoreCase(column.text, renaming.column))
      edits->replace(edits->word_at(column.at), quoted_name(renaming.new_name));
}

// The list of a view's columns moves to the subquery, so that the new name is compared with all of them.
void rename_in_view(const Statement& view, const Renaming& renaming, WordEdits* edits) {
  const rows::Lexeme name = edits->word_at(view.definition.name.at), as = edits->find("as", name.end);
  std::string list;
  for (rows::Lexeme word = edits->word_at(name.end); !view.definition.columns.empty() && !list.ends_with(')');
       word = edits->word_at(word.end)) {
    list += edits->spelling(word);
    edits->replace(word, "");
  }
  edits->replace(as, absl::StrCat("AS SELECT * RENAME COLUMN ", quoted_name(renaming.column), " TO ",
                                  quoted_name(renaming.new_name), " FROM ("));
  edits->replace(edits->find(";", as.end), list.empty() ? ");" : ") AS renamed " + list + ";");
}

}  // namespace

StatusOr<std::string> with_new_name(const std::string& script, const Renaming& renaming) {
  RS_ASSIGN_OR_RETURN(parsed, parse_script(script));
  const bool is_column = !renaming.column.empty();
  const std::string old_name = absl::AsciiStrToLower(renaming.relation), name = quoted_name(renaming.new_name);
  WordEdits edits(script, rows::Dialect::kSql);
  for (const auto& [offset, use] : parsed.table_uses) {
    if (use.name != old_name) continue;
    if (use.query_names.contains(old_name) ||
        (!is_column && use.query_names.contains(absl::AsciiStrToLower(renaming.new_name))))
      return make_error(
          ErrorId::kUpdateRefused,
          absl::StrCat("a statement that reads ", old_name, " has a WITH query with its old or its new name"),
          {{"next", "replace that statement with one whose WITH query has another name"}});
    const rows::Lexeme word = edits.word_at(offset);
    const std::string table = !is_column
                                  ? name
                                  : absl::StrCat("(SELECT * RENAME COLUMN ", name, " TO ", quoted_name(renaming.column),
                                                 " FROM ", edits.spelling(word), ")");
    edits.replace(word, use.may_take_alias ? table + " AS " + edits.spelling(word) : table);
  }
  for (const Statement& statement : parsed.statements) {
    using enum Statement::Kind;
    const bool names_relation = statement.kind == kTable || statement.kind == kView || statement.kind == kIndex;
    if (!names_relation || !absl::EqualsIgnoreCase(statement.definition.name.text, old_name)) continue;
    edits.use_dialect(lexer_dialect(statement));
    if (!is_column)
      edits.replace(edits.word_at(statement.definition.name.at), name);
    else if (statement.kind == kIndex)
      rename_in_index(statement, renaming, &edits);
    else
      rename_in_view(statement, renaming, &edits);
  }
  return edits.result();
}

std::string with_index_name(const std::string& statement, const std::string& name) {
  WordEdits edits(statement, rows::Dialect::kSql);
  const rows::Lexeme next = edits.word_at(edits.find("index", 0).end);
  edits.replace(next, quoted_name(name) + (next.keyword == "on" ? " ON" : ""));
  return edits.result();
}

}  // namespace rs::sql
