// Compiles the stages that work on rows into programs, and says where those run (docs/design/0045-rows.md).
#pragma once
#include "plan/table/columns.h"

namespace rs {
// Leaves the stages on plain lines to parse_verb(). With `no_chain`, each stage gets tasks of its own.
StatusOr<TableStages> lower_rows(const JobSpec& job, bool no_chain);
}  // namespace rs
