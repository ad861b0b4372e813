// The functions of rows/functions/json.cc. Their Python is in python/json_functions.py. The stages merge the records
// of a join themselves, so join_objects has no translation.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "operators/spark_writer.h"
#include "rows/functions/settings.h"
#include "rows/value/reading.h"
#include "spark/functions/arguments.h"
#include "spark/functions/functions.h"

namespace rs::spark {
namespace {
// Returns the ARRAY of STRING if the value is the result of string_split().
std::optional<std::string> split_parts(const Value& value) { return arguments_of_call(value, "F.to_variant_object"); }

// Returns a VARIANT. `parse` is the Python function that reads a text.
std::string as_document(const Value& value, std::string_view parse = "json_of_text") {
  return value.type == Type::kJson ? value.code : call(Type::kJson, parse, {text_input(value)}).code;
}

std::string element_texts(const Value& array) {
  return split_parts(array).value_or("json_array(" + as_document(array) + ")");
}

// nullopt: Spark's paths cannot spell one of the keys.
std::optional<std::string> variant_path_of(const JsonPath& path) {
  std::string text = "$";
  for (const JsonStep& step : path) {
    const auto is_plain = [](char c) { return absl::ascii_isalnum(c) || c == '_'; };
    const char* const quote = step.name.find('\'') == std::string::npos ? "'" : "\"";
    if (step.index >= 0)
      absl::StrAppend(&text, "[", std::min<int64_t>(step.index, INT32_MAX), "]");
    else if (!step.name.empty() && std::ranges::all_of(step.name, is_plain))
      absl::StrAppend(&text, ".", step.name);
    else if (step.name.find(quote) == std::string::npos)
      absl::StrAppend(&text, "[", quote, step.name, quote, "]");
    else
      return std::nullopt;
  }
  return python_str(text);
}

StatusOr<Value> translate_array_length(Operands in) {
  return computed(Type::kInteger, "F.size(" + element_texts(in[0]) + ").cast(\"long\")");
}

StatusOr<Value> translate_length(Operands in) {
  if (split_parts(in[0])) return translate_array_length(in);
  if (in[0].type == Type::kJson) return call(Type::kInteger, "json_length", {in[0].code});
  return call(Type::kInteger, "text_length", {text_input(in[0])});
}

// Returns the Python function that searches an array of texts for this value.
std::string element_search(const Value& wanted) {
  const std::optional<std::string> text = constant_text(wanted);
  const bool is_word = text && rows::read_value(rows::Value::of_text(*text)).kind == rows::Reading::Kind::kWord;
  return is_word ? "has_word" : "has_equal";
}

StatusOr<Value> translate_list_contains(Operands in) {
  return call(Type::kBoolean, element_search(in[1]), {element_texts(in[0]), as_text(in[1]).code});
}

StatusOr<Value> translate_list_contains_text(Operands in) {
  return call(Type::kBoolean, "has_word", {element_texts(in[0]), as_text(in[1]).code});
}

StatusOr<Value> translate_has_only_nulls(Operands in) {
  return call(Type::kBoolean, "has_only_nulls", {element_texts(in[0])});
}

StatusOr<Value> translate_has_nulls(Operands in) {
  return call(Type::kBoolean, "F.exists", {element_texts(in[0]), "F.isnull"});
}

StatusOr<Value> translate_contains(Operands in) {
  if (split_parts(in[0])) return translate_list_contains(in);
  if (in[0].type != Type::kJson) return call(Type::kBoolean, "F.contains", {text_input(in[0]), text_input(in[1])});
  return call(Type::kBoolean, "json_contains", {element_search(in[1]), in[0].code, as_text(in[1]).code});
}

StatusOr<Value> translate_list_extract(Operands in) {
  RS_CHECK(in.size() == 2, "the planner has counted the arguments");
  const std::optional<std::string> parts = split_parts(in[0]);
  if (parts || in[1].type == Type::kInteger) {
    RS_ASSIGN_OR_RETURN(number, count_operand(in[1]));
    if (parts) return call(Type::kText, "element_of", {*parts, number});
    return call(Type::kJson, "json_element", {as_document(in[0]), number});
  }
  const std::optional<std::string> key = constant_text(in[1]);
  std::optional<std::string> path;
  if (key && !rows::as_number(rows::Value::of_text(*key))) path = variant_path_of({{*key}});
  if (path) return call(Type::kJson, "json_at", {as_document(in[0]), *path});
  return call(Type::kJson, "json_child", {as_document(in[0]), as_text(in[1]).code});
}

StatusOr<Value> translate_array_to_string(Operands in) {
  return call(Type::kText, "F.call_function", {python_str("array_join"), element_texts(in[0]), text_input(in[1])});
}

StatusOr<Value> translate_json_extract(Operands in) {
  if (in[1].type == Type::kNull) return Value();
  RS_ASSIGN_OR_RETURN(text, constant_setting(in[1], "path", "json_extract"));
  const std::optional<JsonPath> steps = rows::member_path(text);
  const std::optional<std::string> path = steps ? variant_path_of(*steps) : std::nullopt;
  if (!path) return not_in_spark("the path " + text, "Spark has no spelling for it", "use list_extract(COLUMN, KEY)");
  std::vector<std::string> arguments = {as_document(in[0], "json_if_any"), *path};
  // The path a.b also finds the key "a.b".
  if (steps->size() > 1 && std::ranges::all_of(*steps, [](const JsonStep& step) { return step.index < 0; })) {
    const auto put_name = [](std::string* out, const JsonStep& step) { out->append(step.name); };
    if (const auto flat = variant_path_of({{absl::StrJoin(*steps, ".", put_name)}})) arguments.push_back(*flat);
  }
  return call(Type::kJson, "json_at", arguments);
}

StatusOr<Value> translate_json_extract_string(Operands in) {
  RS_ASSIGN_OR_RETURN(member, translate_json_extract(in));
  return as_text(member);
}

template <FixedName kParse>
StatusOr<Value> translate_cast_json(Operands in) {
  if (in[0].type == Type::kJson) return call(Type::kJson, "with_parsed_string", {kParse.text, in[0].code});
  if (in[0].type != Type::kText && in[0].type != Type::kCell) return in[0];
  return computed(Type::kJson, as_document(in[0], kParse.text));
}

constexpr Function kJsonTranslations[] = {
    {"length", translate_length},
    {"len", translate_length},
    {"char_length", translate_length},
    {"array_length", translate_array_length},
    {"json_array_length", translate_array_length},
    {"contains", translate_contains},
    {"list_contains", translate_list_contains},
    {"array_contains", translate_list_contains},
    {"list_has", translate_list_contains},
    {"list_contains_text", translate_list_contains_text},
    {"has_nulls", translate_has_nulls},
    {"has_only_nulls", translate_has_only_nulls},
    {"list_extract", translate_list_extract},
    {"array_to_string", translate_array_to_string},
    {"generate_series", nullptr},
    {"json_extract", translate_json_extract},
    {"json_extract_string", translate_json_extract_string},
    {"cast_json", translate_cast_json<"json_of_text">},
    {"try_cast_json", translate_cast_json<"try_json">},
};
}  // namespace

std::span<const Function> json_functions() { return kJsonTranslations; }
}  // namespace rs::spark
