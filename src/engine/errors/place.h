// Errors get their place from whoever feeds the operators, which see batches.
#pragma once
#include <string>

#include "base/status.h"
#include "engine/task/chunk.h"

namespace rs {
// The error with its place, unless it has one, or is none that people know.
Status placed(const Status& error, const std::string& where);

std::string place_text(const InputPlace& place);  // "a.txt byte 17", or "a.txt from byte 17"
}  // namespace rs
