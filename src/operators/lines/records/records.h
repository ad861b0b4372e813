// The step that the planner puts before the sink of a job whose source has multiline=. Nobody types it.
#pragma once
#include "operators/verb.h"

namespace rs {
VerbPtr write_records_verb();
}  // namespace rs
