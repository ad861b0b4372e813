#include "serve/session_change.h"

#include <utility>

#include "rows/expr/lexer.h"

namespace rs::serve {
namespace {
// Returns true if it has removed TEMPORARY.
bool respell_create(std::string* text) {
  const auto after = [text](size_t at) { return rows::next_lexeme(*text, at, rows::Dialect::kPostgres); };
  rows::Lexeme noun = after(0);
  if (noun.keyword != "create") return false;
  do noun = after(noun.end);
  while (noun.keyword == "or" || noun.keyword == "replace");
  const bool is_temporary = noun.keyword == "temp" || noun.keyword == "temporary";
  if (is_temporary) {
    text->erase(noun.begin, after(noun.end).begin - noun.begin);
    noun = after(noun.begin);
  }
  rows::Lexeme name = after(noun.end);
  while (name.keyword == "if" || name.keyword == "not" || name.keyword == "exists") name = after(name.end);
  if (noun.keyword == "table" && after(name.end).keyword == "as")
    text->replace(noun.begin, noun.end - noun.begin, "VIEW");
  return is_temporary;
}

std::string with_postgres_dialect(const Command& command, const Settings& settings) {
  if (!command.tag.starts_with("CREATE") || command.tag == "CREATE INDEX") return command.text;
  if (command.query.empty()) return "SET dialect = 'postgres';\n" + command.text + "SET dialect = 'rainstorm';\n";
  const std::string options =
      "dialect = 'postgres', time_zone = '" + (settings.zone_name().empty() ? "UTC" : settings.zone_name()) + "'";
  return std::string(command.text)
      .insert(command.options_at, command.has_options ? options + ", " : "WITH (" + options + ") ");
}
}  // namespace

StatusOr<SessionChange> session_change(std::string text, const Settings& settings) {
  const bool was_temporary = respell_create(&text);
  RS_ASSIGN_OR_RETURN(command, only_command(text));
  text = settings.has_postgres_dialect() ? with_postgres_dialect(command, settings) : command.text;
  return SessionChange{std::move(command), was_temporary, std::move(text)};
}
}  // namespace rs::serve
