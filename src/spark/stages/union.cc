#include "spark/stages/union.h"

#include <array>
#include <utility>

#include "base/check.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
using UnionColumns = std::array<std::vector<std::string>, 2>;  // The arguments of select() for each input.

// Gives the column one type in both inputs, as `case` does with its results, and returns it as it is after the union.
Value unite_column(const std::array<Value, 2>& values, const std::string& name, UnionColumns* selected) {
  const std::vector<Value> converted = unified(values).value();
  for (size_t side = 0; side < converted.size(); ++side) (*selected)[side].push_back(aliased(converted[side], name));
  const Value& typed = converted[converted[0].type == Type::kNull ? 1 : 0];
  Value column = column_value(name, typed.type);
  column.mark = typed.mark;
  column.collation = typed.collation;
  column.may_lack_year = values[0].may_lack_year || values[1].may_lack_year;
  column.may_be_duration = values[0].may_be_duration || values[1].may_be_duration;
  return column;
}

Datum unite_columns(const Edge& output, const std::array<Datum, 2>& rows, Frame* result, UnionColumns* selected) {
  for (const Datum& row : rows)
    RS_CHECK(row.kind == Datum::Kind::kTuple && row.parts.size() == output.columns.size(),
             "both inputs write the columns of the result as a typed line");
  std::vector<Datum> parts;
  for (size_t i = 0; i < output.columns.size(); ++i) {
    const std::array values = {storable(value_of(rows[0].parts[i])), storable(value_of(rows[1].parts[i]))};
    Value column = unite_column(values, result->new_column(output.columns[i].name), selected);
    column.name = output.columns[i].name;
    parts.push_back(Datum::of(std::move(column)));
  }
  return Datum::tuple(std::move(parts));
}
}  // namespace

void translate_union(const Edge& output, Frame* first, Frame* second) {
  RS_CHECK(first->phase == Frame::Phase::kFinite && second->phase == Frame::Phase::kFinite, "a live union is refused");
  const std::array rows = {first->line, second->line};
  first->shuffle();
  first->forget_columns();
  first->keys.clear();
  UnionColumns selected;
  if (output.form == Edge::Form::kColumns) {
    first->line = unite_columns(output, rows, first, &selected);
  } else {
    first->line = Datum::of(unite_column({line_of(rows[0]), line_of(rows[1])}, first->new_column("line"), &selected));
  }
  first->apply("select", selected[0]);
  second->apply("select", selected[1]);
  first->apply("union", {second->variable});
  first->numbers_rows |= second->numbers_rows;
  first->counts_missing |= second->counts_missing;
}
}  // namespace rs::spark
