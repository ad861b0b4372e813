#include "rows/expr/address_tests.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "rows/value/address.h"

namespace rs::rows {
std::optional<Syntax> as_address_test(const Syntax& call) {
  RS_CHECK(call.kind == Syntax::Kind::kCall, "a comparison is a call");
  const auto test_of = [&call](const Syntax& operand) {
    return operand.kind == Syntax::Kind::kLiteral ? address_test(call.text, operand.text) : AddressTest::kNone;
  };
  const auto is_address = [&](const Syntax& operand) { return test_of(operand) != AddressTest::kNone; };
  if (call.arguments.size() < 2 || std::ranges::none_of(call.arguments, is_address)) return std::nullopt;
  Syntax test = call;
  std::vector<Syntax>& operands = test.arguments;
  if (call.text != "in" && !is_address(operands[1])) {
    std::swap(operands[0], operands[1]);
    if (test_of(operands[1]) == AddressTest::kOrder) test.text[0] = test.text[0] == '<' ? '>' : '<';
  }
  if (test_of(operands[1]) == AddressTest::kOrder) {
    operands.insert(operands.begin() + 1, {.text = std::exchange(test.text, "order_addresses"), .type = Type::kText});
    return test;
  }
  Syntax range{.kind = Syntax::Kind::kCall, .text = "enclosing_range", .arguments = {operands[0]}, .at = call.at};
  std::copy_if(operands.begin() + 1, operands.end(), std::back_inserter(range.arguments), is_address);
  if (range.arguments.size() == 1) return std::nullopt;
  operands[0] = std::move(range);
  return test;
}
}  // namespace rs::rows
