// The files in which a state keeps the link of `--ui` (docs/internals/formats/state.md).
#pragma once
#include <optional>
#include <string>

#include "base/status.h"

namespace rs {
constexpr char kPageTokenFile[] = "/ui-token", kPagePortFile[] = "/ui-port";

// A state keeps it, so that the link and an open tab outlast the process. Without one, it is new each time.
StatusOr<std::string> token_of_page(const std::optional<std::string>& state);
}  // namespace rs
