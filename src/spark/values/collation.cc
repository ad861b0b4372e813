// Compares and orders the values that have a collation, as rows/value/collation.h does.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "spark/values/operations.h"

namespace rs::spark {
bool share_collation(Arguments values) {
  const auto first = std::ranges::find_if(values, [](const Value& value) { return value.type != Type::kNull; });
  return first != values.end() && first->is_collated() && std::ranges::all_of(values, [&](const Value& value) {
           return value.type == Type::kNull || value.collation == first->collation;
         });
}

Value collated_order_key(const Value& value) {
  RS_CHECK(value.is_collated(), "the caller has tested the collation");
  if (value.collation == rows::Collation::kVersions) return call(Type::kNull, "version_order", {value.argument()});
  if (value.collation == rows::Collation::kBase64) return call(Type::kNull, "base64_order", {value.argument()});
  return value.type == Type::kJson ? call(Type::kNull, "json_order", {value.code}) : value;
}

Value collated_text(const Value& value) {
  RS_CHECK(value.is_collated(), "the caller has tested the collation");
  return value.type == Type::kJson ? call(Type::kText, "comparable_json", {value.code}) : value;
}

Value compare_collated(const Value& left, std::string_view sign, const Value& right) {
  if (sign == "=" || sign == "!=")
    return operation(Type::kBoolean, collated_text(left), sign == "=" ? "==" : sign, collated_text(right));
  const std::vector<Value> operands = unified({{left, right}}).value();
  return operation(Type::kBoolean, collated_order_key(operands[0]), sign, collated_order_key(operands[1]));
}

Value collated_extreme(bool greatest, Arguments choices) {
  const Value& first = choices.front();
  const bool is_json = first.type == Type::kJson, by_bytes = !is_json && first.collation == rows::Collation::kBytes;
  std::vector<std::string> arguments;
  if (!by_bytes) arguments.emplace_back(greatest ? "F.array_max" : "F.array_min");
  for (const Value& choice : choices) {
    const std::string text = is_json ? "F.to_json(" + choice.code + ")" : choice.code;
    arguments.push_back(by_bytes ? text : absl::StrCat("(", collated_order_key(choice).code, ", ", text, ")"));
  }
  Value result = call(Type::kText, !by_bytes ? "extreme_by_key" : greatest ? "F.greatest" : "F.least", arguments);
  if (is_json) result = call(Type::kJson, "F.parse_json", {result.code});
  result.collation = first.collation;
  result.mark = first.mark;
  return result;
}
}  // namespace rs::spark
