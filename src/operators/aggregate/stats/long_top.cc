#include "operators/aggregate/stats/long_top.h"

#include "operators/aggregate/stats/value_records.h"

namespace rs::stats {
void LongTop::visit_sorted(GroupId group, const Visit& visit) const {
  std::string order;
  std::string part;
  for (const RankedRow& row : rows_.sorted(group)) {
    order.clear();
    part.clear();
    for (const std::string_view text : {row.rank, row.tie_breaker, row.line}) {
      put_ended_key(text, &order);
      put_string(&part, text);
    }
    put_fixed(&order, __builtin_bswap64(visited_++));
    visit(order, part);
  }
}

void LongTop::begin_spilled(GroupId group, uint64_t /*count*/) {
  const std::span<const RankedRow> sorted = rows_.sorted(group);
  held_.assign(sorted.rbegin(), sorted.rend());
  is_passing_ = true;
  chosen_ = 0;
}

void LongTop::take_spilled(std::string_view /*order*/, std::string_view part) {
  ByteReader in(part);
  const RankedRow row{in.string(), in.string(), in.string()};
  for (; !held_.empty() && held_.back() < row; held_.pop_back()) pass(held_.back());
  pass(row);
}

void LongTop::pass(const RankedRow& row) {
  if (chosen_ >= spec_.limit && !(spec_.with_ties && row.rank == last_rank_)) return;
  if (++chosen_ == spec_.limit) last_rank_ = row.rank;
  lines_.emplace_back(row.line);
}

void LongTop::print_passed(aggregate::LineWriter& out) {
  for (const std::string& line : lines_) out.add(line);
  lines_.clear();
}

void LongTop::print(GroupId group, aggregate::LineWriter& out) {
  if (!is_passing_) {
    for (const RankedRow& row : rows_.sorted(group)) out.add(row.line);
    return;
  }
  for (; !held_.empty(); held_.pop_back()) pass(held_.back());
  is_passing_ = false;
  print_passed(out);
}
}  // namespace rs::stats
