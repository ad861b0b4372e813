#include "spark/functions/arguments.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "operators/spark_writer.h"

namespace rs::spark {
std::string text_input(const Value& value) { return as_text(value).argument(); }

StatusOr<std::string> count_operand(const Value& value) {
  if (const std::optional<int64_t> number = constant_integer(value))
    return absl::StrCat("F.lit(", std::clamp<int64_t>(*number, -(1 << 29), 1 << 29), ")");
  RS_ASSIGN_OR_RETURN(integer, as_integer(value));
  return "text_count(" + integer.code + ")";
}

StatusOr<Value> time_operand(const Value& value, bool needs_year) {
  // The result of timezone() need not be printed and read again.
  if (const std::optional<std::string> local = arguments_of_call(value, "clock_text"))
    return computed(Type::kTime, *local);
  return needs_year ? as_dated_time(value) : as_time(value);
}

std::optional<std::string> arguments_of_call(const Value& value, std::string_view function) {
  const std::string& code = value.code;
  if (!code.starts_with(std::string(function) + "(")) return std::nullopt;
  size_t at = function.size() + 1;
  char quote = 0;
  for (int depth = 1; depth > 0; ++at) {
    RS_CHECK(at < code.size(), "the parentheses of generated code are balanced");
    if (quote != 0 && code[at] == '\\')
      ++at;
    else if (quote != 0 ? code[at] == quote : code[at] == '"' || code[at] == '\'')
      quote = quote != 0 ? '\0' : code[at];
    else if (quote == 0)
      depth += (code[at] == '(' ? 1 : 0) - (code[at] == ')' ? 1 : 0);
  }
  if (at != code.size()) return std::nullopt;
  return code.substr(function.size() + 1, at - function.size() - 2);
}

StatusOr<std::string> constant_setting(const Value& value, std::string_view setting, std::string_view function) {
  if (std::optional<std::string> text = constant_text(value)) return std::move(*text);
  return not_in_spark("the function " + std::string(function), "its " + std::string(setting) + " is not a constant",
                      "write it as a text in quotes, and use `case` to choose between several calls");
}
}  // namespace rs::spark
