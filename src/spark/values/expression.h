// Translates expressions and aggregates into PySpark Column expressions. No Python runs for a row.
#pragma once
#include <functional>
#include <span>
#include <string_view>

#include "base/status.h"
#include "operators/aggregate/stats/specs.h"
#include "rows/expr/expression.h"
#include "spark/values/value.h"

namespace rs::spark {
using ValueOfSlot = std::function<StatusOr<Value>(rows::Slot)>;

// Errors: kNotInSpark, which names the function.
StatusOr<Value> translate_expression(const rows::Expression& expression, const ValueOfSlot& value_of);

// Adds a column to the rows before they are grouped, and returns a reference to it.
using AddColumn = std::function<Value(const Value&)>;

// Where an aggregate is computed.
struct AggregateUse {
  bool is_live = false;     // On a live DataFrame, Spark allows no DISTINCT in an aggregate. Nor does it in a window.
  std::string window = {};  // Of a window function: Python for its WindowSpec.
};

// Returns a storable Column for agg(). `argument` and `order` are what translate_expression() made of those slots.
// For first() and last(), `order` is the position of the row, or null if there is none.
StatusOr<Value> translate_aggregate(const Aggregation& aggregation, const Value& argument, const Value& order,
                                    const AggregateUse& use, const AddColumn& add_column);

// True for the functions by which the planner checks the argument of an aggregate, such as "summand" and "sortable".
// Their translation leaves the conversion to translate_aggregate() and order_key().
bool checks_argument(std::string_view function);

// The translation of one entry of rows::all_functions(). Without `translate`, the function is refused by name.
struct Function {
  std::string_view name;
  StatusOr<Value> (*translate)(std::span<const Value> arguments) = nullptr;
};
const Function* find_translation(std::string_view name);  // Null if no group lists the function.
}  // namespace rs::spark
