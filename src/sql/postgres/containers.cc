// JSON and arrays.
#include <algorithm>
#include <utility>

#include "sql/bind/calendar_days.h"
#include "sql/bind/library_functions.h"
#include "sql/bind/result_types.h"
#include "sql/postgres/written_call.h"

namespace rs::sql::postgres {
namespace {
const DataType kJsonType{TypeKind::kJson};

bool is_json(const Expr& value) { return value.has_type(TypeKind::kJson); }
DataType type_named_by(const std::string& function) {
  return function.find("jsonb") != std::string::npos ? jsonb_type() : kJsonType;
}

// A column without a type may hold JSON as a value or as a text.
Expr as_jsonb(const WrittenCall& call, const Expr& value) {
  return value.has_type(TypeKind::kText) ? call.cast(value, jsonb_type()) : value;
}

Expr as_texts(const WrittenCall& call, const Expr& list) {
  return list.has_type(TypeKind::kText) ? call.cast(list, DataType::list(types::kText)) : list;
}

Expr json_of(const WrittenCall& call, const Expr& value, const DataType& type) {
  return typed_text_call(call, "postgres_json", type, with_calendar_days(value, &call.builder));
}

Expr unquoted(const WrittenCall& call, Expr json) {
  return call.kernel("jsonb_unquoted", types::kText, {std::move(json)});
}
}  // namespace

// A path such as '$.a.b', and an operand that is no JSON, keep the meaning that they have in scripts.
Meaning json_part(WrittenCall& call) {
  const bool is_arrow = call.name.starts_with("->"),
             gives_text = call.name.ends_with(">>") || call.name.ends_with("_text");
  if (call.size() < 2) return call.refuse("a call without a path", "write the keys after the JSON");
  if (is_arrow && (!is_json(call[0]) || (is_text_literal(call[1]) && call[1].text.starts_with('$'))))
    return call.in_scripts(gives_text ? "json_extract_string" : "json_extract", call.arguments);
  const Expr path = is_arrow ? call[1]
                    : call.name[0] == '#'
                        ? as_texts(call, call[1])
                        : call.in_scripts("list_value", {call.arguments.begin() + 1, call.arguments.end()});
  const Expr part = call.kernel("jsonb_part", is_json(call[0]) ? call[0].type.named("") : jsonb_type(),
                                {as_jsonb(call, call[0]), path});
  return gives_text ? unquoted(call, part) : part;
}

// The kernels refuse a path that has more than keys and indexes.
Meaning path_query(WrittenCall& call) {
  if (call.size() != 2)
    return call.refuse("a query of a jsonpath with this number of arguments", "write only the JSON and the path");
  const std::vector<Expr> arguments = {as_jsonb(call, call[0]), call[1]};
  if (call.name.ends_with("exists")) return call.kernel("jsonb_has_path", types::kBoolean, arguments);
  if (call.name.ends_with("first")) return call.kernel("jsonb_first_at_path", jsonb_type(), arguments);
  return call.kernel("jsonb_all_at_path", DataType::list(jsonb_type()), arguments);
}

// No array contains a null.
Meaning containment(WrittenCall& call) {
  if (call.name == "<@") std::swap(call.arguments[0], call.arguments[1]);
  const bool has_list = call[0].has_type(TypeKind::kList) || call[1].has_type(TypeKind::kList);
  if (!has_list && call.name != "&&")
    return call.kernel("jsonb_containment", types::kBoolean, {as_jsonb(call, call[0]), as_jsonb(call, call[1])});
  adapt_literals(call, {call.arguments.data(), &call.arguments[1]});
  if (call.name == "&&") return call.in_scripts();
  const Expr has_all = call.in_scripts("@>", call.arguments);
  return call.in_scripts("case", {call.kernel("has_nulls", types::kBoolean, {call[1]}),
                                  only_if(is_not_null(call[0]), boolean_expr(false)), has_all});
}

Meaning jsonb_operator(WrittenCall& call) {
  if (call.size() != 2) return std::nullopt;
  const Expr& left = call[0];
  if (call.name[0] == '?')
    return call.kernel(call.name == "?&" ? "jsonb_has_all_keys" : "jsonb_has_any_key", types::kBoolean,
                       {as_jsonb(call, left),
                        call.name == "?" ? only_if(is_not_null(call[1]), call.in_scripts("list_value", {call[1]}))
                                         : as_texts(call, call[1])});
  if (call.name == "#-")
    return call.kernel("jsonb_without_path", jsonb_type(), {as_jsonb(call, left), as_texts(call, call[1])});
  if (call.name == "-")
    return is_jsonb(left.type) ? Meaning(call.kernel("jsonb_without", jsonb_type(), call.arguments)) : std::nullopt;
  const auto may_be_jsonb = [](const Expr& value) { return is_jsonb(value.type) || is_text_literal(value); };
  if (!std::ranges::all_of(call.arguments, may_be_jsonb) || std::ranges::none_of(call.arguments, is_json))
    return std::nullopt;
  return call.kernel("jsonb_joined", jsonb_type(), {as_jsonb(call, left), as_jsonb(call, call[1])});
}

Meaning json_builder(WrittenCall& call) {
  const DataType type = type_named_by(call.name);
  const bool is_object = call.name.ends_with("_object");
  if (!is_object && !call.name.ends_with("_array"))
    return call.size() == 1 ? Meaning(json_of(call, call[0], type)) : std::nullopt;
  if (is_object && call.size() % 2 == 1) return call.refuse("a key without a value", "write 'a', 1, 'b', 2");
  for (size_t i = 0; i < call.size(); ++i)
    call.arguments[i] = is_object && i % 2 == 0 ? call.cast(call[i], types::kText) : json_of(call, call[i], type);
  if (call.size() == 0) return call.cast(text_expr(is_object ? "{}" : "[]"), type);
  return call.kernel(!is_object       ? "list_value"
                     : is_jsonb(type) ? "jsonb_of_pairs"
                                      : "json_object",
                     type, call.arguments);
}

// A name with parentheses is that of the list from which the parser makes rows.
Meaning json_function(WrittenCall& call) {
  const bool edits = call.name == "jsonb_set";
  if (edits ? call.size() < 3 || call.size() > 4 : call.size() != 1)
    return call.refuse("`" + call.name + "` with this number of arguments", "");
  const Expr json = as_jsonb(call, call[0]);
  const DataType type = is_json(json) ? json.type.named("") : jsonb_type();
  if (edits) {
    call.arguments.resize(4, boolean_expr(true));
    return call.kernel("jsonb_edited", jsonb_type(), {json, as_texts(call, call[1]), as_jsonb(call, call[2]), call[3]});
  }
  if (call.name.ends_with("typeof")) return call.kernel("jsonb_kind", types::kText, {json});
  if (call.name.ends_with("strip_nulls")) return call.kernel("jsonb_without_nulls", type, {json});
  if (call.name == "json_keys()") return call.kernel("jsonb_key_list", DataType::list(types::kText), {json});
  const Expr elements = call.kernel("jsonb_element_list", DataType::list(type), {json});
  if (call.name == "jsonb_array_length") return call.in_postgres("length", {elements});
  if (call.name == "json_elements()") return elements;
  const Expr element = lambda_argument(0, rows::LambdaArgument::kElement, type);
  return call_expr(std::string(rows::kTransformCall), DataType::list(types::kText),
                   {elements, call_expr("jsonb_unquoted", types::kText, {element}), integer_expr(0)});
}

Meaning array_function(WrittenCall& call) {
  if (call.size() < 2) return std::nullopt;
  if (call.name == "generate_series") {
    const auto is_short = [](const Expr& bound) {
      return bound.type.is_integer() && bound.type.kind <= TypeKind::kInt32;
    };
    return std::ranges::all_of(call.arguments, is_short)
               ? Meaning(with_type(call.in_scripts(), DataType::list(types::kInteger)))
               : std::nullopt;
  }
  if (call.size() != 2) return std::nullopt;
  if (call.name == "array_length")  // An empty array has no dimension.
    return with_type(call.in_scripts("nullif", {call.in_scripts(), integer_expr(0)}), types::kInteger);
  if (call.name == "string_to_array")
    return call.in_scripts("case", {call.in_scripts("=", {call[0], text_expr("")}),
                                    call.cast(text_expr("{}"), DataType::list(types::kText)), call.in_scripts()});
  const Expr has_array = any_of({is_not_null(call[0]), is_not_null(call[1])});
  if (call.name == "array_cat") return only_if(has_array, call.in_scripts("list_concat", call.arguments));
  if (call.name == "array_to_string")
    return only_if(all_of({is_not_null(call[0]), is_not_null(call[1])}),
                   call.in_scripts("coalesce", {call.in_scripts(), text_expr("")}));
  const Expr element = lambda_argument(0, rows::LambdaArgument::kElement, element_type(call[0].type));
  return call_expr(std::string(rows::kSelectCall), call[0].type,
                   {call[0], call.in_postgres("is_distinct_from", {element, call[1]}), integer_expr(0)});
}
}  // namespace rs::sql::postgres
