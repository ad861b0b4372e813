#include "serve/script_objects.h"

#include <optional>
#include <string_view>

#include "absl/strings/ascii.h"
#include "rows/expr/lexer.h"
#include "sql/compile.h"
#include "sql/syntax/ast.h"

namespace rs::serve {
namespace {
void collect_sources(const sql::QueryPtr& query, std::set<std::string>* sources);

void collect_sources(const sql::TablePtr& table, std::set<std::string>* sources) {
  if (table == nullptr) return;
  if (table->kind == sql::TableReference::Kind::kSource) sources->insert(table->name.text);
  const bool is_reader = table->kind == sql::TableReference::Kind::kFunction &&
                         absl::AsciiStrToLower(table->name.text).starts_with("read_") && !table->arguments.empty();
  if (is_reader && table->arguments[0].kind == rows::Syntax::Kind::kLiteral) sources->insert(table->arguments[0].text);
  collect_sources(table->query, sources);
  collect_sources(table->left, sources);
  collect_sources(table->right, sources);
}

// It leaves out the subqueries within expressions.
void collect_sources(const sql::QueryPtr& query, std::set<std::string>* sources) {
  if (query == nullptr) return;
  for (const sql::NamedQuery& named : query->with) collect_sources(named.query, sources);
  collect_sources(query->select.from, sources);
  collect_sources(query->left, sources);
  collect_sources(query->right, sources);
}

bool creates_alert(std::string_view statement) {
  rows::Lexeme word;
  do word = rows::next_lexeme(statement, word.end, rows::Dialect::kSql);
  while (word.keyword == "create" || word.keyword == "or" || word.keyword == "replace");
  return word.keyword == "alert";
}

// Any statement that is not known to define something else writes an output.
std::optional<ScriptObject::Kind> kind_of_object(const sql::Statement& statement, std::string_view text) {
  using Given = sql::Statement::Kind;
  using enum ScriptObject::Kind;
  if (statement.kind == Given::kMacro || statement.kind == Given::kSet || statement.kind == Given::kIndex)
    return std::nullopt;
  if (statement.kind == Given::kTable) return kTable;
  if (statement.kind == Given::kView) return statement.is_materialized ? kMaterializedView : kView;
  return creates_alert(text) ? kAlert : kSink;
}
}  // namespace

std::vector<ScriptObject> objects_of_script(const std::string& script) {
  const sql::Script parsed = sql::parse_script(script).value_or(sql::Script());
  std::vector<ScriptObject> objects;
  auto statement = parsed.statements.begin();
  for (const std::string_view part : sql::split_statements(script)) {
    const auto end = static_cast<size_t>(part.data() + part.size() - script.data());
    for (; statement != parsed.statements.end() && statement->at < end; ++statement) {
      std::string text = script.substr(statement->at, end - statement->at);
      absl::StripTrailingAsciiWhitespace(&text);
      const std::optional<ScriptObject::Kind> kind = kind_of_object(*statement, text);
      if (!kind) continue;
      const bool prints = statement->kind == sql::Statement::Kind::kQuery;
      ScriptObject& object = objects.emplace_back(ScriptObject{*kind, statement->definition.name.text, std::move(text),
                                                               prints ? "-" : statement->text.text, statement->tables});
      collect_sources(statement->definition.query, &object.sources);
      for (const sql::QueryPtr& inner : parsed.subqueries)
        if (inner != nullptr && inner->at >= statement->at && inner->at < end) collect_sources(inner, &object.sources);
    }
  }
  return objects;
}
}  // namespace rs::serve
