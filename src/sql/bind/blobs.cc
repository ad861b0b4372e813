#include "sql/bind/blobs.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "base/rules.h"
#include "rows/expr/blob_calls.h"
#include "sql/bind/bindings.h"
#include "sql/bind/casts.h"
#include "sql/bind/functions.h"
#include "sql/bind/result_types.h"

namespace rs::sql {
namespace {
// These count or match characters, which in a blob are its bytes. If they give a text, they give a blob for a blob.
constexpr std::string_view kBytewiseCalls[] = {
    "||",    "substring", "substr",      "left",       "right",  "reverse", "repeat",      "replace",
    "trim",  "ltrim",     "rtrim",       "list_slice", "length", "len",     "char_length", "strpos",
    "instr", "contains",  "starts_with", "ends_with",  "prefix", "suffix"};

bool is_blob(const Expr& value) { return value.has_type(TypeKind::kBlob); }

// Returns the first type with a blob for each text in whose place the second has one.
DataType with_blobs_of(DataType type, const DataType& other) {
  if (type.kind == TypeKind::kText && other.kind == TypeKind::kBlob) return types::kBlob.named(type.name);
  for (size_t i = 0; i < type.children.size() && type.kind == other.kind; ++i) {
    DataType& part = type.children[i];
    const DataType* const same = type.kind < TypeKind::kStruct ? &other.children.at(i) : other.member(part.name);
    if (same != nullptr) part = with_blobs_of(part, *same);
  }
  return type;
}

Expr encoded(Expr text) { return call_expr("text_blob", types::kBlob, {std::move(text)}); }

Expr decoded(Expr blob) {
  if (blob.is_call("text_blob") && blob.arguments[0].has_type(TypeKind::kText)) return blob.arguments[0];
  return call_expr("from_base64", types::kText, {std::move(blob)});
}

Expr as_blob(Expr value) {
  if (is_blob(value) || value.has_type(TypeKind::kNull)) return value;
  return value.is_literal() && value.has_type(TypeKind::kText) ? bytea_of_text(value, false)
                                                               : encoded(std::move(value));
}

Expr bytewise_call(const std::string& name, std::vector<Expr> arguments, uint32_t at, PlanBuilder* builder) {
  for (Expr& value : arguments)
    if (!value.type.is_number()) value = call_expr("blob_letters", types::kText, {as_blob(value)});
  const Expr result = bind_function(name, std::move(arguments), at, builder);
  return result.has_type(TypeKind::kText) ? call_expr("letters_blob", types::kBlob, {result}) : result;
}

std::optional<Expr> call_on_list_of_blobs(const std::string& name, std::vector<Expr> arguments, uint32_t at,
                                          PlanBuilder* builder) {
  if (name == "array_to_string") {
    arguments[0] = recast(arguments[0], DataType::list(types::kText), *builder);
    arguments[1] = recast(arguments[1], types::kText, *builder);
  } else if (name.ends_with("contains") || name == "list_has" || name == "list_position") {
    arguments[0] = recast(arguments[0], DataType::list(types::kBlob), *builder);
    arguments[1] = as_blob(arguments[1]);
    arguments[1].type = arguments[0].type.children.at(0) = types::kText;  // Equal blobs have the same Base64.
  } else {
    return std::nullopt;
  }
  return bind_function(name, std::move(arguments), at, builder);
}

Expr as_raw_text(Expr text) {
  text.type.spelling = DataType::Spelling::kOfSource;
  return text;
}

}  // namespace

bool contains_blob(const DataType& type) {
  return type.kind == TypeKind::kBlob || std::ranges::any_of(type.children, contains_blob);
}

bool is_raw_text(const Expr& value) {
  return value.has_type(TypeKind::kText) && value.type.is_final() &&
         value.type.spelling != DataType::Spelling::kCanonical;
}

Expr bytea_of_text(const Expr& text, bool is_trying) {
  const Expr escaped =
      call_expr(is_trying ? "try_recast" : "recast", types::kBlob, {text, text_expr("text"), text_expr("blob")});
  const Expr of_digits =
      encoded(call_expr("unhex", types::kText, {call_expr("substring", types::kText, {text, integer_expr(3)})}));
  if (!text.is_literal()) {
    const Expr has_digits = test_expr("regexp_full_match", {text, text_expr(R"(\\x([[:xdigit:]]{2})*)")});
    return call_expr("case", types::kBlob, {has_digits, of_digits, escaped});
  }
  const bool has_digits = text.text.starts_with("\\x") && text.text.size() % 2 == 0 &&
                          text.text.find_first_not_of("0123456789abcdefABCDEF", 2) == std::string::npos;
  return has_digits ? of_digits : escaped;
}

void adapt_to_blobs(const std::vector<Expr*>& values, const PlanBuilder& builder) {
  const auto found = std::ranges::find_if(values, [](const Expr* value) { return contains_blob(value->type); });
  if (!builder.rules->has_binary_blobs || found == values.end()) return;
  const DataType type = (*found)->type;
  for (Expr* value : values) {
    if (!type.is_nested())
      *value = as_blob(*value);
    else if (value->type.kind == type.kind)
      *value = recast(*value, with_blobs_of(value->type, type), builder);
  }
}

// Both encode() and decode() give the bytes of their argument as a text.
BoundCall rewrite_bytes_as_text(FunctionCall& call, bool encodes) {
  if (call.size() != 1) return std::nullopt;
  const bool has_blobs = call.builder.rules->has_binary_blobs;
  if (has_blobs && is_blob(call[0])) return as_raw_text(decoded(call[0]));
  if (!has_blobs && !encodes) return call.apply("from_base64", {call.apply("to_base64", call.arguments)});
  const Syntax cast{.text = "cast_text", .at = call.at, .target = std::make_shared<const DataType>(types::kText)};
  const Expr text = bind_cast(cast, call.arguments, false, &call.builder);
  return has_blobs ? as_raw_text(text) : text;
}

BoundCall rewrite_decoded_bytes(FunctionCall& call, bool reads_base64) {
  if (!call.builder.rules->has_binary_blobs || call.size() != 1) return std::nullopt;
  if (is_blob(call[0]) && reads_base64) return as_raw_text(decoded(call[0]));
  Expr bytes = call_expr(call.name, types::kText, {is_blob(call[0]) ? decoded(call[0]) : call[0]});
  bytes.at = call.at;
  check_call(bytes, &call.builder);
  return as_raw_text(std::move(bytes));
}

BoundCall rewrite_raw_concatenation(FunctionCall& call) {
  const auto is_text = [](const Expr& value) { return value.has_type(TypeKind::kText); };
  const bool is_raw = std::ranges::any_of(call.arguments, is_raw_text) && std::ranges::all_of(call.arguments, is_text);
  return call.builder.rules->has_binary_blobs && is_raw ? as_raw_text(call.with_type(types::kText)) : BoundCall();
}

BoundCall rewrite_blob_element(FunctionCall& call) {
  if (!call.builder.rules->has_binary_blobs || call.size() != 2) return std::nullopt;
  if (is_blob(call[0])) return bytewise_call("list_slice", {call[0], call[1], call[1]}, call.at, &call.builder);
  if (!call[0].has_type(TypeKind::kMap) || call[0].type.children.at(0).kind != TypeKind::kBlob) return std::nullopt;
  return call.builder.keys().element(element_of(call[0], as_blob(call[1])));
}

std::optional<Expr> blob_call(const std::string& name, const std::vector<Expr>& arguments, uint32_t at,
                              PlanBuilder* builder) {
  if (!builder->rules->has_binary_blobs || arguments.empty()) return std::nullopt;
  const Expr& first = arguments[0];
  if (arguments.size() == 2 && first.has_type(TypeKind::kList) &&
      (element_type(first.type).kind == TypeKind::kBlob || is_blob(arguments[1])))
    return call_on_list_of_blobs(name, arguments, at, builder);
  if (std::ranges::none_of(arguments, is_blob)) return std::nullopt;
  const bool joins_blobs = name == "concat" && std::ranges::all_of(arguments, is_blob);
  if (joins_blobs || (std::ranges::count(kBytewiseCalls, name) > 0 && (is_blob(first) || name == "||")))
    return bytewise_call(name, arguments, at, builder);
  const bool reads_json = name.starts_with("json_") && name != "json_object" && name != "json_array";
  if (!reads_json && !rows::takes_text(name)) return std::nullopt;
  std::vector<Expr> texts = arguments;
  for (Expr& value : texts)
    if (is_blob(value)) value = decoded(value);
  return bind_function(name, std::move(texts), at, builder);
}
}  // namespace rs::sql
