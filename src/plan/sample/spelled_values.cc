#include "plan/sample/spelled_values.h"

#include <algorithm>

#include "format/table/cells.h"
#include "rows/expr/bind.h"

namespace rs {
namespace {
bool has_time_format(const std::string& cell, const std::string& format) {
  const rows::Syntax call{
      .kind = rows::Syntax::Kind::kCall,
      .text = "try_strptime",
      .arguments = {{.text = cell, .type = rows::Type::kText}, {.text = format, .type = rows::Type::kText}}};
  const StatusOr<rows::BoundExpression> bound = rows::bind_expression(call, "", {});
  rows::Arena arena;
  return bound.ok() && !rows::plain_constant(bound->expression, &arena).value_or(rows::Value()).is_null();
}
}  // namespace

SpelledValues::SpelledValues(const TableWords& options) {
  if (options.contains(kSampledNulls)) nulls_ = split_cells(options.at(kSampledNulls), {});
  if (options.contains(kSampledDates)) formats_.push_back({options.at(kSampledDates), DataType::Kind::kDate});
  if (options.contains(kSampledTimes)) formats_.push_back({options.at(kSampledTimes), DataType::Kind::kTimestamp});
}

bool SpelledValues::add_cell(size_t column, const std::string& cell) {
  constexpr size_t kMostTriedValues = 1000;
  if (std::ranges::count(nulls_, cell) > 0) return false;
  if (cell.empty() || formats_.empty()) return true;
  if (column >= columns_.size()) columns_.resize(column + 1, {formats_});
  if (++columns_[column].values <= kMostTriedValues)
    std::erase_if(columns_[column].formats, [&](const Format& format) { return !has_time_format(cell, format.text); });
  return true;
}

DataType SpelledValues::type_of(size_t column, DataType sampled) const {
  const bool has_format = column < columns_.size() && columns_[column].values > 0 && !columns_[column].formats.empty();
  return has_format ? DataType{columns_[column].formats[0].kind} : sampled;
}
}  // namespace rs
