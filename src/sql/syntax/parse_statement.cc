// Scripts and their statements.
#include <utility>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/suggest.h"
#include "sql/syntax/parser.h"
#include "sql/syntax/unsupported.h"

namespace rs::sql {
StatusOr<Script> ScriptParser::script() {
  Script result;
  while (token_.kind != rows::Lexeme::Kind::kEnd) {
    if (accept(";")) continue;
    const rows::Dialect of_script = dialect_;
    has_dialect_option_ = false;
    result.statements.push_back(statement());
    result.statements.back().dialect = is_postgres() ? Dialect::kPostgres : Dialect::kScripts;
    if (result.statements.back().kind != Statement::Kind::kSet) dialect_ = of_script;  // A view may have its own.
    for (auto& [offset, use] : std::exchange(table_uses_, {})) {
      if (!query_names_.contains(use.name)) result.statements.back().tables.insert(use.name);
      result.table_uses.try_emplace(offset, use)
          .first->second.query_names.insert(query_names_.begin(), query_names_.end());
    }
    query_names_.clear();
    if (at(")")) fail(token_.begin, "this parenthesis was never opened", "remove it, or add the opening one");
    if (token_.kind == rows::Lexeme::Kind::kEnd || at(";")) continue;
    constexpr std::string_view kClauses[] = {"from", "where", "group", "having", "order", "limit", "join", "union"};
    const size_t word = text_.find_last_of(" \t\n", previous_end_ - 1) + 1;  // It may have been taken for an alias.
    const std::string previous = absl::AsciiStrToLower(std::string(text_.substr(word, previous_end_ - word)));
    for (const auto& [typed, offset] : {std::pair(token_.keyword, size_t{token_.begin}), std::pair(previous, word)}) {
      const std::string meant(nearest(typed, kClauses));
      if (!meant.empty() && meant != typed)
        fail(offset, "unexpected `" + typed + "`", "did you mean " + absl::AsciiStrToUpper(meant) + "?");
    }
    // Within a line, an unexpected word more often belongs to another dialect.
    const size_t gap = text_.find_last_not_of(" \t", std::max<size_t>(word, 1) - 1);
    const bool is_at_break =
        text_.substr(std::min(gap, word), token_.begin - std::min(gap, word)).find('\n') != text_.npos;
    fail_expected(
        "the end of the statement",
        std::string(is_at_break ? "check for a missing comma or `;`"
                                : "rainstorm help statements lists the syntax that is supported") +
            "; the order of clauses is SELECT, FROM, WHERE, GROUP BY, HAVING, WINDOW, QUALIFY, ORDER BY, LIMIT");
  }
  if (!result.statements.empty() && !is_on_database_) refuse_unused_parameters(result.statements.back().at);
  if (!error_.ok()) return with_named_feature(error_, text_);
  RS_CHECK(depth_ == 0, "every query has ended");
  result.parameters = open_parameters_;
  result.subqueries = std::move(subqueries_);
  result.counted_tables = std::move(counted_tables_);
  return result;
}

Statement ScriptParser::statement() {
  Statement result{.at = token_.begin};
  result.explains = accept("explain");
  result.analyzes = result.explains && (accept("analyze") || accept("analyse"));
  if (!result.explains && accept("show")) {
    result.lists_tables = accept("tables");
    if (!result.lists_tables) refuse("this form of SHOW", "write SHOW TABLES, or DESCRIBE name for its columns");
    return result;
  }
  if (at_query() || at_any({"(", "describe", "table"})) {
    result.definition.query = query();
  } else if (accept("copy")) {
    copy(&result);
  } else if (!result.explains && accept("create")) {
    create(&result);
  } else if (!result.explains && accept("set")) {
    setting(&result);
  } else if (at_any({"insert", "update", "delete", "merge", "truncate", "drop", "alter"})) {
    refuse(absl::AsciiStrToUpper(token_.text), "a job only reads its tables; write results with COPY ... TO 'SINK'");
  } else if (at_any({"begin",  "commit",  "rollback", "pragma",  "prepare", "execute", "attach",
                     "use",    "install", "load",     "call",    "export",  "import",  "grant",
                     "vacuum", "analyze", "reset",    "comment", "declare", "do"})) {
    refuse(absl::AsciiStrToUpper(token_.text),
           "a script is one job, with no database: name each source after FROM, and write results with COPY ... TO "
           "'SINK'");
  } else {
    constexpr std::string_view kFirstWords[] = {"select", "with", "values", "create", "copy", "explain", "describe"};
    const std::string meant = absl::AsciiStrToUpper(std::string(nearest(token_.keyword, kFirstWords)));
    fail_expected("a statement", meant.empty() ? "begin with SELECT, WITH, CREATE, COPY, DESCRIBE or EXPLAIN"
                                               : "did you mean " + meant + "?");
  }
  return result;
}

void ScriptParser::create(Statement* statement) {
  constexpr std::string_view kForms = "write CREATE TABLE name (a bigint) FROM 'SOURCE', or CREATE VIEW name AS SELECT";
  statement->replaces = accept("or");
  if (statement->replaces) expect("replace", kForms);
  statement->is_materialized = at("materialized");
  if (at_any({"temp", "temporary", "materialized"})) advance();
  if (accept("index")) return create_index(statement);
  if (at_any({"sink", "alert"})) return create_sink(statement);
  if (accept("macro") || accept("function")) return create_macro(statement);
  if (token_.kind == rows::Lexeme::Kind::kName && !at_any({"table", "view"}))
    refuse("CREATE " + absl::AsciiStrToUpper(token_.text), kForms);
  const bool is_table = at("table");
  advance();
  statement->definition.name = identifier("a name");
  if (!is_table || at("as")) {
    statement->kind = Statement::Kind::kView;
    statement->definition.columns = identifiers_if_enclosed();
    if (accept("with")) view_options(statement);
    expect("as", kForms);
    statement->definition.query = query();
    return;
  }
  create_table(statement);
}

void ScriptParser::view_options(Statement* view) {
  constexpr std::string_view kForm = "write CREATE VIEW name WITH (state_ttl = '1 day') AS SELECT";
  expect("(", kForm);
  do {
    Name option = token_.kind == rows::Lexeme::Kind::kText ? quoted_text("an option", kForm) : identifier("an option");
    absl::AsciiStrToLower(&option.text);
    expect("=", kForm);
    has_dialect_option_ |= option.text == "dialect";
    if (option.text == "dialect")
      use_dialect(quoted_text("a dialect", "write dialect = 'postgres'"));
    else
      view->options.push_back({std::move(option), expression()});
  } while (accept(","));
  expect(")", kForm);
}

void ScriptParser::create_index(Statement* statement) {
  constexpr std::string_view kForm =
      "write CREATE INDEX ON name (a, b); to index an expression, make it a column of the view";
  statement->kind = Statement::Kind::kIndex;
  if (!at("on")) statement->text = identifier("the name of the index");
  expect("on", kForm);
  statement->definition.name = identifier("the name of a materialized view");
  if (accept("using")) expect("btree", kForm);
  expect("(", kForm);
  do {
    statement->definition.columns.push_back(identifier("the name of a column"));
    if (at_any({"asc", "desc"})) advance();
  } while (accept(","));
  expect(")", kForm);
}

void ScriptParser::create_sink(Statement* statement) {
  statement->is_alert = at("alert");
  const std::string_view form =
      statement->is_alert
          ? "write CREATE ALERT name FROM view [KEY (a, b)] [FOR INTERVAL '1 minute'] TO 'https://HOST/PATH'"
          : "write CREATE SINK name FROM view TO 'SINK', or FROM (SELECT ...)";
  advance();
  statement->definition.name = identifier("a name");
  expect("from", form);
  copied_rows(statement);
  if (statement->is_alert && accept("key")) {
    if (!at("(")) fail_expected("the columns of the key in parentheses", form);
    for (const Name& column : identifiers_if_enclosed()) statement->primary_key.push_back(column.text);
  }
  if (statement->is_alert && accept("for")) statement->alert_delay = expression();
  copy_target(statement, form);
}

void ScriptParser::copy(Statement* statement) {
  copied_rows(statement);
  if (at("from")) refuse("COPY FROM", "write CREATE TABLE name FROM 'SOURCE'");
  copy_target(statement, "write COPY (SELECT ...) TO 'out.csv', or COPY name TO 'SINK'");
}

void ScriptParser::copied_rows(Statement* statement) {
  statement->kind = Statement::Kind::kCopy;
  if (const uint32_t opened = token_.begin; accept("(")) {
    statement->definition.query = query();
    close(opened);
  } else {
    statement->definition.query = std::make_shared<const Query>(all_columns_of_table());
  }
}

void ScriptParser::copy_target(Statement* statement, std::string_view form) {
  expect("to", form);
  statement->text = quoted_text("a sink", form);
  accept("with");
  while (at_any({"csv", "header", "delimiter", "null", "quote", "escape"}))  // This is the older form of PostgreSQL.
    statement->options.push_back(copy_option(false));
  const uint32_t opened = token_.begin;
  if (!accept("(")) return;
  do statement->options.push_back(copy_option(true));
  while (accept(","));
  close(opened);
}

NamedValue ScriptParser::copy_option(bool is_enclosed) {
  Name option = identifier("an option");
  absl::AsciiStrToLower(&option.text);
  if (!is_enclosed && option.text == "csv")
    return {{"format", option.at}, literal(rows::Type::kText, "csv", option.at)};
  if (is_enclosed ? at_any({",", ")"}) : option.text == "header")
    return {option, literal(rows::Type::kText, "true", option.at)};
  if (!accept("as")) accept("=");
  const auto word = [this] {
    const rows::Lexeme taken = token_;
    if (taken.kind == rows::Lexeme::Kind::kSign && !at("*")) fail_expected("a value", "put text in single quotes");
    advance();
    return literal(rows::Type::kText, taken.text, taken.begin);
  };
  const uint32_t opened = token_.begin;
  if (at("[") || at("{")) return {std::move(option), expression()};
  if (!accept("(")) return {std::move(option), word()};
  std::vector<Syntax> words;
  do words.push_back(word());
  while (accept(","));
  close(opened);
  return {std::move(option), call("list_value", opened, std::move(words))};
}

void ScriptParser::setting(Statement* statement) {
  statement->kind = Statement::Kind::kSet;
  Name& name = statement->definition.name = identifier("the name of a setting");
  if (absl::AsciiStrToLower(name.text) == "time" && accept("zone")) {
    name.text = "TimeZone";
  } else if (!accept("to")) {
    expect("=", "write SET integer_division = true");
  }
  if (const std::string lower = absl::AsciiStrToLower(name.text); lower == "state_ttl" || lower == "idle_timeout") {
    statement->options.push_back({{lower, name.at}, expression()});
    return;
  }
  const bool keeps_case = absl::AsciiStrToLower(name.text) == "timezone";
  statement->text = {keeps_case ? token_.text : absl::AsciiStrToLower(token_.text), token_.begin};
  advance();
  if (absl::AsciiStrToLower(name.text) == "dialect") use_dialect(statement->text);
  if (absl::AsciiStrToLower(name.text) != "default_null_order") return;
  const std::string& order = statement->text.text;
  has_null_order_ = true;
  nulls_first_ascending_ = order == "nulls_first" || order == "nulls_first_on_asc_last_on_desc";
  nulls_first_descending_ = order == "nulls_first" || order == "nulls_last_on_asc_first_on_desc";
  if (!nulls_first_ascending_ && !nulls_first_descending_ && order != "nulls_last")
    fail(statement->text.at, "this is not an order of nulls",
         "write nulls_last, nulls_first, nulls_last_on_asc_first_on_desc or nulls_first_on_asc_last_on_desc");
}

StatusOr<Script> parse_script(std::string_view text, const Parameters& parameters, bool is_on_database) {
  return ScriptParser(text, parameters, is_on_database).script();
}
}  // namespace rs::sql
