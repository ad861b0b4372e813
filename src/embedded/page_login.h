// The files in which a state keeps the link of `--ui` (docs/internals/formats/state.md).
#pragma once

namespace rs {
constexpr char kPageTokenFile[] = "/ui-token", kPagePortFile[] = "/ui-port";
}  // namespace rs
