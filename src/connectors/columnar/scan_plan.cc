#include "connectors/columnar/scan_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "base/rules.h"
#include "connectors/external/csv_layout.h"
#include "engine/task/first_readers.h"
#include "format/table/table_view.h"
#include "rows/program/lookup_table.h"

namespace rs::columnar {
namespace {
void add_reader(const RowInput& input, ScanPlan* plan) {
  plan->programs.push_back(input.program);
  for (const rows::Step& step :
       input.program != nullptr ? std::span(input.program->steps) : std::span<const rows::Step>())
    if (const auto* lookup = std::get_if<rows::Lookup>(&step))
      plan->lookups.push_back(std::make_shared<rows::LookupTable>(*lookup));
  const auto paths = input.program != nullptr ? rows::typed_paths(*input.program, input.results) : std::nullopt;
  if (!paths) plan->paths.reset();
  if (!plan->paths) return;
  std::multimap<std::string, size_t> places;  // By the first step.
  for (const JsonPath& path : *plan->paths) places.emplace(path[0].name, places.size());
  for (const JsonPath& path : *paths) {
    const auto [first, end] = places.equal_range(path[0].name);
    if (std::any_of(first, end, [&](const auto& place) { return (*plan->paths)[place.second] == path; })) continue;
    places.emplace(path[0].name, places.size());
    plan->paths->push_back(path);
  }
}

// A program that reads a column for which it asks for no total needs the rows themselves.
std::vector<std::optional<FooterColumn>> wanted_totals(const std::vector<JsonPath>& paths) {
  std::vector<std::optional<FooterColumn>> totals;
  std::set<std::string> summed;
  for (const JsonPath& path : paths) {
    if (path.size() != 1) return {};
    if (const auto& total = totals.emplace_back(footer_column_named(path[0].name))) summed.insert(total->column);
  }
  for (size_t i = 0; i < paths.size(); ++i)
    if (!totals[i] && !summed.contains(paths[i][0].name)) return {};
  return totals;
}
}  // namespace

bool ScanPlan::may_select(const rows::RangeOfPath& range_of) const {
  RS_CHECK(!programs.empty(), "the rows of an input go somewhere");
  return std::ranges::any_of(programs, [&](const rows::Program* program) {
    return program == nullptr || rows::may_select(*program, range_of);
  });
}

ScanPlan plan_scan(const TaskSpec& task, const Graph& graph) {
  RS_CHECK(task.kind == TaskKind::kSource, "only a source reads files");
  ScanPlan plan;
  plan.paths.emplace();
  plan.keeps_json_nulls = graph.rules().has_all_parquet_types;
  if (!graph.source.columnar.empty()) {
    const StatusOr<ExternalEnd> end = decode_end(graph.source.config);
    plan.reading =
        (end.ok() ? table_layout_of(*end) : decode_table_layout(graph.source.config)).value_or(FileLayout()).reading;
  }
  plan.has_quarantine = std::ranges::any_of(task.outputs, &OutputSpec::refused) || !task.repairs.empty();
  for (const RowInput& input : first_readers(task)) {
    if (input.reads_table)
      plan.directories = parse_schema(input.directories).value_or(DataType());
    else
      add_reader(input, &plan);
  }
  if (graph.rules().reads_footer_totals && plan.paths && plan.programs.size() == 1)
    plan.totals = wanted_totals(*plan.paths);
  return plan;
}
}  // namespace rs::columnar
