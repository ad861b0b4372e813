#include "rows/expr/expression.h"

#include <utility>

#include "base/check.h"
#include "rows/value/convert.h"

namespace rs::rows {
Expression column_expression(Slot slot, std::string name) {
  return {{Node{.kind = Node::Kind::kColumn, .text = std::move(name), .slot = slot}}};
}

Expression constant_expression(const Value& value) {
  Node node{.kind = Node::Kind::kConstant};
  put_typed(value, &node.text);
  return {{std::move(node)}};
}

Expression call_expression(std::string function, const std::vector<Expression>& arguments) {
  Expression result;
  Node call{.kind = Node::Kind::kCall, .text = std::move(function)};
  for (const Expression& argument : arguments) {
    RS_CHECK(!argument.nodes.empty(), "an expression has a root");
    const auto shift = static_cast<uint32_t>(result.nodes.size());
    for (const Node& node : argument.nodes) {
      result.nodes.push_back(node);
      for (uint32_t& index : result.nodes.back().arguments) index += shift;
    }
    call.arguments.push_back(static_cast<uint32_t>(result.nodes.size() - 1));
  }
  result.nodes.push_back(std::move(call));
  return result;
}
}  // namespace rs::rows
