#include "plan/sample/generated_table.h"

#include <utility>

#include "connectors/sample/sample.h"
#include "connectors/table/table.h"
#include "plan/sample/recognize.h"

namespace rs {
StatusOr<SourceTable> recognize_generated(const JobSpec& job) {
  TableSample rows;
  std::vector<std::string> key;
  if (table::is_written(job.source)) {
    RS_ASSIGN_OR_RETURN(written, table::definition_of(job.source));
    rows.schema = schema_text(written.columns);
    for (const uint32_t place : written.key) key.push_back(written.columns.children[place].name);
  } else {
    rows = {.text = sample::first_events(job.source, sample::kEventBytes), .schema = sample::schema_of(job.source)};
  }
  RS_ASSIGN_OR_RETURN(table, recognize_table(job, 1, [&rows](size_t) { return rows; }));
  table.schema = rows.schema.value();
  table.unique = std::move(key);
  table.names.clear();
  const DataType columns = parse_schema(table.schema).value();
  for (const DataType& column : columns.children) table.names.push_back(column.name);
  table.has_all_names = true;
  return std::move(table);
}
}  // namespace rs
