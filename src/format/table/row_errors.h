// The refusals of a row of a csv: or json: source. Each names the option that accepts such rows.
#pragma once
#include <string_view>

#include "base/status.h"

namespace rs {
Status broken_quotes(std::string_view row);                                  // kBrokenCsv
Status wrong_row_width(std::string_view row, size_t cells, size_t columns);  // kRowWidth
Status incomplete_object(std::string_view line);                             // kBrokenJson
}  // namespace rs
