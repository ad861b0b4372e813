// `dedup COLUMNS within D [of TIME]` (docs/internals/design/joins.md#buckets).
#pragma once
#include <string_view>

#include "base/status.h"
#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"

namespace rs {
// True if the arguments of a dedup stage have the word `within` before a duration.
bool has_within_clause(std::string_view arguments);
StatusOr<PlannedVerb> plan_dedup_within(const VerbCall& call, RowBuilder* rows);
}  // namespace rs
