#include "connectors/capture/column_use.h"

#include <algorithm>

#include "rows/program/program.h"

namespace rs::postgres {
namespace {
void add_names(const rows::Parse& parse, ColumnUse* use) {
  for (const rows::ParsedColumn& column : parse.columns) {
    use->is_whole |= column.path.empty();
    if (!column.path.empty()) use->names.insert(column.path[0].name);
  }
}

// The reader takes typed lines whose first value is the row.
void add_reader(const RowInput& reader, ColumnUse* use) {
  use->is_whole |= reader.program == nullptr;
  if (reader.program == nullptr) return;
  std::set<rows::Slot> whole = {rows::kLineSlot};  // The slots that have all of the row.
  const auto is_whole = [&whole](rows::Slot slot) { return whole.contains(slot); };
  for (const rows::Step& step : reader.program->steps) {
    const auto* const parse = std::get_if<rows::Parse>(&step);
    if (parse == nullptr || !is_whole(parse->from)) {
      use->is_whole |= std::ranges::any_of(rows::slots_read(step), is_whole);
    } else if (parse->format.kind == rows::InputFormat::Kind::kTyped) {
      for (const rows::ParsedColumn& column : parse->columns)
        if (column.position == 0) whole.insert(column.slot);
    } else {
      add_names(*parse, use);
    }
  }
  use->is_whole |= std::ranges::any_of(reader.results, is_whole);
}

void add_readers(const TaskSpec& task, uint32_t fork, ColumnUse* use) {
  const std::vector<OperatorSpecPtr>& chain = chain_of(task, chain_number(0, fork));
  if (!chain.empty()) return add_reader(chain[0]->row_input(), use);
  for (uint32_t next = fork + 1; next <= task.forks.size(); ++next)
    if (task.forks[next - 1].from == fork) add_readers(task, next, use);
  for (const OutputSpec& output : task.outputs)
    if (!output.refused && output.fork == fork)
      add_reader(output.combine ? output.combine->row_input() : RowInput(), use);
}

void add_all_names(const OperatorSpecPtr& spec, ColumnUse* use) {
  const rows::Program* const program = spec ? spec->row_input().program : nullptr;
  if (program == nullptr) return;
  for (const rows::Step& step : program->steps)
    if (const auto* const parse = std::get_if<rows::Parse>(&step); parse != nullptr && parse->format.is_open())
      add_names(*parse, use);
}
}  // namespace

ColumnUse column_use(const Graph& job, size_t input) {
  ColumnUse use;
  for (const OutputSpec& output : job.tasks[job.sources.at(0).value].outputs)
    if (!output.refused && output.input == input)
      add_readers(job.tasks[job.channels[output.channels.at(0).value].to.value], 0, &use);
  use.writes_only_tables = std::ranges::all_of(job.tasks, [](const TaskSpec& task) {
    return !task.sink || is_quarantine(task) || task.sink->connector == "postgres";
  });
  if (!use.is_whole) return use;
  // Any later stage may look into a whole row.
  for (const TaskSpec& task : job.tasks) {
    for (const uint32_t number : chain_numbers(task))
      for (const OperatorSpecPtr& spec : chain_of(task, number)) add_all_names(spec, &use);
    for (const OutputSpec& output : task.outputs) add_all_names(output.combine, &use);
  }
  return use;
}
}  // namespace rs::postgres
