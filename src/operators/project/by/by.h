// by: sets the key of each line to one of its fields.
#pragma once
#include "operators/verb.h"

namespace rs {
VerbPtr by_verb(const FieldSpec& key);
}  // namespace rs
