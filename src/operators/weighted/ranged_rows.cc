#include "operators/weighted/ranged_rows.h"

#include "base/check.h"
#include "operators/weighted/epoch_input.h"
#include "operators/weighted/join_inputs.h"

namespace rs::weighted {
namespace {
bool has_side(std::string_view row) { return row.starts_with(kLeftRow) || row.starts_with(kRightRow); }
}  // namespace

RangedRows::RangedRows(const JoinRange& range)
    : range_(range),
      runners_{rows::Runner(range.sides[kLeftSide].program), rows::Runner(range.sides[kRightSide].program)} {}

std::string_view RangedRows::kept(std::string_view row) {
  if (!has_side(row)) return row;
  kept_.assign(1, row[0]);
  line_.assign(row.substr(1)).push_back('\n');
  rows::Runner& runner = runners_[side_of_row(row)];
  RS_CHECK(runner.add(line_, *this).ok() && runner.flush(*this).ok(), "only its receiver makes a runner fail");
  if (kept_.size() == 1) put_failed_place(&kept_);
  return kept_.append(row);
}

Status RangedRows::take(const rows::RowBatch& batch) {
  const JoinRange::Side& side = range_.sides[side_of_row(kept_)];
  const auto bound_in = [&batch](rows::Slot slot) { return joins::bound_of(batch.slots[slot][batch.rows[0]]); };
  const auto [lower, upper] = side.slots();
  put_range_place(bound_in(lower), bound_in(upper), &kept_);
  return Ok();
}

std::string_view RangedRows::logged(std::string_view kept) const {
  return has_side(kept) ? read_range_place(kept.substr(1)).rest : kept;
}

RangeSearch RangedRows::search_for(std::string_view kept, std::string_view other) const {
  const JoinRange::Side& side = range_.sides[side_of_row(kept)];
  return {.tag = kept[0] == kLeftRow ? kRightRow : kLeftRow,
          .place = read_range_place(kept.substr(1)),
          .has_floor = side.lower.has_value(),
          .has_ceiling = side.upper.has_value(),
          .other_place = other.empty() ? std::nullopt : std::optional(read_range_place(other.substr(1)))};
}
}  // namespace rs::weighted
