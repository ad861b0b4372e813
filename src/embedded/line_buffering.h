// Makes a program behind a live source pass on each line at once
// (docs/internals/design/programs.md#whole-stream-programs). Its stdout stays a pipe, so it adds no colours or other
// decoration for a terminal.
#pragma once
#include "io/child.h"

namespace rs {
// The same command with the settings that turn its buffering off. One that can't be started is returned unchanged.
io::ChildSpec line_buffered(io::ChildSpec command);

// True if line_buffered() has made mawk interactive. It then drops the rest of a line after a NUL byte, and joins the
// next line to it.
bool garbles_nul_bytes(const io::ChildSpec& command, const io::ChildSpec& buffered);
}  // namespace rs
