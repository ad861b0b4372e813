// The functions of rows/functions/text.cc. Their Python is in python/text.py.
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "format/text/utf8_bytes.h"
#include "spark/functions/arguments.h"
#include "spark/functions/functions.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
// Larger positions take the general route, because a constant one is spelled out in a pattern or in repeated text.
constexpr int64_t kMaxSpelledPosition = 1000;

std::optional<int64_t> small_constant(const Value& value) {
  const std::optional<int64_t> number = constant_integer(value);
  return number && *number >= -kMaxSpelledPosition && *number <= kMaxSpelledPosition ? number : std::nullopt;
}

// A Python function whose arguments are all texts.
template <FixedName kFunction, Type kResult = Type::kText>
StatusOr<Value> of_texts(Operands in) {
  std::vector<std::string> texts;
  for (const Value& value : in) texts.push_back(text_input(value));
  return call(kResult, kFunction.text, texts);
}

StatusOr<Value> translate_field(Operands in) {
  RS_CHECK(in.size() == 2, "the planner adds the line");
  if (const std::optional<int64_t> number = small_constant(in[1]); number > 0)
    return call(Type::kCell, "awk_field", {text_input(in[0]), absl::StrCat(*number)});
  RS_ASSIGN_OR_RETURN(number, count_operand(in[1]));
  return call(Type::kCell, "any_awk_field", {text_input(in[0]), number});
}

StatusOr<Value> translate_bars(Operands in) {
  const Value left = as_text(in[0]);
  return call(Type::kText, "F.concat",
              {arguments_of_call(left, "F.concat").value_or(left.argument()), text_input(in[1])});
}

StatusOr<Value> translate_concat_ws(Operands in) {
  std::vector<std::string> texts;
  for (const Value& value : in) texts.push_back(text_input(value));
  const std::optional<std::string> separator = constant_text(in[0]);
  if (separator && is_utf8(*separator)) {
    texts[0] = python_str(*separator);
    return call(Type::kText, "F.concat_ws", texts);
  }
  texts.insert(texts.begin(), python_str("concat_ws"));
  return call(Type::kText, "F.call_function", texts);
}

StatusOr<Value> translate_concat(Operands in) {
  std::vector<Value> separated = {text_constant("")};
  for (const Value& value : in)
    if (constant_text(value) != "") separated.push_back(value);
  return translate_concat_ws(separated);
}

StatusOr<Value> translate_strlen(Operands in) {
  return computed(Type::kInteger, "F.octet_length(" + text_input(in[0]) + ").cast(\"long\")");
}

template <FixedName kTrim>
StatusOr<Value> translate_trim(Operands in) {
  if (in.size() == 1) return call(Type::kText, "without_spaces", {kTrim.text, text_input(in[0])});
  return call(Type::kText, "by_characters", {kTrim.text, text_input(in[0]), text_input(in[1])});
}

StatusOr<Value> translate_substring(Operands in) {
  const std::optional<int64_t> first = small_constant(in[1]);
  if (first && *first != 0 && in.size() == 2)
    return call(Type::kText, "substring_of", {text_input(in[0]), absl::StrCat(*first)});
  if (const std::optional<int64_t> size = in.size() > 2 ? small_constant(in[2]) : std::nullopt;
      first && *first != 0 && size >= 0)
    return call(Type::kText, "substring_of", {text_input(in[0]), absl::StrCat(*first), absl::StrCat(*size)});
  RS_ASSIGN_OR_RETURN(start, count_operand(in[1]));
  if (in.size() == 2) return call(Type::kText, "text_slice", {text_input(in[0]), start, "F.lit(2**30)"});
  RS_ASSIGN_OR_RETURN(length, count_operand(in[2]));
  return call(Type::kText, "text_slice", {text_input(in[0]), start, length});
}

StatusOr<Value> translate_left(Operands in) {
  if (const std::optional<int64_t> size = small_constant(in[1]); size >= 0)
    return call(Type::kText, "substring_of", {text_input(in[0]), "1", absl::StrCat(*size)});
  RS_ASSIGN_OR_RETURN(count, count_operand(in[1]));
  return call(Type::kText, "left_of", {text_input(in[0]), count});
}

// A Python function of a text and a number.
template <FixedName kFunction>
StatusOr<Value> of_text_and_count(Operands in) {
  RS_ASSIGN_OR_RETURN(count, count_operand(in[1]));
  return call(Type::kText, kFunction.text, {text_input(in[0]), count});
}

// Spark's substring_index() would also count the second "--" in "---".
bool can_overlap(std::string_view separator) {
  for (size_t size = 1; size < separator.size(); ++size)
    if (separator.ends_with(separator.substr(0, size))) return true;
  return separator.empty();
}

StatusOr<Value> translate_split_part(Operands in) {
  const std::optional<std::string> separator = constant_text(in[1]);
  const int64_t position = small_constant(in[2]).value_or(0);
  if (separator && is_utf8(*separator) && !can_overlap(*separator) && position != 0)
    return call(Type::kText, "split_part", {text_input(in[0]), python_str(*separator), absl::StrCat(position)});
  RS_ASSIGN_OR_RETURN(number, count_operand(in[2]));
  return call(Type::kText, "any_split_part", {text_input(in[0]), text_input(in[1]), number});
}

// The functions of arrays recognize this form, and use the array without the conversion.
StatusOr<Value> translate_split(Operands in) {
  RS_ASSIGN_OR_RETURN(parts, of_texts<"split_text">(in));
  return call(Type::kJson, "F.to_variant_object", {parts.code});
}

template <FixedName kPad>
StatusOr<Value> translate_pad(Operands in) {
  RS_ASSIGN_OR_RETURN(length, count_operand(in[1]));
  const std::string fill = text_input(in.size() > 2 ? in[2] : text_constant(" "));
  return call(Type::kText, "pad_text", {kPad.text, text_input(in[0]), length, fill});
}

StatusOr<Value> translate_reverse(Operands in) {
  return call(Type::kText, "by_characters", {"F.reverse", text_input(in[0])});
}

StatusOr<Value> translate_chr(Operands in) {
  RS_ASSIGN_OR_RETURN(code, as_integer(in[0]));
  return call(Type::kText, "character_of", {code.code});
}

StatusOr<Value> translate_decimal_mark(Operands in) {
  const Value& value = in[0];
  const std::string mark = constant_text(in[1]).value_or(".");
  if (value.type == Type::kCell) return call_with_mark(Type::kText, "with_decimal_mark", value, {python_str(mark)});
  if (mark == "." || (!is_numeric(value) && value.type != Type::kJson)) return value;
  return call(Type::kText, "with_decimal_comma", {as_text(value).argument(), as_json_text(value).argument()});
}

constexpr Function kTextTranslations[] = {
    {"||", translate_bars},
    {"field", translate_field},
    {"lower", of_texts<"lower_case">},
    {"lcase", of_texts<"lower_case">},
    {"upper", of_texts<"upper_case">},
    {"ucase", of_texts<"upper_case">},
    {"strlen", translate_strlen},
    {"trim", translate_trim<"F.trim">},
    {"ltrim", translate_trim<"F.ltrim">},
    {"rtrim", translate_trim<"F.rtrim">},
    {"substring", translate_substring},
    {"substr", translate_substring},
    {"left", translate_left},
    {"right", of_text_and_count<"right_of">},
    {"replace", of_texts<"F.replace">},
    {"split_part", translate_split_part},
    {"string_split", translate_split},
    {"split", translate_split},
    {"str_split", translate_split},
    {"starts_with", of_texts<"F.startswith", Type::kBoolean>},
    {"prefix", of_texts<"F.startswith", Type::kBoolean>},
    {"ends_with", of_texts<"F.endswith", Type::kBoolean>},
    {"suffix", of_texts<"F.endswith", Type::kBoolean>},
    {"strpos", of_texts<"text_position", Type::kInteger>},
    {"instr", of_texts<"text_position", Type::kInteger>},
    {"concat", translate_concat},
    {"concat_ws", translate_concat_ws},
    {"lpad", translate_pad<"F.lpad">},
    {"rpad", translate_pad<"F.rpad">},
    {"reverse", translate_reverse},
    {"repeat", of_text_and_count<"F.repeat">},
    {"chr", translate_chr},
    {"url_decode", of_texts<"url_decoded">},
    {"url_encode", of_texts<"url_encoded">},
    {"with_decimal_mark", translate_decimal_mark},
    {"partition_name"},
    {"partition_part", of_texts<"partition_part">},
    {"partition_path", [](Operands in) -> StatusOr<Value> { return in[0]; }},
};
}  // namespace

std::span<const Function> text_functions() { return kTextTranslations; }
}  // namespace rs::spark
