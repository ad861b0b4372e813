#include "operators/join/timed_line.h"

#include "base/check.h"

namespace rs {
rows::Slot timed_line(const rows::EventTime& step, rows::Slot line, RowBuilder* rows) {
  RS_CHECK(step.partition && step.sequence, "rows of equal time have an order");
  const rows::Expression space = rows::constant_expression(rows::Value::of_text(" "));
  return rows->compute(rows::call_expression(
      "concat", {rows::call_expression("epoch_us", {rows::column_expression(step.slot, step.name)}), space,
                 rows::column_expression(*step.partition, "partition"), space,
                 rows::column_expression(*step.sequence, "sequence"), space, rows::column_expression(line, "line")}));
}
}  // namespace rs
