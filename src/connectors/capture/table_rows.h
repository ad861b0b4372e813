// Reads a whole PostgreSQL table or query at once, for `lookup`.
#pragma once
#include <cstddef>
#include <string>

#include "connectors/external/external.h"

namespace rs::postgres {
// Returns a JSON object on a line for each row, with the values spelled as the source spells them. It blocks. Errors:
// kLookupTable if the lines exceed `most_bytes` or the source has changes=, and those of resolving the source.
// If the source has the setting kWithTypes, the lines follow their schema, which is written by put_string().
StatusOr<std::string> read_table_rows(const SourceAddress& source, const ExternalAccess& access, size_t most_bytes);
}  // namespace rs::postgres
