// The steps that the planner puts before sinks that share a transaction. Nobody types them.
#pragma once
#include <string>
#include <vector>

#include "operators/descriptor.h"

namespace rs {
VerbPtr table_place_verb(std::string prefix);                 // Puts the prefix before each line.
const std::string* table_place_of(const OperatorSpec& spec);  // Returns that prefix, or null for another operator.
VerbPtr no_lines_verb();                                      // Drops all lines.

std::vector<VerbDecoder> table_place_decoders();
}  // namespace rs
