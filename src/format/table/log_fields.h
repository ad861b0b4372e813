// Logs that name their columns in a comment: W3C's extended format, which IIS and CloudFront write, and that of Zeek.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "format/table/dialect.h"

namespace rs {
constexpr CsvDialect kLogDialect = {'\t', '\0'};

// The names in a line that starts with "#Fields:", or with "#fields" and a tab. Any other line has none.
std::vector<std::string> declared_fields(std::string_view line);

// Sets *out to the row with a tab for each run of spaces between its cells. A row that already has a tab is unchanged.
// Double quotes keep a cell together unless the row has `width` cells only without that: IIS does not escape them.
void separate_by_tabs(std::string_view row, size_t width, std::string* out);
}  // namespace rs
