// Follows the columns that identify a row. An aggregate or a `dedup` sets them, a projection may rename them, and a
// stage that drops or changes one of them ends the key.
#pragma once
#include <optional>
#include <string>

#include "operators/planning/row_builder.h"
#include "plan/edge.h"
#include "plan/job.h"

namespace rs {
// True if follow_unique_key() looks at the rows before this stage. Only then is the builder copied.
bool key_depends_on_input(const StageSpec& stage, const Edge& input);

// Changes the unique key of *edge from that of the stage's input to that of its output. `before` may be empty unless
// key_depends_on_input() is true.
void follow_unique_key(const StageSpec& stage, const std::optional<RowBuilder>& before, const RowBuilder& after,
                       Edge* edge);

// True if a key can have this name. In records it must be a member, and not a part of one.
bool is_result_column(const RowBuilder& rows, const std::string& name);
}  // namespace rs
