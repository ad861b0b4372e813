// Finds the records of a table in a log or a stream, where reading may begin at any record and a writer may have left
// one unfinished. Unlike RecordScanner, it keeps no state between records, and joins only lines that form a whole one.
#pragma once
#include <string_view>

#include "format/table/dialect.h"

namespace rs {
constexpr size_t kLiveRecordBytes = size_t{512} << 10;  // Lines that are still no record after so many stay apart.

// Returns the size of the complete records and stray lines at the start of `text`. Unless `ended`, lines that more text
// could turn into a record are not complete. `out` is null, or holds the same bytes as `text` and may be its own
// memory. There each record becomes one line, and the brackets and commas around records of JSON become spaces.
// A text that is cut after any line of the result and has `ended` gives the same lines, as a replay requires (E3).
size_t join_live_records(const RecordLayout& layout, std::string_view text, bool ended, char* out);
}  // namespace rs
