#include "rows/expr/short_form.h"

#include <algorithm>
#include <vector>

#include "base/check.h"
#include "base/rules.h"
#include "re2/re2.h"
#include "rows/expr/lexer.h"
#include "rows/expr/spellings.h"
#include "rows/expr/syntax.h"
#include "rows/functions/function.h"

namespace rs::rows {
namespace {
using IsColumn = std::function<bool(std::string_view)>;

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

bool starts_with_quote(std::string_view text) { return text.starts_with('\'') || text.starts_with('"'); }

// The short form has no escape for a quote.
bool is_one_quoted_word(std::string_view text) {
  return text.size() >= 2 && starts_with_quote(text) && text.find(text.front(), 1) == text.size() - 1;
}

bool contains_match(std::string_view text, const RE2& pattern) {
  return RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), pattern);
}

// True if the text is an expression with an operator or a call, and all of its bare words are columns.
bool computes_from_columns(std::string_view text, const IsColumn& is_column) {
  const StatusOr<Syntax> tree = parse_expression(text);
  if (!tree.ok()) return false;
  const std::vector<const Syntax*> columns = columns_in(*tree);
  if (std::ranges::any_of(columns, &Syntax::quoted)) return true;
  if (tree->arguments.empty() && tree->kind != Syntax::Kind::kCall) return false;
  return std::ranges::all_of(columns, [&](const Syntax* column) { return is_column(column->text); });
}

// `name` is what precedes the first sign.
bool is_computed_name(std::string_view name, const IsColumn& is_column) {
  RS_CHECK(!name.empty(), "the short form starts with a name");
  static const RE2 field(R"(^(-?\d+$|\w+:[^:]))");  // Such as 9, csv:2 or json:.level.
  if (is_one_quoted_word(name) || contains_match(name, field) || is_column(name)) return false;
  if (name.find_first_of("(`'\"&") != std::string_view::npos || name.ends_with('-')) return true;
  const Lexeme first = next_lexeme(name, 0);
  const bool starts_phrase = first.kind == Lexeme::Kind::kName && first.end < name.size() && name[first.end] == ' ';
  if (starts_phrase && (first.keyword == "not" || first.keyword == "case" || is_column(first.text))) return true;
  return computes_from_columns(name, is_column);
}

// True if a further condition follows the value, whether or not it is spelled correctly.
bool has_second_condition(std::string_view value, const IsColumn& is_column) {
  const Lexeme first = next_lexeme(value, 0);
  const Lexeme second = next_lexeme(value, first.end);
  const bool is_literal =
      first.kind == Lexeme::Kind::kText || first.kind == Lexeme::Kind::kNumber || first.kind == Lexeme::Kind::kDuration;
  const bool joins = second.keyword == "and" || second.keyword == "or" || value.substr(second.begin).starts_with("&&");
  if (is_literal && (joins || (first.kind == Lexeme::Kind::kText && second.keyword == "||"))) return true;
  static const RE2 condition(R"((?i)\s(?:and|or|&&)\s+([\w.@]+)(?:\s*[=<>~!]|\s+(?:is|in|not|i?like|between)\b))");
  re2::StringPiece rest(value.data(), value.size());
  for (std::string column; RE2::FindAndConsume(&rest, condition, &column);)
    if (is_column(column)) return true;
  return false;
}

bool is_computed_value(std::string_view sign, std::string_view value, const IsColumn& is_column) {
  RS_CHECK(!sign.empty(), "a value follows a sign");
  if (is_one_quoted_word(value)) return false;
  if (has_second_condition(value, is_column)) return true;
  if (sign.ends_with('~')) return false;  // Operators mean something else in a pattern.
  static const RE2 never_short(R"((?i)^[=<>]| or | \w+[=<>~]|( and |&&|\|\|).*[=<>~]|^'.*''.*'$)");
  if (contains_match(value, never_short)) return true;
  // Signed numbers, and codes such as 555-1234 or 1/2, are values. A fraction is arithmetic only in an ordering.
  static const RE2 signed_or_code(R"(^[-+]?[\d.]+([eE][-+]?\d+|[a-z][\w.]*|(-[\d.]+)*|/(19|20)\d\d)$)");
  static const RE2 with_slashes(R"(^[-+\d./]+$)");
  const bool orders = sign != "<>" && (sign.starts_with('<') || sign.starts_with('>'));
  if (contains_match(value, signed_or_code) || (!orders && contains_match(value, with_slashes))) return false;
  static const RE2 like_a_call(R"(^[\w.]+ ?\(\d*\)$)");  // Such as main() or Error (404).
  if (contains_match(value, like_a_call)) {
    const std::string name = next_lexeme(value, 0).keyword;
    const Function* const function = find_function(name);
    // A test for equality with format() or pi() has always been about that text.
    const bool was_released =
        function != nullptr && function->name == name && function->rule != &Rules::has_column_types;
    return was_released || (orders && function != nullptr) || is_unrepeatable(name);
  }
  return computes_from_columns(value, is_column);
}
}  // namespace

ConditionForm condition_form(std::string_view condition, const IsColumn& is_column) {
  constexpr std::string_view kShortSigns[] = {"==", "!=", "<>", "<=", ">=", "=~", "=", "<", ">", "~"};
  const std::string_view text = without_blanks(condition);
  const size_t name_end = starts_with_quote(text) ? text.find(text.front(), 1) : 0;
  const size_t at = std::min(text.find_first_of("=!<>~", name_end), text.size());
  const auto* sign =
      std::ranges::find_if(kShortSigns, [&](std::string_view each) { return text.substr(at).starts_with(each); });
  if (text.starts_with('(') || at == 0 || sign == std::end(kShortSigns)) return {.is_expression = true};
  const std::string_view value = without_blanks(text.substr(at + sign->size()));
  if (is_computed_name(without_blanks(text.substr(0, at)), is_column) || is_computed_value(*sign, value, is_column))
    return {.is_expression = true};
  const Lexeme word = next_lexeme(value, 0);
  const bool is_bare_word = word.kind == Lexeme::Kind::kName && word.end == value.size();
  return {.column_as_value = is_bare_word && is_column(value) ? std::string(value) : std::string()};
}

bool may_be_expression(std::string_view condition) {
  const auto is_one_word = [](std::string_view name) { return next_lexeme(name, 0).end == name.size(); };
  return condition_form(condition, is_one_word).is_expression;
}
}  // namespace rs::rows
