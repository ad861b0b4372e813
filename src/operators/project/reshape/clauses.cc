#include "operators/project/reshape/clauses.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/planning/parse_verb.h"
#include "rows/expr/caret.h"

namespace rs::reshape {
namespace {
constexpr std::string_view kClauseBlanks = " \t\r\n";

bool is_keyword_at(std::string_view text, size_t at, std::string_view keyword) {
  const size_t end = at + keyword.size();
  return (at == 0 || kClauseBlanks.find(text[at - 1]) != std::string_view::npos || text[at - 1] == ')') &&
         absl::EqualsIgnoreCase(std::string(text.substr(at, keyword.size())), std::string(keyword)) &&
         (end == text.size() || kClauseBlanks.find(text[end]) != std::string_view::npos || text[end] == '(');
}
}  // namespace

std::optional<std::string> cut_clause(std::string_view keyword, std::string* text) {
  size_t depth = 0;
  for (size_t at = 0; at < text->size(); ++at) {
    const char c = (*text)[at];
    if (c == '"' || c == '\'' || c == '`') at = std::min(text->find(c, at + 1), text->size());
    if (c == '(') ++depth;
    if (c == ')' && depth > 0) --depth;
    if (depth > 0 || at == text->size() || !is_keyword_at(*text, at, keyword)) continue;
    std::string clause = std::string(at + keyword.size(), ' ') + text->substr(at + keyword.size());
    text->resize(at);
    return clause;
  }
  return std::nullopt;
}

StatusOr<std::vector<rows::ListItem>> parse_items(std::string_view text, bool allows_names) {
  RS_ASSIGN_OR_RETURN(items, rows::parse_list(text));
  RS_RETURN_IF_ERROR(refuse_directions(items));
  for (const rows::ListItem& item : items)
    if (item.name && !allows_names)
      return rows::expression_error(item.begin, "this stage does not name columns", "use `rename` before or after it");
  return items;
}

std::string name_in(const rows::ListItem& item, std::string_view text) {
  const rows::Syntax& value = item.value;
  RS_CHECK(value.begin <= value.end && value.end <= text.size(), "the item was parsed from this text");
  const bool is_text = value.kind == rows::Syntax::Kind::kLiteral && value.type == rows::Type::kText;
  if (is_text || value.kind == rows::Syntax::Kind::kColumn) return value.text;
  return std::string(text.substr(value.begin, value.end - value.begin));
}

StatusOr<std::vector<RowColumn>> find_listed(const std::vector<rows::ListItem>& items, std::string_view text,
                                             RowBuilder* rows) {
  NamedColumns columns;
  for (const rows::ListItem& item : items) {
    const std::string name = name_in(item, text);
    const size_t at = item.value.begin;
    const bool is_name = item.value.kind == rows::Syntax::Kind::kColumn ||
                         item.value.kind == rows::Syntax::Kind::kLiteral || name.find_first_of(" *(") == name.npos;
    if (!is_name && !rows->has_column(name))
      return rows::expression_error(at, "expected the name of a column", "compute the value with `set` first");
    // Backticks say that the name is meant, so it may be a key that the sample lacks.
    StatusOr<RowColumn> column = item.value.quoted ? rows->compile(item.value, text) : rows->find(name);
    if (!column.ok()) return rows::with_offset(column.status(), at);
    const bool is_element = !item.value.quoted && name.find('[') != name.npos && !rows->has_column(name);
    if (rows->is_open() ? is_element : !rows->named_columns().contains(*column))
      return rows::with_offset(make_error(ErrorId::kVerbUse, "`" + name + "` is only a part of a column",
                                          {{"next", "name a whole column, or use `select`"}}),
                               at);
    const bool repeats = rows->is_open() ? columns.find(column->name) != nullptr : columns.contains(*column);
    if (repeats) return rows::expression_error(at, "`" + name + "` is listed twice", "remove one of them");
    columns.push_back(*std::move(column));
  }
  return columns.list();
}
}  // namespace rs::reshape
