// How `rainstorm update --edit` makes statements that need a backfill, so that they change nothing if it fails. Like
// the SQL port, it first fills pending copies of their views (docs/internals/design/updates.md#pending-views).
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "base/status.h"
#include "cli/client/fields.h"

namespace rs {
struct EditedJob {
  enum class Mode { kPlan, kMake, kUndo };  // Only a further interrupt ends kUndo.
  // It returns what `update --edit --json` prints, once the new views are filled.
  std::function<StatusOr<Json>(const std::string& statements, Mode mode)> edit;
  std::function<StatusOr<Json>(const char* query)> rows_of;
};

// Returns the answer to the statements. It returns nothing, and has changed nothing, if they need no backfill or if
// copies cannot serve them. The caller then makes them directly.
StatusOr<std::optional<Json>> edit_through_pending_views(const std::string& statements, const EditedJob& job);
}  // namespace rs
