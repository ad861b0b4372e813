#include "plan/sample/generated_table.h"

#include <utility>

#include "connectors/sample/sample.h"
#include "plan/sample/recognize.h"

namespace rs {
StatusOr<SourceTable> recognize_generated(const JobSpec& job) {
  const TableSample events{.text = sample::first_events(job.source, sample::kEventBytes),
                           .schema = sample::schema_of(job.source)};
  RS_ASSIGN_OR_RETURN(table, recognize_table(job, 1, [&events](size_t) { return events; }));
  table.schema = events.schema.value();
  table.names.clear();
  const DataType columns = parse_schema(table.schema).value();
  for (const DataType& column : columns.children) table.names.push_back(column.name);
  table.has_all_names = true;
  return std::move(table);
}
}  // namespace rs
