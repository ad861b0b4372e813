// Comparisons, patterns, and the functions that turn values into texts.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "sql/bind/result_types.h"
#include "sql/postgres/written_call.h"

namespace rs::sql::postgres {
namespace {
bool has_type_of(const WrittenCall& call, bool (*test)(const DataType&)) {
  return std::ranges::any_of(call.arguments, test, &Expr::type);
}

Expr quoted(const WrittenCall& call, const Expr& text, const std::string& quote) {
  const Expr doubled = call.in_scripts("replace", {text, text_expr(quote), text_expr(quote + quote)});
  return call.in_scripts("||", {call.in_scripts("||", {text_expr(quote), doubled}), text_expr(quote)});
}

// In SIMILAR TO, the wildcards are those of LIKE, and a dot is an ordinary character.
std::string regular_expression_of(std::string_view pattern) {
  std::string expression = "(?s)";
  bool is_in_class = false;
  for (size_t at = 0; at < pattern.size(); ++at) {
    const char c = pattern[at];
    if (c == '\\' && at + 1 < pattern.size()) {
      expression.append({c, pattern[++at]});
      continue;
    }
    is_in_class = c == '[' || (is_in_class && c != ']');
    if (!is_in_class && (c == '.' || c == '^' || c == '$')) expression += '\\';
    expression += is_in_class ? std::string(1, c) : c == '%' ? ".*" : c == '_' ? "." : std::string(1, c);
  }
  return expression;
}

// Of several texts, the first one that is no literal decides whether the result is a character(n). CASE begins with
// ELSE.
Expr with_padding(WrittenCall& call, std::vector<Expr*> values) {
  if (call.name == "case") std::ranges::rotate(values, values.end() - static_cast<ptrdiff_t>(call.size() % 2));
  const auto is_typed = [](const Expr* value) { return !value->is_literal(); };
  const auto is_plain = [](const Expr* value) { return !value->is_literal() && !is_padded_text(value->type); };
  const auto first = std::ranges::find_if(values, is_typed);
  const bool is_padded = call.name == "nullif" ? std::ranges::none_of(values, is_plain) : !is_plain(*first);
  if (is_padded && call.name == "nullif")
    return with_type(call.in_scripts("case", {call.in_postgres("=", call.arguments), Expr(), call[0]}),
                     padded_text_type());
  for (Expr* value : is_padded ? std::vector<Expr*>() : values) *value = call.cast(*value, types::kText);
  return with_type(call.in_scripts(), is_padded ? padded_text_type() : types::kText);
}
}  // namespace

Meaning comparison(WrittenCall& call) {
  const bool is_case = call.name == "case", picks_one = is_case || call.name == "coalesce" || call.name == "nullif" ||
                                                        call.name == "greatest" || call.name == "least";
  if (call.size() == 0) return std::nullopt;
  if (call.name == "is_null")
    return call[0].has_type(TypeKind::kJson) ? Meaning(call.kernel("lacks_json", types::kBoolean, call.arguments))
                                             : std::nullopt;
  std::vector<Expr*> values;
  for (size_t i = 0; i < call.size(); ++i)
    if (!is_case || i % 2 == 1 || i + 1 == call.size()) values.push_back(&call.arguments[i]);
  bool differs = adapt_literals(call, values);
  if (picks_one && has_type_of(call, is_padded_text)) return with_padding(call, values);
  const bool has_jsonb = has_type_of(call, is_jsonb), has_padding = has_type_of(call, is_padded_text);
  const bool has_exact = std::ranges::any_of(values, [](const Expr* value) { return is_exact(value->type); });
  for (Expr* value : picks_one ? std::vector<Expr*>() : values) {
    const Expr before = *value;
    if (has_jsonb) *value = call.kernel("jsonb_sort_key", types::kText, {before});
    if (is_padded_text(before.type)) *value = call.cast(before, types::kText);
    if (has_padding && is_text_literal(before)) value->text.erase(before.text.find_last_not_of(' ') + 1);
    if (has_exact && before.has_type(TypeKind::kFloat) && (call.name != "in" || call.size() == 2))
      *value = call.cast(before, types::kDouble);
    differs |= *value != before;
  }
  return differs ? Meaning(call.in_scripts()) : std::nullopt;
}

Meaning like_test(WrittenCall& call) {
  if (call.size() != 2 || (call[1].is_literal() && call[1].text.find('\\') == std::string::npos)) return std::nullopt;
  return call.in_scripts(call.name, {call[0], call[1], text_expr("\\")});
}

Meaning similarity_test(WrittenCall& call) {
  if (!is_text_literal(call[1]))
    return call.refuse("SIMILAR TO with a computed pattern", "write a regular expression after ~");
  return call.in_scripts("regexp_full_match", {call[0], text_expr(regular_expression_of(call[1].text))});
}

// A null array counts as an empty one, and a single value as an array of itself.
Meaning concatenation(WrittenCall& call) {
  if (has_type_of(call, [](const DataType& type) { return type.kind == TypeKind::kBlob; })) return std::nullopt;
  if (has_type_of(call, [](const DataType& type) { return type.kind == TypeKind::kList; })) {
    adapt_literals(call, {call.arguments.data(), &call.arguments[1]});
    for (Expr& value : call.arguments)
      if (!value.has_type(TypeKind::kList) && !value.has_type(TypeKind::kNull))
        value = call.in_scripts("list_value", {value});
    return call.in_postgres("array_cat", call.arguments);
  }
  const std::vector<Expr> before = call.arguments;
  for (Expr& value : call.arguments)
    value = converted({call.name, {value}, call.at, call.builder}, types::kText, false).value_or(value);
  return call.arguments == before ? std::nullopt : Meaning(call.in_scripts());
}

Meaning text_function(WrittenCall& call) {
  if (call.size() == 0) return std::nullopt;
  const std::vector<Expr> before = call.arguments;
  for (Expr& value : call.arguments)
    if (call.name.starts_with("concat")) value = text_of(call, value);
  if (call.name == "btrim") return call.in_scripts("trim", call.arguments);
  if (call.name == "quote_literal") return quoted(call, call.cast(call[0], types::kText), "'");
  if (call.name.ends_with("length"))
    return with_type(call.in_scripts(call.name == "octet_length" ? call.name : "length", call.arguments),
                     types::kInteger);
  return call.arguments == before ? std::nullopt : Meaning(call.in_scripts());
}

// A template with braces is one of the dialect of scripts.
Meaning formatted_text(WrittenCall& call) {
  if (call.size() == 0 || !is_text_literal(call[0]) || call[0].text.find('%') == std::string::npos) return std::nullopt;
  const std::string& pattern = call[0].text;
  std::vector<Expr> parts = {text_expr("")};
  for (size_t at = 0, next = 1; at < pattern.size(); ++at) {
    const char letter = pattern[at] == '%' ? pattern[++at] : '%';
    if (letter == '%') {
      parts.back().text += pattern[at];
      continue;
    }
    if ((letter != 's' && letter != 'L') || next == call.size())
      return pattern.find('{') != std::string::npos
                 ? Meaning()
                 : call.refuse("this template of format()", "use %s, %L and %%, with one value for each");
    const Expr text = text_of(call, call[next++]);
    parts.push_back(letter == 's' ? text : call.in_scripts("coalesce", {quoted(call, text, "'"), text_expr("NULL")}));
    parts.push_back(text_expr(""));
  }
  return parts.size() == 1 && pattern.find('{') != std::string::npos ? Meaning()
                                                                     : call.in_scripts("concat", std::move(parts));
}

// A start before the first character shortens the result, whereas in a script it counts from the end.
Meaning substring(WrittenCall& call) {
  if (call.size() == 2 && call.name == "substring" && call[1].has_type(TypeKind::kText))
    return call.in_scripts("list_extract", {call.in_postgres("regexp_match", call.arguments), integer_expr(1)});
  if (call.size() < 2 || call.size() > 3 || integer_of(call[1]).value_or(0) > 0) return std::nullopt;
  const auto at_least = [&call](const Expr& value, int64_t least) {
    return call.in_scripts("case", {call.in_scripts("<", {value, integer_expr(least)}), integer_expr(least), value});
  };
  const Expr start = at_least(call[1], 1);
  if (call.size() == 2) return call.in_scripts("substring", {call[0], start});
  const Expr length = call.in_scripts("-", {call.in_scripts("+", {call[1], call[2]}), start});
  return call.in_scripts("substring", {call[0], start, at_least(length, 0)});
}

// regexp_matches() is the list of the rows that this function gives in a select list.
Meaning matched_groups(WrittenCall& call) {
  if (call.size() < 2 || call.size() > 3)
    return call.refuse("this number of arguments", "write a text, a pattern, and any flags");
  call.arguments.resize(3, text_expr(""));
  const Expr all = call.kernel("matched_groups", DataType::list(DataType::list(types::kText)), call.arguments);
  return call.name == "regexp_match" ? element_of(all, integer_expr(1)) : all;
}

Meaning encoded_bytes(WrittenCall& call) {
  if (call.size() != 2) return std::nullopt;
  const std::string form = is_text_literal(call[1]) ? absl::AsciiStrToLower(call[1].text) : "";
  if (form != "hex" && form != "base64")
    return call.refuse("this format of `" + call.name + "`", "write 'hex' or 'base64'");
  if (call.name == "decode") {
    const Expr digits = call.in_scripts("replace", {call[0], text_expr("\n"), text_expr("")});
    return call.cast(call.in_scripts(form == "hex" ? "unhex" : "from_base64", {digits}), types::kBlob);
  }
  if (form == "hex") return call.in_scripts("lower", {call.in_scripts("hex", {call[0]})});
  return call.in_scripts("regexp_replace", {call.in_scripts("to_base64", {call[0]}), text_expr("(.{76})"),
                                            text_expr("\\1\n"), text_expr("g")});
}
}  // namespace rs::sql::postgres
