// The names that users give to jobs. A name is accepted wherever a job id is, so the two must never look alike.
#pragma once
#include <string_view>

#include "base/status.h"

namespace rs {
bool looks_like_job_id(std::string_view text);

// A name has 1 to 64 letters, digits, dots, dashes and underscores, and starts with a letter or a digit. Ids ("j12")
// and the actions that commands accept in place of a job ("ls", "rm", "kill") are reserved. Fails with kBadValue.
Status check_job_name(std::string_view name);
}  // namespace rs
