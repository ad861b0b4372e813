// CREATE TABLE.
#include <utility>

#include "absl/strings/ascii.h"
#include "sql/syntax/parser.h"

namespace rs::sql {
// A table with a source does not enforce its constraints, and its primary key only identifies the rows of changes=.
void ScriptParser::create_table(Statement* table) {
  table->kind = Statement::Kind::kTable;
  Constraints constraints;
  if (const uint32_t opened = token_.begin; accept("(")) {
    do table_element(table, &constraints);
    while (accept(",") && !at(")"));
    close(opened);
  }
  if (at("with"))
    refuse("CREATE TABLE ... WITH ('connector' = ...)",
           "name the source and its options: FROM 'json:kafka://prod/orders'");
  table->is_written = !table->columns.empty() && (at(";") || token_.kind == rows::Lexeme::Kind::kEnd);
  if (table->is_written && constraints.unique)
    fail(*constraints.unique, "UNIQUE is not supported in a table without a source",
         "make those columns the PRIMARY KEY, or remove it");
  if (table->is_written && constraints.second_key)
    fail(*constraints.second_key, "a table has only one primary key", "write PRIMARY KEY (a, b) after the columns");
  if (table->is_written) return;
  if (constraints.default_value)
    fail(*constraints.default_value, "DEFAULT is not supported in a table with a source",
         "declare only a name, or a name and a type");
  expect("from",
         "name the source of the rows, as in FROM 'orders.csv'; for a table that clients write, list its columns");
  table->text = quoted_text("a source", "write CREATE TABLE name (a bigint) FROM 'SOURCE'");
}

void ScriptParser::table_element(Statement* table, Constraints* constraints) {
  if (at("watermark") && peek().keyword == "for") {
    advance();
    advance();
    Name column = identifier("the name of a column");
    expect("as", "write WATERMARK FOR ts AS ts - INTERVAL '5 seconds'");
    table->watermark = {std::move(column), expression()};
    return;
  }
  const std::string third = next_lexeme(text_, peek().end, rows::Dialect::kSql).keyword;
  if (at("constraint") && (third == "unique" || third == "check" || third == "foreign" || third == "primary")) {
    advance();
    advance();
  }
  const bool is_column = !(at_any({"primary", "foreign"}) && peek().keyword == "key") &&
                         !(at_any({"unique", "check"}) && peek().keyword == "(");
  if (is_column) column_definition(table);
  for (bool is_negated = false; at_any({"primary", "key", "not", "null", "unique", "enforced", "default"});) {
    const rows::Lexeme word = token_;
    advance();
    if (word.keyword == "unique") constraints->unique = word.begin;
    if (word.keyword == "null" && is_negated && is_column) table->columns.back().is_required = true;
    is_negated = word.keyword == "not";
    if (word.keyword == "default" && is_column) {
      constraints->default_value = word.begin;
      table->columns.back().default_value = default_value();
      continue;
    }
    const std::vector<Name> names = identifiers_if_enclosed();
    if (word.keyword != "key") continue;
    if (!table->primary_key.empty()) constraints->second_key = word.begin;
    for (const Name& name : names) table->primary_key.push_back(name.text);
    if (names.empty() && !table->columns.empty()) table->primary_key = {table->columns.back().name.text};
  }
  if (at_any({"check", "references", "generated", "foreign"}))
    refuse(absl::AsciiStrToUpper(token_.text), "remove it; to find the rows that break a rule, write a view");
}

void ScriptParser::column_definition(Statement* table) {
  ColumnDefinition& column = table->columns.emplace_back(identifier("the name of a column"));
  column.value = node(Syntax::Kind::kColumn, column.name.text, column.name.at);
  column.value.path = {{column.name.text}};
  if (at("as")) refuse("a computed column", "compute it in CREATE VIEW; a window takes proctime() directly");
  if (at_any({"serial", "bigserial", "smallserial"}))
    refuse(absl::AsciiStrToUpper(token_.text), "use bigint and supply the numbers, or uuid DEFAULT gen_random_uuid()");
  if (at_any({",", ")", "primary", "not"})) return;
  const uint32_t begin = token_.begin;
  column.value = cast("cast", std::move(column.value), begin);
  if (error_.ok()) column.type = text_.substr(begin, previous_end_ - begin);
}

// The session that inserts a row compiles the expression, so this only finds its end.
std::string ScriptParser::default_value() {
  const uint32_t begin = token_.begin;
  if (at_any({",", ")", ";"})) fail_expected("a value", "write DEFAULT 0, or DEFAULT now()");
  for (int depth = 0; token_.kind != rows::Lexeme::Kind::kEnd && !at(";"); advance()) {
    if (depth == 0 && token_.begin > begin &&
        at_any({",", ")", "not", "null", "primary", "unique", "check", "references", "constraint"}))
      break;
    depth += at_any({"(", "[", "case"}) ? 1 : at_any({")", "]", "end"}) ? -1 : 0;
  }
  return error_.ok() && previous_end_ > begin ? std::string(text_.substr(begin, previous_end_ - begin)) : "";
}
}  // namespace rs::sql
