#include "plan/bind/flat_records.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "plan/bind/bind.h"
#include "plan/bind/capture.h"

namespace rs {
namespace {
// Returns null if the header can be the first line of the job's output.
const char* why_not_all_keys(const JobSpec& job) {
  if (!job.rules().flattens_records) return "a job under the rules of an older version lacks it";
  if (job.unbounded()) return "the input never ends";
  const bool is_one_file = job.sink.is_stdout() || job.sink.is_local_file() || job.sink.scheme == "hydfs";
  if (is_one_file && job.sink.partitions.empty() && !job.sink.path.ends_with('/')) return nullptr;
  return "only standard output and a single file, local or in HyDFS, can wait for their header";
}
}  // namespace

bool has_sampled_paths(const JobSpec& job, const RowBuilder& rows) {
  return !rows.accepts_any_name() && std::ranges::none_of(job.stages, &StageSpec::has_second_input);
}

StatusOr<bool> writes_all_keys(const JobSpec& job, const RowBuilder& rows) {
  const std::string keys = job.sink.options.contains("keys") ? job.sink.options.at("keys") : "";
  if (!rows.is_open() || keys == "sample") return false;
  const char* const why_not = why_not_all_keys(job);
  if (keys == "all" && why_not != nullptr)
    return make_error(ErrorId::kBadSink, std::string("keys=all does not work here: ") + why_not,
                      {{"next", "select the columns: ... | select A,B > csv:FILE"}});
  // A pipe may never end, and its reader expects rows as they arrive.
  const bool is_in_pipe = job.reads_stdin() && job.sink.is_stdout() && has_sampled_paths(job, rows);
  return why_not == nullptr && (keys == "all" || !is_in_pipe);
}

Status flatten_records(const JobSpec& job, RowBuilder* rows) {
  if (!job.rules().flattens_records || !rows->is_open() || !has_sampled_paths(job, *rows)) return Ok();
  const std::vector<std::string> names = rows->known_names();
  const std::set<std::string> sorted(names.begin(), names.end());
  const bool keeps_objects = has_events(job.source);  // The members of their rows differ from one event to the next.
  std::vector<RowColumn> columns;
  std::vector<rows::Expression> checked = {rows::column_expression(rows->json(), "record")};
  for (const std::string& name : names) {
    const auto member = sorted.lower_bound(name + ".");
    const bool has_members = member != sorted.end() && member->starts_with(name + ".");
    if (keeps_objects ? name.find('.') != std::string::npos : has_members) continue;
    RS_ASSIGN_OR_RETURN(column, rows->find(name));
    columns.push_back(std::move(column));
    checked.push_back(rows::constant_expression(rows::Value::of_text(name)));
  }
  RS_CHECK(!columns.empty(), "the longest path is a leaf");
  if (!keeps_objects) rows->add_step(rows::Filter{rows::call_expression("fits_columns", checked)});
  rows->select(std::move(columns));
  return Ok();
}

void refuse_other_members(const JobSpec& job, const std::vector<RowColumn>& columns, RowBuilder* rows) {
  RS_CHECK(rows->is_open() && !columns.empty(), "records are about to get fixed columns");
  if (!job.rules().refuses_other_members || !job.source.is_external() || rows->knows_all_names()) return;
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
