#include "engine/task/first_readers.h"

namespace rs {
namespace {
void add_first_readers(const TaskSpec& task, uint32_t input, uint32_t fork, std::vector<RowInput>* readers) {
  for (const OperatorSpecPtr& spec : chain_of(task, chain_number(input, fork)))
    if (!readers->emplace_back(spec->row_input()).reads_table) return;
  for (uint32_t next = fork + 1; next <= task.forks.size(); ++next)
    if (task.forks[next - 1].input == input && task.forks[next - 1].from == fork)
      add_first_readers(task, input, next, readers);
  for (const OutputSpec& output : task.outputs)
    if (!output.refused && output.input == input && output.fork == fork)
      readers->push_back(output.combine ? output.combine->row_input() : RowInput());
}
}  // namespace

std::vector<RowInput> first_readers(const TaskSpec& task, uint32_t input) {
  std::vector<RowInput> readers;
  add_first_readers(task, input, 0, &readers);
  return readers;
}
}  // namespace rs
