// The last step in planning stats, top or dedup. It applies a pending `window` or `expire`, or the window that the rows
// have inherited, takes the program, and makes the builder describe the result.
#pragma once
#include <vector>

#include "operators/aggregate/stats/specs.h"
#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"

namespace rs {
// True if the aggregate of weighted rows can run the stage. On live input, only that has exact quantiles, and
// `distinct` in other aggregates than count.
bool can_keep_values(const StageContext& stage, const RowBuilder& rows);
// `columns` are the keys and then the aggregates. Windows put window_start and window_end before them.
StatusOr<PlannedVerb> finish_stats(StatsSpec spec, std::vector<RowColumn> columns, const StageContext& stage,
                                   RowBuilder* rows);
// These two also pack the row.
StatusOr<PlannedVerb> finish_top(TopSpec spec, const StageContext& stage, RowBuilder* rows);
StatusOr<PlannedVerb> finish_dedup(DedupSpec spec, const StageContext& stage, RowBuilder* rows);
}  // namespace rs
