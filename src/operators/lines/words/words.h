// words: makes each word a line, which is also its key.
#pragma once
#include "operators/verb.h"

namespace rs {
VerbPtr words_verb();
}  // namespace rs
