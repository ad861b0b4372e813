#include "connectors/mysql/log/statement.h"

#include <algorithm>
#include <span>

#include "absl/strings/ascii.h"

namespace rs::mysql {
namespace {
using StatementKind = Statement::Kind;
using Keywords = std::initializer_list<std::string_view>;
constexpr uint64_t kAnsiQuotes = 1 << 2, kNoBackslashEscapes = 1 << 20;

struct SqlToken {
  std::string text = {};
  std::string keyword = {};  // The text in lower case, unless it was quoted.
};

bool is_name_byte(char c) { return absl::ascii_isalnum(c) || c == '_' || c == '$' || !absl::ascii_isascii(c); }

void skip_past(std::string_view end, std::string_view* rest) {
  const size_t at = rest->find(end);
  rest->remove_prefix(at == std::string_view::npos ? rest->size() : at + end.size());
}

std::string take_quoted(bool has_escapes, std::string_view* rest) {
  const char quote = (*rest)[0];
  std::string text;
  size_t at = 1;
  for (; at < rest->size(); ++at) {
    const char c = (*rest)[at];
    const bool has_next = at + 1 < rest->size();
    if (c == quote && !(has_next && (*rest)[at + 1] == quote)) break;
    text.push_back(has_next && (c == quote || (has_escapes && c == '\\')) ? (*rest)[++at] : c);
  }
  rest->remove_prefix(std::min(at + 1, rest->size()));
  return text;
}

// The server has executed the content of a comment that begins with /*!, or else it would have removed that mark.
std::vector<SqlToken> sql_tokens(std::string_view rest, uint64_t sql_mode, size_t most) {
  std::vector<SqlToken> tokens;
  while (!rest.empty() && tokens.size() < most) {
    const char c = rest[0];
    if (absl::ascii_isspace(c)) {
      rest.remove_prefix(1);
    } else if (rest.starts_with("/*!")) {
      rest.remove_prefix(std::min(rest.find_first_not_of("0123456789", 3), rest.size()));
    } else if (rest.starts_with("/*") || rest.starts_with("*/")) {
      rest.remove_prefix(c == '/' ? 2 : 0);
      skip_past("*/", &rest);
    } else if (c == '#' || (rest.starts_with("--") && (rest.size() == 2 || static_cast<uint8_t>(rest[2]) <= ' '))) {
      skip_past("\n", &rest);
    } else if (c == '`' || c == '\'' || c == '"') {
      const bool is_name = c == '`' || (c == '"' && (sql_mode & kAnsiQuotes) != 0);
      tokens.push_back({take_quoted(!is_name && (sql_mode & kNoBackslashEscapes) == 0, &rest)});
    } else {
      const std::string word(rest.begin(),
                             is_name_byte(c) ? std::ranges::find_if_not(rest, is_name_byte) : rest.begin() + 1);
      tokens.push_back({word, absl::AsciiStrToLower(word)});
      rest.remove_prefix(word.size());
    }
  }
  return tokens;
}

class StatementParser {
 public:
  StatementParser(std::span<const SqlToken> tokens, std::string_view database) : rest_(tokens), database_(database) {}

  Statement parse() && {
    found_.kind = take({"create"}) ? parse_create()
                  : take({"drop"}) ? parse_drop()
                  : take({"xa"})   ? parse_xa()
                                   : parse_other();
    return std::move(found_);
  }

 private:
  bool take(Keywords words) {
    if (rest_.empty() || !std::ranges::contains(words, rest_[0].keyword)) return false;
    rest_ = rest_.subspan(1);
    return true;
  }
  bool has(Keywords words) const {
    return std::ranges::any_of(rest_,
                               [&](const SqlToken& token) { return std::ranges::contains(words, token.keyword); });
  }
  // The log lacks what such a key does, even if the catalog no longer has the key when the job looks.
  bool has_cascade() const {
    const auto is_action = [](const SqlToken& event, const SqlToken& action) {
      return (event.keyword == "delete" || event.keyword == "update") &&
             (action.keyword == "cascade" || action.keyword == "set");
    };
    return std::ranges::adjacent_find(rest_, is_action) != rest_.end();
  }
  std::string take_name() {
    const std::string name = rest_.empty() ? "" : rest_[0].text;
    rest_ = rest_.subspan(rest_.empty() ? 0 : 1);
    return name;
  }
  void take_table() {
    const std::string first = take_name();
    found_.tables.push_back(take({"."}) ? postgres::TableName{first, take_name()}
                                        : postgres::TableName{database_, first});
  }
  // The server compares the names of columns without regard to case, which this does only for ASCII.
  bool take_column() {
    found_.columns.push_back(absl::AsciiStrToLower(take_name()));
    return std::ranges::all_of(found_.columns.back(), absl::ascii_isascii);
  }

  StatementKind parse_other() {
    if (take({"begin"})) return StatementKind::kBegin;
    if (take({"commit"})) return StatementKind::kCommit;
    if (take({"rollback"})) return StatementKind::kRollback;
    if (take({"truncate"})) {
      take({"table"});
      take_table();
      return StatementKind::kTruncate;
    }
    if (take({"rename"})) return take({"table", "tables"}) ? parse_tables() : StatementKind::kHarmless;
    if (take({"alter"})) return take({"table"}) ? parse_alter() : StatementKind::kHarmless;
    return take({"grant", "revoke", "set", "flush", "analyze", "optimize", "repair", "savepoint", "release"})
               ? StatementKind::kHarmless
               : StatementKind::kUnknown;
  }

  // The server logs CREATE TABLE IF NOT EXISTS also if the table exists.
  StatementKind parse_create() {
    if (!take({"table"})) return StatementKind::kHarmless;
    const bool may_exist = take({"if"}) && take({"not"}) && take({"exists"});
    take_table();
    found_.opens_block =
        rest_.size() > 2 && rest_[rest_.size() - 2].keyword == "start" && rest_.back().keyword == "transaction";
    return has({"select"}) || has_cascade() ? StatementKind::kReplace
           : may_exist                      ? StatementKind::kAlter
                                            : StatementKind::kCreate;
  }

  StatementKind parse_drop() {
    const bool is_database = take({"database", "schema"});
    if (!is_database && !take({"table", "tables"})) return StatementKind::kHarmless;
    if (take({"if"})) take({"exists"});
    if (!is_database) return parse_tables();
    found_.tables.push_back({take_name(), ""});
    return StatementKind::kReplace;
  }

  StatementKind parse_tables() {
    do take_table();
    while (take({",", "to"}));
    return StatementKind::kReplace;
  }

  StatementKind parse_xa() {
    const StatementKind kind = take({"start"})    ? StatementKind::kXaBegin
                               : take({"commit"}) ? StatementKind::kXaCommit
                                                  : StatementKind::kHarmless;
    for (const SqlToken& token : rest_) found_.xid += token.text;
    return kind;
  }

  StatementKind parse_alter() {
    take_table();
    const bool cascades = has_cascade();
    bool keeps_rows = true;
    for (std::span<const SqlToken> clauses = rest_; !clauses.empty();) {
      size_t end = 0;
      for (int depth = 0; end < clauses.size() && (depth > 0 || clauses[end].keyword != ","); ++end)
        depth += clauses[end].keyword == "(" ? 1 : clauses[end].keyword == ")" ? -1 : 0;
      rest_ = clauses.first(end);
      keeps_rows &= parse_clause();
      clauses = clauses.subspan(std::min(end + 1, clauses.size()));
    }
    if (cascades || found_.tables.size() > 1) return StatementKind::kReplace;
    return keeps_rows ? StatementKind::kAlter : StatementKind::kRewrite;
  }

  // This and the next two return false if the clause may have changed more than the columns that it names.
  bool parse_clause() {
    if (take({"add"})) return parse_addition();
    if (take({"rename"})) return parse_renaming();
    if (take({"drop"})) {
      if (take({"index", "key", "check", "constraint", "foreign"})) return true;
      if (take({"primary", "partition"})) return false;
      take({"column"});
      return take_column();
    }
    if (const bool renames = take({"change"}); renames || take({"modify"})) {
      take({"column"});
      return take_column() && (!renames || take_column());
    }
    if (take({"exchange"})) {
      while (!rest_.empty() && !take({"table"})) take_name();
      take_table();
      return false;
    }
    if (take({"engine"})) return has({"innodb"});
    return !has({"engine"}) && take({"alter",
                                     "algorithm",
                                     "lock",
                                     "comment",
                                     "auto_increment",
                                     "force",
                                     "row_format",
                                     "key_block_size",
                                     "enable",
                                     "disable",
                                     "analyze",
                                     "optimize",
                                     "rebuild",
                                     "stats_persistent",
                                     "stats_auto_recalc",
                                     "stats_sample_pages",
                                     "coalesce",
                                     "default",
                                     "charset",
                                     "character",
                                     "collate"});
  }

  bool parse_addition() {
    if (take({"index", "key", "unique", "fulltext", "spatial", "check", "foreign", "partition"})) return true;
    if (take({"constraint"})) return !has({"primary"});
    take({"column"});
    if (take({"primary", "("}) || !take_column()) return false;
    // Only a column at the end that is null in all rows changes none. The server implies NOT NULL for some timestamps.
    bool is_null = !has({"not", "as", "auto_increment", "serial", "primary", "key", "first", "after", "timestamp"});
    while (!rest_.empty()) take({"default"}) ? void(is_null &= take({"null"})) : void(take_name());
    if (is_null) found_.columns.pop_back();
    return true;
  }

  bool parse_renaming() {
    if (take({"index", "key"})) return true;
    if (take({"column"})) return take_column() && take({"to"}) && take_column();
    take({"to", "as", "="});
    take_table();
    return false;
  }

  std::span<const SqlToken> rest_;
  const std::string database_;
  Statement found_;
};
}  // namespace

// A statement that changes rows may be very long, and its first word says enough.
Statement parse_statement(std::string_view text, std::string_view database, uint64_t sql_mode) {
  if (text == "BEGIN") return {StatementKind::kBegin};
  std::vector<SqlToken> tokens = sql_tokens(text, sql_mode, 1);
  if (!tokens.empty() &&
      std::ranges::contains(Keywords{"create", "drop", "xa", "truncate", "rename", "alter"}, tokens[0].keyword))
    tokens = sql_tokens(text, sql_mode, SIZE_MAX);
  return StatementParser(tokens, database).parse();
}
}  // namespace rs::mysql
