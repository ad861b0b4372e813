// identity: passes each line on.
#pragma once
#include "operators/verb.h"

namespace rs {
VerbPtr identity_verb();
}  // namespace rs
