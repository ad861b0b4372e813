// The two inputs of a union that is being built.
#pragma once
#include <utility>
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
struct UnionSides {
  std::vector<Output> first, second;

  Expr add(Expr of_first, Expr of_second, PlanBuilder* builder) {
    const bool is_second = of_first.has_type(TypeKind::kNull);
    Expr column = builder->define(is_second ? of_second : of_first, is_second ? &second : &first);
    (is_second ? first : second).push_back({column.column, is_second ? std::move(of_first) : std::move(of_second)});
    return column;
  }
};
}  // namespace rs::sql
