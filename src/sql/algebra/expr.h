// A scalar expression whose names have been resolved. Its calls are the operators and functions of rows/functions.
#pragma once
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "format/data_type.h"
#include "rows/expr/bind.h"

namespace rs::sql {
using TypeKind = DataType::Kind;

namespace types {
inline const DataType kAny{}, kNull{TypeKind::kNull}, kBoolean{TypeKind::kBoolean}, kInteger{TypeKind::kInt32},
    kBigint{TypeKind::kInt64}, kNumeric{TypeKind::kDecimal}, kDouble{TypeKind::kDouble}, kText{TypeKind::kText},
    kDate{TypeKind::kDate}, kTimestamp{TypeKind::kTimestamp}, kTimestampUtc{TypeKind::kTimestampUtc},
    kInterval{TypeKind::kInterval}, kDuration{TypeKind::kDuration}, kBlob{TypeKind::kBlob};
}  // namespace types
inline bool is_dated(const DataType& type) { return type.is_timestamp() || type.kind == TypeKind::kDate; }

// An index into PlanBuilder::columns. Within one relation, no two columns have the same.
using ColumnId = uint32_t;
using ColumnSet = std::set<ColumnId>;

struct Expr {
  enum class Kind : uint8_t { kColumn, kLiteral, kCall };
  Kind kind = Kind::kLiteral;
  DataType type = {TypeKind::kNull};  // It has no name.
  // The content of a text, the spelling of another literal, or a function. That may be and, or, case or coalesce.
  std::string text = "null";
  ColumnId column = 0;
  std::vector<Expr> arguments = {};
  uint32_t at = 0;  // The offset in the script, for errors. Equality ignores it.

  bool operator==(const Expr& other) const { return (*this <=> other) == 0; }
  std::strong_ordering operator<=>(const Expr& other) const;  // An arbitrary order, for maps.
  bool is_column() const { return kind == Kind::kColumn; }
  bool is_literal() const { return kind == Kind::kLiteral; }
  bool has_type(TypeKind wanted) const { return type.kind == wanted; }
  bool is_call(std::string_view function) const { return kind == Kind::kCall && text == function; }
};
using Substitution = std::map<ColumnId, Expr>;

Expr column_expr(ColumnId column, DataType type);
Expr literal_expr(DataType type, std::string text);
Expr text_expr(std::string content);
Expr integer_expr(int64_t value);
Expr boolean_expr(bool value);
Expr interval_expr(int64_t micros);
Expr call_expr(std::string function, DataType type, std::vector<Expr> arguments);
Expr test_expr(std::string function, std::vector<Expr> arguments);  // A call that gives a boolean.
Expr wrapped(const char* function, Expr value);                     // A call that has the type of its only argument.
// Calls cast_to, conform or another function of rows/functions/typed_functions.cc that takes a value and a type.
Expr conversion_expr(const char* function, Expr value, const DataType& type);
Expr is_not_null(Expr value);
Expr only_if(Expr condition, Expr value);  // Null unless the condition is true.
Expr numbers_below(int64_t count);         // The array [0, 1, ...].
Expr all_of(std::vector<Expr> conditions);
Expr any_of(std::vector<Expr> conditions);
std::vector<Expr> conjuncts_of(const Expr& condition);

void add_columns(const Expr& value, ColumnSet* columns);
ColumnSet columns_of(const Expr& value);
bool uses_any(const Expr& value, const ColumnSet& columns);
bool uses_only(const Expr& value, const ColumnSet& columns);
bool uses_now(const Expr& value);
size_t size_of(const Expr& value);  // The number of its nodes.
Expr substituted(Expr value, const Substitution& substitution);

// Lowers the expression to a tree of the verbs. `read` gives the tree of each column.
using ColumnReader = std::function<rows::Syntax(const Expr& column)>;
rows::Syntax syntax_of(const Expr& value, const ColumnReader& read);
std::string expr_text(const Expr& value, const ColumnReader& read);  // Prints that tree.
Status too_deep_error(uint32_t at);  // For a tree that is higher than rows::kMaxExpressionDepth.
// Binds that tree, which checks its calls and folds its constants. Nothing is known about its columns.
StatusOr<rows::BoundExpression> bind_alone(const Expr& value);
// Computes an interval that has no columns. Returns nothing for any other expression.
std::optional<int64_t> constant_micros(const Expr& value);
}  // namespace rs::sql
