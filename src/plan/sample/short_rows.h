// With ragged=short, rows may lack their last cells, but a row with extra cells is a bad line. A ragged SourceTable of
// CSV records this in `has_all_names`, since none of its cells lacks a name.
#pragma once
#include "plan/sample/table.h"

namespace rs {
constexpr char kShortRows[] = "short";

inline bool has_only_short_rows(const TableWords& options) {
  const auto ragged = options.find("ragged");
  return ragged != options.end() && ragged->second == kShortRows;
}
}  // namespace rs
