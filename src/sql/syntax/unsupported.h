// Names what DuckDB, PostgreSQL or Flink have and this SQL lacks, with the nearest way to do it.
#pragma once
#include <string_view>

#include "base/status.h"

namespace rs::sql {
// Returns an error that names the feature at which the parser has failed, if it is known, and otherwise `error`.
Status with_named_feature(const Status& error, std::string_view script);
std::string_view advice_for_function(std::string_view lower_case);  // It is empty unless the function is known.
}  // namespace rs::sql
