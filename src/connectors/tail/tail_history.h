// Reads again what a job has read of its logs, as far as the files still exist (design.md V8). Each file is found by
// its mark, wherever it has been rotated to, and is read up to the position in that mark.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "connectors/tail/mark.h"
#include "engine/source/source.h"

namespace rs {
std::string tail_history_config(std::vector<LogMark> logs);               // The marks must include the closed files.
std::unique_ptr<Source> open_tail_history(const SourceContext& context);  // Returns null for any other config.
}  // namespace rs
