// The clauses that may follow a call: `ignore nulls`, `filter (where ...)` and `over (...)`. In a syntax tree, each is
// a call with one of the names below, whose first argument is what precedes the clause.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rows/expr/syntax.h"

namespace rs::rows {
// No function can have these names. Only kOrderedCall, an `order by` within the parentheses, is limited to SQL.
constexpr std::string_view kOverCall = "over()", kFilterCall = "filter()", kIgnoreNullsCall = "ignore nulls",
                           kOrderedCall = "order by";

struct OrderKey {
  const Syntax* value = nullptr;
  bool descending = false, nulls_first = false;
};

struct FrameBound {
  enum class Kind : uint8_t { kUnboundedPreceding, kPreceding, kCurrentRow, kFollowing, kUnboundedFollowing };
  Kind kind = Kind::kCurrentRow;
  const Syntax* offset = nullptr;  // Of kPreceding and kFollowing.
};

struct Frame {
  enum class Unit : uint8_t { kRows, kRange, kGroups };
  Unit unit = Unit::kRange;
  FrameBound start = {}, end = {};
};

// A call with its clauses. It refers to the tree.
struct CallClauses {
  const Syntax* function = nullptr;  // The call without any clause.
  bool ignores_nulls = false;
  const Syntax* filter = nullptr;
  std::vector<OrderKey> argument_order = {};
  bool has_over = false;
  std::string window_name = {};  // Of SQL's WINDOW clause, if `over` begins with one.
  std::span<const Syntax> partition = {};
  std::vector<OrderKey> order = {};
  std::optional<Frame> frame = {};
};

bool is_call_clause(const Syntax& tree);
CallClauses clauses_of(const Syntax& tree);               // For any other tree, only `function` is set.
std::vector<OrderKey> order_keys_of(const Syntax& list);  // `list` is a result of SyntaxParser::order_keys().

// The inverse of clauses_of(), for a call without `argument_order`, `window_name` and `partition`. It copies the trees.
Syntax with_clauses(const CallClauses& clauses);
bool is_valid_clause(const Syntax& tree);  // True if with_clauses() could have made this node.
}  // namespace rs::rows
