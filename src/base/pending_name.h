// The pending copies through which a statement reads a history before it changes anything
// (docs/internals/design/updates.md#pending-views).
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rs {
// The result is short enough for a view. REQUIRES: the name is in lower case.
std::string pending_name(std::string_view name);
bool is_pending_name(std::string_view name);

// See edit_script() for these statements.
constexpr char kDropPendingViews[] = "ROLLBACK PREPARED";
std::string quoted_view(const std::string& name);
std::string preparing_statements(const std::vector<std::string>& views, const std::string& statements);
inline std::string committing_statements(const std::string& statements) { return "COMMIT PREPARED;\n" + statements; }

struct ViewHealth {
  bool is_filled = false;
  std::string error;
};
// Returns false if a copy of one of the views is missing or lacks its source. It fails with kViewError if a copy has
// failed, but a view that has failed before does not block the replacement of another one that it reads.
StatusOr<bool> check_pending_views(const std::vector<std::string>& views,
                                   const std::function<std::optional<ViewHealth>(const std::string&)>& health_of);
Status failed_on_row(const std::string& message);
}  // namespace rs
