#include "sql/postgres/announced_types.h"

#include <algorithm>

namespace rs::sql {
namespace {
// Finds the values that may have a fraction, although they had none in the dialect of scripts.
class Fractions {
 public:
  explicit Fractions(const RelationPtr& root) {
    for (const RelationPtr& relation : in_dependency_order({root})) {
      for (const Output& output : relation->outputs)
        if (has(output.value)) columns_.insert(output.id);
      for (const Call& call : relation->calls)
        if (std::ranges::any_of(call.arguments, [this](const Expr& value) { return has(value); }))
          columns_.insert(call.id);
    }
  }

  bool has(const Expr& value) const {
    const bool is_whole = value.type.is_integer() || (value.type.precision > 0 && value.type.scale == 0) ||
                          value.has_type(TypeKind::kBoolean) || value.is_call("floor") || value.is_call("ceil") ||
                          value.is_call("trunc") || value.is_call("round_to_even");
    if (is_whole || value.is_column()) return !is_whole && columns_.contains(value.column);
    if (value.is_call("numeric_quotient") || value.is_call("float_quotient") || value.is_call("/") ||
        (value.is_literal() && value.type.scale > 0))
      return true;
    return std::ranges::any_of(value.arguments, [this](const Expr& argument) { return has(argument); });
  }

 private:
  ColumnSet columns_;
};

DataType announced_type(const DataType& own, const DataType& former, bool has_fraction) {
  if (own.kind == TypeKind::kList && former.kind == TypeKind::kList)
    return DataType::list(announced_type(own.children.at(0), former.children.at(0), has_fraction));
  if (!own.is_number() || !former.is_number() || own.kind == former.kind) return own;
  if (former.is_floating()) {
    // With a scale, the text of a double keeps the digits of an exact number, such as 0.50.
    return {.kind = former.kind == TypeKind::kFloat && own.is_floating() ? former.kind : TypeKind::kDouble,
            .scale = own.kind == TypeKind::kDecimal ? 1 : 0};
  }
  const bool is_narrower = own.kind == TypeKind::kInt32 && former.kind < TypeKind::kInt32;
  return (has_fraction && former.scale == 0 && !former.is_numeric()) || is_narrower ? own : former;
}
}  // namespace

std::vector<DataType> announced_types(const RelationPtr& root, const std::vector<Expr>& columns,
                                      const std::vector<DataType>& former) {
  const Fractions fractions(root);
  std::vector<DataType> types;
  for (size_t i = 0; i < columns.size(); ++i)
    types.push_back(announced_type(stored_type(columns[i].type), former.at(i), fractions.has(columns[i])));
  return types;
}
}  // namespace rs::sql
