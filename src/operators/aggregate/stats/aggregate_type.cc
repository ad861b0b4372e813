#include "operators/aggregate/stats/aggregate_type.h"

#include <utility>

#include "base/rules.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/aggregate/stats/plan.h"

namespace rs {
DataType aggregate_result_type(std::string_view function, std::span<const DataType> arguments) {
  const AggregateFunction* const row = aggregate_named(function);
  return row == nullptr ? DataType() : row->result_type(arguments.empty() ? DataType() : arguments[0]);
}

// Lists became longer in the revision in which they began to keep nulls.
uint32_t most_list_values(const Rules& rules) {
  return rules.aggregates_keep_nulls ? kMostListValues : Aggregation::kMostValues;
}

DeclaredType stats::declared_result(const AggregateFunction& function, const DeclaredType& argument,
                                    const Rules& rules) {
  using enum AggregateMethod::Result;
  using Kind = DataType::Kind;
  if (argument == nullptr || function.gives(kOneValue)) return argument;
  if (!rules.has_final_types && function.kind != Aggregation::Kind::kList) return nullptr;
  // A text may spell numbers or durations, so only its values tell what arithmetic makes of it.
  const bool computes = function.gives(kArithmetic) || function.gives(kQuantile);
  if (computes && !argument->is_number() && !argument->is_interval()) return nullptr;
  DataType type = function.result_type(*argument);
  // Quantiles are computed in doubles, which hold neither every decimal nor every integer of 64 bits.
  if (function.gives(kQuantile) && (type.kind == Kind::kDecimal || type.is_floating()))
    type = {.kind = Kind::kDouble, .is_inferred = type.is_inferred};
  if (function.gives(kQuantile) && (type.kind == Kind::kInt64 || type.kind == Kind::kUint64)) type.is_inferred = true;
  // Few sums need more than 64 bits, and not every sink has `numeric`.
  if (type.kind == Kind::kInt128) type = {.kind = Kind::kInt64, .is_inferred = true};
  if (type.is_numeric()) type.is_inferred = true;
  return type.kind == Kind::kAny ? nullptr : std::make_shared<const DataType>(stored_type(std::move(type)));
}
}  // namespace rs
