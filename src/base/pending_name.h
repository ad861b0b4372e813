// The names of the pending copies through which a statement reads a history before it changes anything
// (docs/internals/design/updates.md#pending-views).
#pragma once
#include <string>
#include <string_view>

namespace rs {
// The result is short enough for a view. REQUIRES: the name is in lower case.
std::string pending_name(std::string_view name);
bool is_pending_name(std::string_view name);
}  // namespace rs
