#include "cli/inspect/script_tables.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/str_replace.h"
#include "rows/expr/lexer.h"
#include "sql/syntax/ast.h"

namespace rs {
namespace {
bool is_one_of(const rows::Lexeme& word, std::initializer_list<std::string_view> keywords) {
  return std::ranges::count(keywords, std::string_view(word.keyword)) > 0;
}

// A quote that is still open hides nothing. The last word is the end.
std::vector<rows::Lexeme> words_of_script(std::string_view script) {
  std::vector<rows::Lexeme> words;
  for (size_t at = 0; words.empty() || words.back().kind != rows::Lexeme::Kind::kEnd;) {
    const rows::Lexeme& word = words.emplace_back(rows::next_lexeme(script, at, rows::Dialect::kSql));
    const bool is_open_quote =
        word.kind == rows::Lexeme::Kind::kInvalid && word.end == script.size() && script[word.begin] != '/';
    at = is_open_quote ? word.begin + 1 : word.end;
  }
  return words;
}

class TableFinder {
 public:
  explicit TableFinder(std::string_view script) : script_(script), words_(words_of_script(script)) {}

  std::vector<ScriptTable> find() && {
    for (; word().kind != Kind::kEnd && tables_.size() < sql::kMaxTables; ++at_)
      if (!std::exchange(expects_table_, false) || !read_table()) read_other_word();
    return std::move(tables_);
  }

 private:
  using Kind = rows::Lexeme::Kind;

  // A statement, or what a pair of parentheses encloses.
  struct Level {
    bool has_select = false, is_in_from = false;
    bool is_in_with = false;
    size_t with_begin = 0, with_end = 0;  // Of the complete part of its WITH clause.
    size_t first_table = 0;               // The number of tables before it.
    bool is_window = false;               // It holds the arguments of tumble() or the like.
    bool has_from_argument = false;       // It holds those of extract() or the like.
  };

  const rows::Lexeme& word(size_t ahead = 0) const { return words_[std::min(at_ + ahead, words_.size() - 1)]; }
  const rows::Lexeme& earlier(size_t back) const { return back <= at_ ? words_[at_ - back] : words_.back(); }
  std::string text_of(size_t begin, size_t end) const { return std::string(script_.substr(begin, end - begin)); }

  static bool takes_table(const rows::Lexeme& word) {
    return is_one_of(word, {"describe", "summarize", "pivot", "unpivot", "copy"});
  }
  bool begins_query() const {
    return at_ == 0 || is_one_of(earlier(1), {";", "(", "as", "explain", "describe", "summarize"});
  }

  static bool is_identifier(const rows::Lexeme& word) {
    return word.kind == Kind::kName && word.path.size() == 1 && !sql::is_reserved_word(word.keyword) &&
           !is_one_of(word, {"left", "right", "to", "values"}) && !takes_table(word);
  }

  // Returns false if no table begins at this word.
  bool read_table() {
    const bool is_call = word().kind == Kind::kName && word(1).keyword == "(";
    if (is_one_of(word(), {"lateral", "table"})) {
      expects_table_ = true;
    } else if (word().keyword == "(" || (is_call && is_one_of(word(), {"tumble", "hop", "cumulate", "session"}))) {
      at_ += is_call ? 1 : 0;
      levels_.push_back({.is_in_from = !is_call, .first_table = tables_.size(), .is_window = is_call});
      expects_table_ = true;
    } else if (is_call) {
      return is_identifier(word()) && read_call();
    } else if (word().kind == Kind::kText) {
      add(word().text, word().begin, {{word().begin, word().end, word().text}});
    } else if (is_identifier(word())) {
      add(word().text, word().begin, {});
    } else {
      return false;
    }
    return true;
  }

  // The first argument of a reader is a source, or a list of them.
  bool read_call() {
    std::vector<SourceLiteral> sources;
    bool is_in_sources = word().keyword.starts_with("read_");
    size_t ahead = 1;
    for (int depth = 0; ahead == 1 || depth > 0; ++ahead) {
      const rows::Lexeme& next = word(ahead);
      if (next.kind == Kind::kEnd || is_one_of(next, {"select", "from", ";"})) return false;
      depth += int{is_one_of(next, {"(", "["})} - int{is_one_of(next, {")", "]"})};
      is_in_sources &= depth > 1 || next.keyword != ",";
      if (is_in_sources && next.kind == Kind::kText) sources.push_back({next.begin, next.end, next.text});
    }
    const size_t begin = word().begin;
    at_ += ahead - 1;
    add(text_of(begin, word().end), begin, std::move(sources));
    return true;
  }

  // The table ends with the current word.
  void add(std::string name, size_t begin, std::vector<SourceLiteral> sources) {
    const auto has_with = [](const Level& level) { return level.with_end > level.with_begin; };
    const auto level = std::find_if(levels_.rbegin(), levels_.rend(), has_with);
    const bool is_name = sources.empty();
    const std::string with = is_name && level != levels_.rend() ? text_of(level->with_begin, level->with_end) : "";
    tables_.push_back({.name = std::move(name),
                       .alias = alias(),
                       .earlier = script_.substr(0, is_name ? statement_begin_ : 0),
                       .query = with + (with.empty() ? "" : " ") + "SELECT * FROM " + text_of(begin, word().end),
                       .sources = std::move(sources)});
  }

  std::string alias() const {
    const rows::Lexeme& name = word(word(1).keyword == "as" ? 2 : 1);
    return is_identifier(name) ? name.text : "";
  }

  void read_other_word() {
    Level& level = levels_.back();
    if (word().keyword == ";") {
      statement_begin_ = word().end;
      levels_ = {Level()};
    } else if (is_one_of(word(), {"(", "["})) {
      levels_.push_back({.first_table = tables_.size(),
                         .has_from_argument = is_one_of(earlier(1), {"extract", "substring", "trim", "overlay"})});
    } else if (is_one_of(word(), {")", "]"})) {
      if (levels_.size() > 1) close_level();
    } else if (word().keyword == "from") {
      // It is also a part of IS DISTINCT FROM, and of calls such as extract(year FROM '2026-01-01').
      if (earlier(1).keyword == "distinct" && is_one_of(earlier(2), {"is", "not"})) return;
      level.is_in_from = !level.has_from_argument;  // Any other parenthesis may be one that the user has yet to close.
      level.is_in_with = false;
      expects_table_ = level.is_in_from;
    } else if (word().keyword == "with" && begins_query()) {
      level = {.is_in_with = true, .with_begin = word().begin, .first_table = level.first_table};
    } else if (is_one_of(word(), {"select", "values", "where", "group", "having", "window", "qualify", "order", "limit",
                                  "union", "intersect", "except"})) {
      level.has_select |= word().keyword == "select";
      level.is_in_from = level.is_in_with = false;
    } else if (word().keyword == "," || word().keyword == "join") {
      expects_table_ = level.is_in_from;
    } else if (takes_table(word())) {
      expects_table_ = begins_query();
    }
  }

  void close_level() {
    const Level closed = levels_.back();
    levels_.pop_back();
    if (levels_.back().is_in_with && word(1).keyword != "as") levels_.back().with_end = word().end;
    if (closed.is_window && closed.first_table < tables_.size()) tables_[closed.first_table].alias = alias();
  }

  const std::string_view script_;
  const std::vector<rows::Lexeme> words_;
  size_t at_ = 0, statement_begin_ = 0;
  bool expects_table_ = false;
  std::vector<Level> levels_ = {Level()};
  std::vector<ScriptTable> tables_;
};
}  // namespace

std::vector<ScriptTable> tables_in_script(std::string_view script) { return TableFinder(script).find(); }

std::string sql_literal(std::string_view content) {
  return "'" + absl::StrReplaceAll(std::string(content), {{"'", "''"}}) + "'";
}
}  // namespace rs
