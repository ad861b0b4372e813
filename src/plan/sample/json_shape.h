// Whether the records of one JSON file are lines, and which names they have.
#pragma once
#include "format/table/json_records.h"
#include "plan/sample/recognize.h"

namespace rs {
struct JsonRules {
  bool former = false;  // Find exactly what the releases before rows found.
  bool live = false;    // Each record has to be a line.
  char comment = '\0';
};

struct JsonShape {
  RecordLayout layout;
  const char* description = "JSON Lines";
  std::set<std::string> paths = {};  // Those of this sample alone.
};
// The sample starts at its first byte that is not white space. Errors: kBrokenJson for a truncated array.
StatusOr<JsonShape> find_json_shape(const TableSample& sample, const JsonRules& rules, JsonNames* names);
// Returns the members whose numbers in the sample could all be dates, such as 46082 or 260301.
std::vector<std::string> members_with_numeric_dates(const TableSample& sample);
}  // namespace rs
