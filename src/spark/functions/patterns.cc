// LIKE, and regular expressions in RE2's syntax, as in rows/functions/patterns.cc.
#include "spark/functions/patterns.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "operators/spark_writer.h"
#include "spark/functions/functions.h"

namespace rs::spark {
namespace {
using PatternArguments = std::span<const Value>;

Status not_a_fixed_pattern() {
  return not_in_spark("a pattern function whose pattern, replacement, group or options come from a column",
                      "these are translated for Java before the job starts", "use constants, with CASE if they vary");
}

// Returns an empty text for an argument that is omitted.
StatusOr<std::string> pattern_setting(PatternArguments arguments, size_t index) {
  if (index >= arguments.size()) return "";
  const std::optional<std::string> text = constant_text(arguments[index]);
  if (!text) return not_a_fixed_pattern();
  if (!is_python_text(*text))
    return not_in_spark("a pattern or replacement that is not UTF-8", "Java's patterns match characters",
                        "use grep or replace, which match bytes");
  return *text;
}

bool is_ascii_pattern(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return absl::ascii_isascii(c); });
}

std::string quoted_for_re2(std::string_view text) {
  std::string quoted;
  for (const char c : text) absl::StrAppend(&quoted, absl::ascii_ispunct(c) ? "\\" : "", std::string(1, c));
  return quoted;
}

struct PatternCall {
  std::string flags, expression;
  bool global = false;
};

// The pattern is the second argument, and `options` is the index of the one with the option letters.
StatusOr<PatternCall> pattern_call(PatternArguments arguments, size_t options) {
  RS_CHECK(arguments.size() >= 2, "a pattern function has a text and a pattern");
  RS_ASSIGN_OR_RETURN(expression, pattern_setting(arguments, 1));
  RS_ASSIGN_OR_RETURN(letters, pattern_setting(arguments, options));
  const auto last_is = [text = letters](char letter, const char* rivals) {
    const size_t at = text.find_last_of(rivals);
    return at != text.npos && text[at] == letter;
  };
  return PatternCall{absl::StrCat("(?", last_is('i', "ci") ? "i" : "", last_is('s', "smnp") ? "s" : "", ")"),
                     last_is('l', "l") ? quoted_for_re2(expression) : expression, last_is('g', "g")};
}

StatusOr<Value> pattern_test(const Value& text, const std::string& expression) {
  RS_ASSIGN_OR_RETURN(regex, translate_pattern(expression, {}));
  return computed(Type::kBoolean, absl::Substitute("$0.rlike($1)", as_text(text).operand(), regex.code()));
}

StatusOr<Value> translate_search(PatternArguments arguments) {
  RS_ASSIGN_OR_RETURN(pattern, pattern_call(arguments, 2));
  return pattern_test(arguments[0], pattern.flags + pattern.expression);
}

StatusOr<Value> translate_full_match(PatternArguments arguments) {
  RS_ASSIGN_OR_RETURN(pattern, pattern_call(arguments, 2));
  return pattern_test(arguments[0], absl::StrCat(pattern.flags, "^(?:", pattern.expression, ")$"));
}

// Returns the pattern as Spark's LIKE reads it, and as an expression for RE2.
StatusOr<std::pair<std::string, std::string>> like_patterns(PatternArguments arguments) {
  RS_ASSIGN_OR_RETURN(pattern, pattern_setting(arguments, 1));
  RS_ASSIGN_OR_RETURN(escape, pattern_setting(arguments, 2));
  std::string like, expression = "^";
  for (std::string_view rest = pattern; !rest.empty(); rest.remove_prefix(1)) {
    const bool escaped = !escape.empty() && rest.starts_with(escape) && rest.size() > 1;
    if (escaped) rest.remove_prefix(1);
    const bool is_sign = rest[0] == '%' || rest[0] == '_';
    if (rest[0] == '\\' || (escaped && is_sign)) like += '\\';
    like += rest[0];
    expression += !is_sign || escaped ? quoted_for_re2(rest.substr(0, 1)) : rest[0] == '%' ? ".*" : ".";
  }
  expression = expression.ends_with(".*") ? expression.substr(0, expression.size() - 2) : expression + "$";
  return std::pair(like, expression.substr(expression.starts_with("^.*") ? 3 : 0));
}

StatusOr<Value> translate_like(PatternArguments arguments) {
  RS_ASSIGN_OR_RETURN(patterns, like_patterns(arguments));
  return computed(Type::kBoolean,
                  absl::Substitute("$0.like($1)", as_text(arguments[0]).operand(), python_str(patterns.first)));
}

// Spark's ILIKE compares in lower case, which differs for letters such as the Turkish dotted I.
StatusOr<Value> translate_ilike(PatternArguments arguments) {
  RS_ASSIGN_OR_RETURN(patterns, like_patterns(arguments));
  return pattern_test(arguments[0], "(?is)" + patterns.second);
}

// Applies one of Spark's functions on patterns. Java would replace bytes that are not UTF-8, which only kText can have.
Value edited_text(const Value& text, const std::string& function, const std::string& rest, bool is_ascii) {
  const Value input = as_text(text);
  if (text.type != Type::kText || text.constant) return call(Type::kText, function, {input.argument(), rest});
  if (!is_ascii) return call(Type::kText, function, {absl::StrCat("valid_text(", input.code, ")"), rest});
  return call(Type::kText, "keeping_bytes", {function, input.code, rest});
}

StatusOr<size_t> group_number(PatternArguments arguments, const JavaRegex& regex) {
  const std::optional<int64_t> group = arguments.size() > 2 ? constant_integer(arguments[2]) : 0;
  if (!group) return not_a_fixed_pattern();
  if (*group < 0 || static_cast<size_t>(*group) > std::min<size_t>(regex.groups.size(), 9))
    return not_in_spark(absl::StrCat("group ", *group), "it is not a group of the pattern",
                        "put the part in parentheses; 0 is the whole match, and 9 the last group");
  return static_cast<size_t>(*group);
}

// After an empty match, Java searches again in the middle of a surrogate pair.
constexpr const char* kWholeCharacter = R"((?![\udc00-\udfff]))";

StatusOr<Value> translate_extract(PatternArguments arguments) {
  RS_ASSIGN_OR_RETURN(pattern, pattern_call(arguments, 3));
  RS_ASSIGN_OR_RETURN(regex, translate_pattern(pattern.flags + pattern.expression, {.keeps_groups = true}));
  RS_ASSIGN_OR_RETURN(group, group_number(arguments, regex));
  const std::string rest = absl::StrCat(regex.code(), ", ", group);
  if (regex.is_ascii) return call(Type::kText, "F.regexp_extract", {as_text(arguments[0]).argument(), rest});
  return edited_text(arguments[0], "F.regexp_extract", rest, is_ascii_pattern(pattern.expression));
}

StatusOr<Value> translate_extract_all(PatternArguments arguments) {
  RS_ASSIGN_OR_RETURN(pattern, pattern_call(arguments, 3));
  RS_ASSIGN_OR_RETURN(regex, translate_pattern(pattern.flags + pattern.expression, {.keeps_groups = true}));
  RS_ASSIGN_OR_RETURN(group, group_number(arguments, regex));
  const bool is_optional = group > 0 && regex.groups[group - 1].is_optional;
  if (is_optional && regex.groups[group - 1].nullable)
    return not_in_spark("regexp_extract_all of an optional group that can be empty",
                        "Spark does not tell an empty group from an absent one", "let the group match a character");
  if (regex.nullable) regex.pattern = absl::StrCat(kWholeCharacter, "(?:", regex.pattern, ")");
  const std::string text = as_text(arguments[0]).code;
  std::string matches = absl::Substitute("F.regexp_extract_all($0, F.lit($1), $2)", text, regex.code(), group);
  if (is_optional) matches = absl::Substitute("F.transform($0, lambda found: F.when(found != \"\", found))", matches);
  return computed(Type::kJson, matches + ".cast(\"variant\")");
}

// RE2 writes a group as \1, and Java as $1. `shift` is added to the numbers.
StatusOr<std::string> translated_replacement(std::string_view text, size_t groups, int shift) {
  std::string out;
  for (bool follows_group = false; !text.empty(); text.remove_prefix(1)) {
    const bool escaped = text[0] == '\\';
    if (escaped && (text.size() == 1 || (text[1] != '\\' && static_cast<size_t>(text[1] - '0') > groups)))
      return not_in_spark("this regexp_replace", "its replacement is not valid",
                          "write \\1 for the first group of the pattern, and \\\\ for a backslash");
    if (escaped) text.remove_prefix(1);
    const bool is_group = escaped && text[0] != '\\';
    out +=
        is_group ? absl::StrCat("$", text[0] - '0' + shift) : java_replacement_text(text.substr(0, 1), follows_group);
    follows_group = is_group;
  }
  return out;
}

StatusOr<Value> translate_replace(PatternArguments arguments) {
  RS_ASSIGN_OR_RETURN(pattern, pattern_call(arguments, 3));
  RS_ASSIGN_OR_RETURN(regex, translate_pattern(pattern.flags + pattern.expression, {.keeps_groups = true}));
  RS_ASSIGN_OR_RETURN(text, pattern_setting(arguments, 2));
  // Spark replaces all matches. To be the only one, a match takes the rest of the text with it.
  const bool only_first = !pattern.global && !regex.is_anchored;
  const size_t groups = regex.groups.size();
  RS_ASSIGN_OR_RETURN(replacement, translated_replacement(text, std::min<size_t>(groups, 9), only_first ? 1 : 0));
  if (only_first) {
    regex.pattern = absl::StrCat("(", regex.pattern, ")((?s).*)");
    absl::StrAppend(&replacement, "$", groups + 2);
  }
  // An empty match directly after a match does not count.
  if (regex.nullable && !regex.is_anchored)
    regex.pattern = absl::StrCat(kWholeCharacter, "(?>", regex.pattern, R"()(?:(?!\G)|\A))");
  return edited_text(arguments[0], "F.regexp_replace", absl::StrCat(regex.code(), ", ", python_str(replacement)),
                     is_ascii_pattern(pattern.expression + text));
}

// The result is null if a setting is.
template <StatusOr<Value> (*kTranslate)(PatternArguments)>
StatusOr<Value> unless_null_setting(PatternArguments arguments) {
  if (std::ranges::count(arguments, Type::kNull, &Value::type) > 0) return Value();
  return kTranslate(arguments);
}

constexpr Function kPatternTranslations[] = {
    {"like", unless_null_setting<translate_like>},
    {"ilike", unless_null_setting<translate_ilike>},
    {"~", unless_null_setting<translate_search>},
    {"regexp_matches", unless_null_setting<translate_search>},
    {"regexp_full_match", unless_null_setting<translate_full_match>},
    {"regexp_extract", unless_null_setting<translate_extract>},
    {"regexp_extract_all", unless_null_setting<translate_extract_all>},
    {"regexp_replace", unless_null_setting<translate_replace>},
};
}  // namespace

std::span<const Function> pattern_functions() { return kPatternTranslations; }

StatusOr<Value> short_match(const Value& value, std::string_view expression) {
  const StatusOr<std::string> test =
      spark_search(as_text(value).operand(), absl::StrCat("(?m)", std::string(expression)), false);
  if (!test.ok()) return not_in_java(expression, test.status());
  return computed(Type::kBoolean, *test);
}

StatusOr<JavaRegex> translate_pattern(std::string_view expression, const JavaRegexOptions& options) {
  StatusOr<JavaRegex> regex = java_regex(expression, options);
  if (expression.starts_with("(?)")) expression.remove_prefix(3);
  if (!regex.ok()) return not_in_java(expression, regex.status());
  return regex;
}
}  // namespace rs::spark
