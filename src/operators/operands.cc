#include "operators/operands.h"

namespace rs {
StatusOr<std::vector<rows::ListItem>> items_of(const VerbCall& call, size_t* end) {
  if (call.operands == nullptr) return rows::parse_list(call.arguments, end);
  if (end != nullptr) *end = call.arguments.size();
  return call.operands->items;
}

StatusOr<rows::Syntax> condition_of(const VerbCall& call) {
  if (call.operands == nullptr) return rows::parse_expression(call.arguments);
  return call.operands->items.at(0).value;
}
}  // namespace rs
