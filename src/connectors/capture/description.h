// The steps of SourceLibrary::describe() that are the same for all servers.
#pragma once
#include <functional>

#include "connectors/capture/source_library.h"

namespace rs::postgres {
Status check_exceptions(const SourceTable& pattern);             // Errors: kBadValue.
void take_columns(const TableState& state, SourceTable* table);  // For a single table that is to be followed.
// Sets the sample from the other members of *found. `start` makes the snapshot send some rows of a table.
Status take_sample(Snapshot* snapshot, const std::function<Status(const SourceTable&)>& start, const Rules& rules,
                   Description* found);
}  // namespace rs::postgres
