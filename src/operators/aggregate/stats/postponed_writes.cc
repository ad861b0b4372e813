#include "operators/aggregate/stats/postponed_writes.h"

#include <algorithm>

#include "base/check.h"

namespace rs::stats {
namespace {
// Without quotes, a cell that contains the separator is refused, whether its row wins or not.
bool may_refuse_rows(const rows::Write& write) {
  return write.dialect.quote == '\0' && write.dialect.separator != '\t';
}
}  // namespace

PostponedWrites::PostponedWrites(const TopSpec& spec) : spec_(spec) {
  std::vector<rows::Slot> needed = spec.keys;  // For every row.
  for (const RankColumn& column : spec.ranks) needed.push_back(column.slot);
  for (const rows::Step& step : spec.program.steps)
    for (const rows::Slot slot : rows::slots_read(step)) needed.push_back(slot);
  const auto can_wait = [&](const rows::Step& step) {
    const auto* write = std::get_if<rows::Write>(&step);
    return write != nullptr && !may_refuse_rows(*write) &&
           (write->slot == spec.row || write->slot == spec.tie_breaker) && std::ranges::count(needed, write->slot) == 0;
  };
  for (const rows::Step& step : spec.program.steps) {
    if (!can_wait(step)) continue;
    const auto& write = std::get<rows::Write>(step);
    writes_.push_back({write.slot, rows::slots_read(step), rows::make_writer(write)});
  }
  if (writes_.empty()) return;
  program_ = spec.program;
  std::erase_if(program_.steps, can_wait);
  one_row_.assign(program_.slots, rows::Column(1));
}

std::string_view PostponedWrites::text(rows::Slot slot, const GroupedRows& in, uint32_t row) {
  const auto write = std::ranges::find(writes_, slot, &Postponed::slot);
  if (write == writes_.end()) return in.slots[slot][row].text();
  for (const rows::Slot input : write->inputs) one_row_[input][0] = in.slots.at(input, row);
  constexpr uint32_t kOnlyRow[] = {0};
  rows::Refusals refusals;
  write->writer->run(one_row_, kOnlyRow, in.arena, &refusals);
  RS_CHECK(refusals.empty(), "a postponed writer refuses no row");
  return one_row_[slot][0].text();
}
}  // namespace rs::stats
