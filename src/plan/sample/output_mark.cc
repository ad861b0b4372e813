#include "plan/sample/output_mark.h"

#include <algorithm>

#include "base/rules.h"

namespace rs {
namespace {
bool may_hold_numbers(const RowColumn& column) {
  return column.mark != DecimalMark::kText &&
         (!column.type || column.type == rows::Type::kCell ||
          (column.type >= rows::Type::kInteger && column.type <= rows::Type::kFloat));
}
}  // namespace

std::vector<RowColumn> with_one_decimal_mark(const JobSpec& job, RowBuilder* rows) {
  std::vector<RowColumn> columns = rows->columns();
  const auto writes = [&columns](DecimalMark mark) {
    return std::ranges::any_of(columns,
                               [mark](const RowColumn& each) { return each.mark == mark && may_hold_numbers(each); });
  };
  bool reads_commas = writes(DecimalMark::kComma), reads_json = false;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    reads_commas |= source.table && std::ranges::count(source.table->decimals, DecimalMark::kComma) > 0;
    reads_json |= source.format == TableFormat::kJson;
  }
  if (!reads_commas || !job.rules().has_one_decimal_mark) return columns;
  // A computed column has the mark kPlain, which no column of a file with decimal commas has.
  if (job.inputs() == 1 && !writes(DecimalMark::kPlain) && !writes(DecimalMark::kPoint)) return columns;
  const bool separates_by_comma = job.source.table && job.source.table->dialect.separator == ',';
  // Every member of JSON has the mark kPoint, whether it holds numbers or not.
  const bool has_comma =
      !separates_by_comma && writes(DecimalMark::kComma) && (reads_json || !writes(DecimalMark::kPoint));
  const rows::Expression mark = text_constant(has_comma ? "," : ".");
  for (RowColumn& column : columns) {
    if (!may_hold_numbers(column) || column.mark == (has_comma ? DecimalMark::kComma : DecimalMark::kPoint)) continue;
    column.slot = rows->compute(rows::call_expression("with_decimal_mark", {column_value(column), mark}));
  }
  return columns;
}
}  // namespace rs
