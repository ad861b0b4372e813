// The settings by which the planner tells a PostgreSQL source how its job reads it. Users cannot write them.
#pragma once

namespace rs::postgres {
constexpr char kWithTypes[] = "with types";      // See SourceTable::has_types.
constexpr char kCopiedWhole[] = "copied whole";  // See SourceTable::is_copied_whole.
}  // namespace rs::postgres
