#include "serve/command.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "pgwire/replies.h"
#include "rows/expr/caret.h"
#include "rows/expr/lexer.h"
#include "serve/types.h"
#include "sql/syntax/ast.h"

namespace rs::serve {
namespace {
using rows::Lexeme;
using CommandKind = Command::Kind;

// asyncpg looks up the types of arrays with a recursive query whose recursion is correlated, which the planner cannot
// run. No type here has a base type, members or a range, so this gives the same rows.
constexpr std::string_view kTypeTreeName = "typeinfo_tree";
constexpr char kTypeTreeQuery[] =
    "SELECT oid, 'pg_catalog' AS ns, typname AS name, 'b'::bytea AS kind, NULL AS basetype, typelem AS elemtype, "
    "','::bytea AS elemdelim, NULL AS range_subtype, NULL AS attrtypoids, NULL AS attrnames, 0 AS depth, "
    "NULL AS basetype_name, typelem::regtype AS elemtype_name, NULL AS range_subtype_name FROM pg_type WHERE oid = "
    "ANY($1)";
constexpr uint32_t kOidArray = 1028;

// Sequelize parses an int2vector and an array of names from their texts. Here both are announced as plain arrays, as in
// release 0.5.0, which its driver would parse first.
std::string with_texts_for_sequelize(std::string_view query) {
  if (!query.starts_with("SELECT i.relname AS name, ix.indisprimary AS primary,")) return std::string(query);
  return absl::StrReplaceAll(std::string(query), {{"indkey AS indkey", "indkey::text AS indkey"},
                                                  {") AS column_names", ")::text AS column_names"}});
}

class CommandReader {
 public:
  CommandReader(std::string_view text, size_t at) : text_(text), token_(lexeme_at(at)) {}

  StatusOr<Command> read(size_t* end) {
    while (accept(";")) {
    }
    if (token_.kind != Lexeme::Kind::kEnd) statement();
    if (!at_end()) fail("expected the end of the statement");
    RS_RETURN_IF_ERROR(error_);
    *end = token_.end;
    return std::move(command_);
  }

 private:
  Lexeme lexeme_at(size_t at) const { return rows::next_lexeme(text_, at, rows::Dialect::kPostgres); }
  void advance() { token_ = error_.ok() ? lexeme_at(token_.end) : Lexeme(); }
  bool at_end() const { return token_.kind == Lexeme::Kind::kEnd || token_.keyword == ";"; }
  bool at(std::initializer_list<std::string_view> words) const {
    return std::ranges::count(words, std::string_view(token_.keyword)) > 0;
  }
  bool accept(std::string_view word) { return accept({word}); }
  bool accept(std::initializer_list<std::string_view> words) {
    const bool is_there = at(words);
    if (is_there) advance();
    return is_there;
  }
  void expect(const char* word) {
    if (!accept(word)) fail("expected " + absl::AsciiStrToUpper(word));
  }
  void fail(const std::string& message) { fail(make_error(ErrorId::kQuery, message)); }
  void fail(const Status& error) {
    error_.Update(rows::with_offset(error, token_.begin));
    token_ = Lexeme();
  }
  void refuse(const std::string& what, std::string_view next) {
    fail(pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000", what + " is not supported on views", next));
  }
  std::string name() {
    std::string text =
        token_.quoted && !token_.path.empty() ? token_.path.back().name : absl::AsciiStrToLower(token_.text);
    if (token_.kind != Lexeme::Kind::kName || text.empty()) fail("expected a name");
    advance();
    return text;
  }
  void is(CommandKind kind, std::string tag = "") {
    command_.kind = kind;
    command_.tag = std::move(tag);
  }
  void names_one(CommandKind kind, const char* tag) {
    is(kind, tag);
    if (!accept("all")) command_.name = name();
  }

  void statement() {
    if (transaction() || setting() || set_config()) return;
    if (accept("prepare")) return prepare();
    if (accept("execute")) return execute();
    if (accept("copy")) return copy();
    if (at({"insert", "update", "delete", "truncate"})) return write();
    if (accept("declare")) return declare();
    if (at({"fetch", "move"})) return fetch();
    if (accept("close")) return names_one(CommandKind::kClose, "CLOSE CURSOR");
    if (accept("deallocate")) {
      accept("prepare");
      return names_one(CommandKind::kDeallocate, "DEALLOCATE");
    }
    if (accept("discard")) {
      is(at({"all"}) ? CommandKind::kDiscard : CommandKind::kNoEffect, "DISCARD ALL");
      return advance();
    }
    if (accept("unlisten")) {
      is(CommandKind::kNoEffect, "UNLISTEN");
      return advance();
    }
    const bool explains = accept("explain");
    if (explains && at({"analyze", "analyse", "verbose"})) refuse("EXPLAIN with an option", "write EXPLAIN SELECT ...");
    if (at({"create", "alter", "drop"})) return change(explains);
    rows_of_query();
    if (explains && command_.kind == CommandKind::kQuery) is(CommandKind::kExplain);
  }

  void write() {
    size_t end = token_.begin;
    StatusOr<WriteCommand> read = read_write_command(text_, &end);
    if (!read.ok()) return fail(read.status());
    is(CommandKind::kWrite);
    command_.text = text_.substr(token_.begin, end - token_.begin);
    command_.write = std::make_shared<const WriteCommand>(*std::move(read));
    token_ = lexeme_at(end);
  }

  // The tag has the words of the statement before the name, as in CREATE MATERIALIZED VIEW.
  void change(bool explains) {
    is(explains ? CommandKind::kExplainChange : CommandKind::kChange, absl::AsciiStrToUpper(token_.text));
    const size_t begin = token_.begin;
    size_t end = token_.end;
    advance();
    while (accept({"or", "replace"})) {
    }
    for (bool is_noun = true; is_noun && !at_end(); advance()) {
      is_noun = at({"materialized"});
      command_.tag += " " + absl::AsciiStrToUpper(token_.text);
      end = token_.end;
    }
    size_t query = 0, query_end = 0;
    for (; !at_end(); advance()) {
      const std::string next = at({"with", "accept"}) ? lexeme_at(token_.end).keyword : "";
      if (query == 0 && !command_.has_options && (at({"as"}) || next == "(")) {
        command_.has_options = next == "(";
        command_.options_at = (command_.has_options ? lexeme_at(token_.end).end : token_.begin) - begin;
      }
      if (query == 0 && at({"as"})) query = token_.end;
      if (query_end == 0 && (next == "data" || next == "no" || next == "loss")) query_end = token_.begin;
      end = token_.end;
    }
    if (query > 0 && command_.tag.ends_with("VIEW"))
      command_.query = text_.substr(query, (query_end > query ? query_end : end) - query);
    command_.text = std::string(text_.substr(begin, end - begin)) + ";\n";
    if (explains) command_.tag.clear();
  }

  // It ends before a parenthesis that it has not opened.
  void rows_of_query() {
    if (accept("subscribe")) {
      is(CommandKind::kSubscribe);
      accept("to");
      command_.name = token_.path.empty() ? "" : token_.path.back().name;
      name();
      return;
    }
    if (at({"merge"})) return refuse("MERGE", "write INSERT ... ON CONFLICT, on a table without a source");
    if (at({"insert", "update", "delete", "truncate"}))
      return fail(pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000",
                                    absl::AsciiStrToUpper(token_.text) + " within another statement is not supported",
                                    "send it by itself; a driver can also prepare it"));
    if (at({"create", "drop", "alter", "refresh", "grant", "revoke", "comment"}))
      return refuse(absl::AsciiStrToUpper(token_.text), "write CREATE, CREATE OR REPLACE, ALTER ... RENAME or DROP");
    if (at({"vacuum", "analyze", "lock", "call", "do", "listen", "notify", "prepare", "execute", "reindex",
            "checkpoint"}))
      return refuse(absl::AsciiStrToUpper(token_.text), "write SELECT, or SUBSCRIBE and the name of a view");
    is(CommandKind::kQuery);
    const size_t begin = token_.begin;
    size_t end = begin;
    bool asks_for_type_tree = false;
    for (int depth = 0, tokens = 0; !at_end() && (depth > 0 || !at({")"}) || !command_.copy); advance(), ++tokens) {
      depth += at({"("}) ? 1 : at({")"}) ? -1 : 0;
      asks_for_type_tree |=
          tokens == 2 && token_.keyword == kTypeTreeName && text_.substr(begin).starts_with("WITH RECURSIVE");
      end = token_.end;
    }
    command_.text = asks_for_type_tree ? kTypeTreeQuery : with_texts_for_sequelize(text_.substr(begin, end - begin));
    if (asks_for_type_tree)
      command_.parameter_types = {kOidArray};
    else
      command_.offset = begin;
  }

  bool transaction() {
    const bool commits = at({"commit", "end"});
    if (accept("savepoint")) {
      names_one(CommandKind::kSavepoint, "SAVEPOINT");
    } else if (accept("release")) {
      accept("savepoint");
      names_one(CommandKind::kRelease, "RELEASE");
    } else if (accept({"begin", "start"})) {
      is(CommandKind::kBegin, "BEGIN");
      accept({"work", "transaction"});
      transaction_modes();
    } else if (accept({"commit", "end", "rollback", "abort"})) {
      is(commits ? CommandKind::kCommit : CommandKind::kRollback, commits ? "COMMIT" : "ROLLBACK");
      accept({"work", "transaction"});
      if (commits || !accept("to")) return true;
      accept("savepoint");
      names_one(CommandKind::kRollbackTo, "ROLLBACK");
    }
    return command_.kind != CommandKind::kEmpty;
  }

  // `prefix` is "default_" for the modes of later transactions.
  void transaction_modes(const std::string& prefix = "") {
    while (!at_end()) {
      if (accept({",", "not", "deferrable"})) continue;
      if (accept("read")) {
        command_.modes.emplace_back(prefix + "transaction_read_only", at({"only"}) ? "on" : "off");
        if (!accept("only")) expect("write");
        continue;
      }
      if (at({"snapshot"})) return refuse("SET TRANSACTION SNAPSHOT", "read through one connection");
      for (const char* word : {"isolation", "level"}) expect(word);
      std::string level = name();
      if (level != "serializable") level += " " + name();
      command_.modes.emplace_back(prefix + "transaction_isolation", std::move(level));
    }
  }

  // Returns the texts between the commas of a list in parentheses, if one follows.
  std::vector<std::string> listed_texts() {
    std::vector<std::string> texts;
    if (!accept("(")) return texts;
    do {
      const size_t begin = token_.begin;
      size_t end = begin;
      for (int depth = 0; !at_end() && (depth > 0 || !at({",", ")"})); advance()) {
        depth += at({"(", "[", "{"}) ? 1 : at({")", "]", "}"}) ? -1 : 0;
        end = token_.end;
      }
      texts.emplace_back(text_.substr(begin, end - begin));
    } while (accept(","));
    expect(")");
    return texts;
  }

  void prepare() {
    command_.name = name();
    std::vector<uint32_t> types;
    for (const std::string& written : listed_texts()) {
      const StatusOr<DataType> type = sql::parse_type_name(written);
      if (!type.ok()) return fail(pgwire::sql_error(ErrorId::kQuery, "42704", "there is no type " + written));
      types.push_back(wire_type_of(*type).oid());
    }
    expect("as");
    rows_of_query();
    if (command_.kind != CommandKind::kQuery) fail("expected a query");
    is(CommandKind::kPrepare, "PREPARE");
    command_.parameter_types = std::move(types);
  }

  void execute() {
    is(CommandKind::kExecute);
    command_.name = name();
    command_.arguments = listed_texts();
  }

  // Django and pg_dump change settings with a statement that is nothing but this call.
  bool set_config() {
    constexpr std::string_view kForm[] = {"select", "set_config", "(", "", ",", "", ",", "true", ")"};
    std::vector<Lexeme> words;
    Lexeme next = token_;
    for (const std::string_view wanted : kForm) {
      const bool fits = wanted.empty() ? next.kind == Lexeme::Kind::kText
                                       : next.keyword == wanted || (wanted == "true" && next.keyword == "false");
      if (!fits) return false;
      words.push_back(std::exchange(next, lexeme_at(next.end)));
    }
    if (next.kind != Lexeme::Kind::kEnd && next.keyword != ";") return false;
    command_ = {.kind = CommandKind::kSetConfig,
                .name = words[3].text,
                .text = words[5].text,
                .is_local = words[7].keyword == "true"};
    token_ = std::move(next);
    return true;
  }

  std::string setting_name() {
    if (accept("time")) {
      expect("zone");
      return "timezone";
    }
    if (!accept("transaction")) return accept("names") ? "client_encoding" : name();
    for (const char* word : {"isolation", "level"}) expect(word);
    return "transaction_isolation";
  }

  bool setting() {
    const bool shows = at({"show"});
    if (shows && lexeme_at(token_.end).keyword == "tables") return false;
    if (accept({"show", "reset"})) {
      is(shows ? CommandKind::kShow : CommandKind::kReset, shows ? "SHOW" : "RESET");
      if (!accept("all")) command_.name = setting_name();
      return true;
    }
    if (!accept("set")) return false;
    command_.is_local = at({"local"});
    accept({"local", "session"});
    const bool sets_defaults = accept("characteristics");
    if (sets_defaults) expect("as");
    is(accept("transaction") ? CommandKind::kSetModes : CommandKind::kSet, "SET");
    if (command_.kind == CommandKind::kSetModes) {
      command_.is_local = !sets_defaults;
      transaction_modes(sets_defaults ? "default_" : "");
      return true;
    }
    command_.name = setting_name();
    accept({"to", "="});
    if (accept({"default", "local"})) command_.kind = CommandKind::kReset;
    if (command_.name == "timezone" && accept("interval")) {
      command_.text = "interval " + token_.text;
      advance();
      while (accept({"hour", "to", "minute"})) {
      }
    }
    for (; !at_end(); advance()) command_.text += at({","}) ? ", " : token_.text;
    return true;
  }

  void declare() {
    command_.cursor = name();
    if (accept("no")) expect("scroll");
    if (at({"binary", "scroll"})) refuse("a " + absl::AsciiStrToUpper(token_.text) + " cursor", "omit that word");
    accept({"insensitive", "asensitive"});
    expect("cursor");
    command_.is_held = at({"with"});
    if (accept({"with", "without"})) expect("hold");
    expect("for");
    rows_of_query();
  }

  void fetch() {
    is(at({"fetch"}) ? CommandKind::kFetch : CommandKind::kMove);
    advance();
    if (at({"backward", "prior", "first", "last", "absolute", "relative", "-"}))
      refuse("this direction", "fetch forward");
    accept({"forward", "next"});
    if (accept("all")) command_.count = UINT64_MAX;
    if (token_.kind == Lexeme::Kind::kNumber && absl::SimpleAtoi(token_.text, &command_.count)) advance();
    accept({"from", "in"});
    command_.name = name();
  }

  void copy() {
    command_.copy.emplace();
    if (accept("(")) {
      rows_of_query();
      expect(")");
    } else {
      const std::string table(text_.substr(token_.begin, token_.end - token_.begin));
      const bool is_public =
          token_.path.size() == 1 || (token_.path.size() == 2 && absl::EqualsIgnoreCase(token_.path[0].name, "public"));
      WriteCommand write{.kind = WriteCommand::Kind::kCopy, .table = is_public ? token_.path.back().name : table};
      name();
      const size_t begin = token_.end;
      std::string columns = accept("(") ? "" : "*";
      for (; columns != "*" && !at_end() && !accept(")"); advance()) {
        columns = text_.substr(begin, token_.end - begin);
        if (!at({","})) write.columns.push_back(token_.path.empty() ? token_.text : token_.path.back().name);
      }
      if (accept("from")) return copy_from(std::move(write));
      is(CommandKind::kQuery);
      command_.text = "SELECT " + columns + " FROM " + table;
    }
    expect("to");
    if (!accept("stdout"))
      return fail(make_error(ErrorId::kQueryDenied, "a query on views cannot write a file or run a program",
                             {{"next", "write TO STDOUT, or use \\copy in psql"}}));
    while (!at_end()) copy_option(&*command_.copy);
  }

  void copy_from(WriteCommand write) {
    if (!accept("stdin"))
      return fail(make_error(ErrorId::kQueryDenied, "a statement of a client cannot read a file or run a program",
                             {{"next", "write FROM STDIN, or use \\copy in psql"}}));
    is(CommandKind::kWrite);
    command_.write = std::make_shared<const WriteCommand>(std::move(write));
    while (!at_end()) copy_option(&command_.copy.value());
  }

  void copy_option(CopyOptions* options) {
    using enum CopyOptions::Format;
    if (accept({"with", "(", ")", ",", "format"})) return;
    const std::string word = absl::AsciiStrToLower(token_.text);
    const bool is_format = word == "csv" || word == "binary" || word == "text";
    if (!is_format && !at({"header", "delimiter", "null"}))
      return fail(pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000", "this option of COPY is not supported",
                                    "use FORMAT, HEADER, DELIMITER and NULL"));
    advance();
    if (is_format) {
      options->format = word == "csv" ? kCsv : word == "binary" ? kBinary : kText;
    } else if (word == "header") {
      options->has_header = !accept({"false", "off"});
      accept({"true", "on"});
    } else {
      accept("as");
      if (token_.kind != Lexeme::Kind::kText || (word == "delimiter" && token_.text.size() != 1))
        return fail(word == "null" ? "expected a text" : "expected one character in quotes");
      word == "null" ? void(options->null = token_.text) : void(options->delimiter = token_.text[0]);
      advance();
    }
  }

  const std::string_view text_;
  Status error_;
  Lexeme token_;
  Command command_;
};
}  // namespace

StatusOr<Command> next_command(std::string_view text, size_t* at) { return CommandReader(text, *at).read(at); }

StatusOr<Command> only_command(std::string_view text) {
  size_t at = 0;
  RS_ASSIGN_OR_RETURN(command, next_command(text, &at));
  const size_t end = at;
  RS_ASSIGN_OR_RETURN(next, next_command(text, &at));
  if (next.kind == Command::Kind::kEmpty) return std::move(command);
  return rows::with_offset(
      make_error(ErrorId::kQuery, "expected only one statement", {{"next", "send each by itself"}}), end);
}
}  // namespace rs::serve
