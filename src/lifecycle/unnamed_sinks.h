// Finds the views and sinks that an update does not name, and whose history it must therefore keep. Pure.
#pragma once

#include <cstddef>
#include <set>

#include "plan/job.h"

namespace rs {

// Returns their places in after.sinks(). A script names those whose own statements differ in more than spacing, case
// and comments. A job in verbs names those before which a stage differs. Both jobs have their sinks as typed.
std::set<size_t> unnamed_sinks(const JobSpec& before, const JobSpec& after);

}  // namespace rs
