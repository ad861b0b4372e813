#include "plan/bind/flat_records.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "plan/bind/bind.h"

namespace rs {
Status flatten_records(const JobSpec& job, RowBuilder* rows) {
  if (job.revision < kTimeRevision || !rows->is_open() || rows->accepts_any_name() ||
      std::ranges::any_of(job.stages, &StageSpec::has_second_input))
    return Ok();
  const std::vector<std::string> names = rows->known_names();
  const std::set<std::string> sorted(names.begin(), names.end());
  std::vector<RowColumn> columns;
  std::vector<rows::Expression> checked = {rows::column_expression(rows->json(), "record")};
  for (const std::string& name : names) {
    const auto member = sorted.lower_bound(name + ".");
    if (member != sorted.end() && member->starts_with(name + ".")) continue;
    RS_ASSIGN_OR_RETURN(column, rows->find(name));
    columns.push_back(std::move(column));
    checked.push_back(rows::constant_expression(rows::Value::of_text(name)));
  }
  RS_CHECK(!columns.empty(), "the longest path is a leaf");
  rows->add_step(rows::Filter{rows::call_expression("fits_columns", checked)});
  rows->select(std::move(columns));
  return Ok();
}

void refuse_other_members(const JobSpec& job, const std::vector<RowColumn>& columns, RowBuilder* rows) {
  RS_CHECK(rows->is_open() && !columns.empty(), "records are about to get fixed columns");
  if (job.revision < kFormatRevision || !job.source.is_external() || rows->knows_all_names()) return;
  std::vector<rows::Expression> checked = {rows::column_expression(rows->json(), "record")};
  for (const RowColumn& column : columns)
    checked.push_back(rows::constant_expression(rows::Value::of_text(column.name)));
  rows->add_step(rows::Filter{rows::call_expression("fits_members", checked)});
}

bool flattens_records(const JobSpec& job) {
  const StatusOr<LogicalPlan> plan = bind_job(job);
  return plan.ok() && std::ranges::any_of(plan->nodes, [](const LogicalNode& node) {
           return node.is_sink() && node.sink.csv && node.output.form == Edge::Form::kRecords;
         });
}
}  // namespace rs
