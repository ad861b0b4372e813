// Makes a program behind a live source pass on each line at once
// (docs/internals/design/programs.md#whole-stream-programs). Its stdout stays a pipe, so it adds no colours or other
// decoration for a terminal.
#pragma once
#include "io/child.h"

namespace rs {
// The same command with the settings that turn its buffering off. One that can't be started is returned unchanged.
io::ChildSpec line_buffered(io::ChildSpec command);
}  // namespace rs
