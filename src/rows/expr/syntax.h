// The syntax of expressions (docs/guides/expressions.md). Parsing needs no columns; bind.h resolves them afterwards.
// Every offset counts bytes from the start of the text that was parsed, and every error is an expression_error().
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/data_type.h"
#include "format/field_spec.h"
#include "rows/value/value.h"

namespace rs::rows {
constexpr size_t kMaxExpressionBytes = size_t{64} << 10;  // Of an expression, or of a list of them.
// The height of a syntax tree, and the nesting of parentheses. A chain of `and` or of `or` is one level.
constexpr uint32_t kMaxExpressionDepth = 100;

struct Syntax {
  enum class Kind : uint8_t {
    kColumn,   // `text` is its name as typed, such as items[0].price, without backticks.
    kLiteral,  // `text` is the content of a text, or the spelling of any other `type`.
    kStar,     // The * of count(*) or of a list.
    kCall,     // `text` is the name of a function or an aggregate in lower case, or the sign of an operator.
    kAnd,
    kOr,
    kCase,  // Conditions and results alternate; an odd last argument is the default.
    kCoalesce,
  };
  Kind kind = Kind::kLiteral;
  std::string text = {};
  std::vector<Syntax> arguments = {};
  JsonPath path = {};       // Of kColumn. It starts with a name. A name in backticks is one step, even with dots.
  Type type = Type::kNull;  // Of kLiteral. Every number is a kDecimal here.
  bool quoted = false;      // Of kColumn: it has backticks, so it is certainly meant as a column.
  bool distinct = false;    // Of kCall: count(distinct x).
  uint32_t begin = 0, end = 0;
  uint32_t at = 0;  // Of the operator, or else `begin`.
  uint32_t height = 1;
  // Of a cast in SQL: the type as it was written. The name of the call only gives the family of that type.
  std::shared_ptr<const DataType> target = nullptr;
};

// One element of a list: EXPR, NAME = EXPR or EXPR as NAME, optionally followed by asc or desc.
struct ListItem {
  Syntax value;
  std::optional<std::string> name = {};
  std::optional<bool> descending = {};
  uint32_t begin = 0, end = 0;
};

// Without `end`, the whole text must be used. With it, parsing stops before the first word that cannot continue what
// has been read, as `ties` in "a, b asc ties", and *end receives the offset of that word, or the size of the text.
StatusOr<Syntax> parse_expression(std::string_view text, size_t* end = nullptr);
StatusOr<std::vector<ListItem>> parse_list(std::string_view text, size_t* end = nullptr);  // Never empty.

// True for the names of the aggregates of `stats`, and for their aliases.
bool is_aggregate_name(std::string_view name);
std::span<const std::string_view> aggregate_names();
// The calls of aggregates and the columns in a tree, from left to right. Aggregates within aggregates are left out.
std::vector<const Syntax*> aggregates_in(const Syntax& tree);
std::vector<const Syntax*> columns_in(const Syntax& tree);
}  // namespace rs::rows
