// What the planner does for jobs that follow a pattern of PostgreSQL tables, or their events
// (docs/internals/design/postgres.md#copies).
#pragma once
#include <cstddef>

#include "connectors/capture/planned_settings.h"
#include "plan/job.h"

namespace rs {
bool is_table_pattern(const SourceAddress& source);
bool has_events(const SourceAddress& source);
bool writes_debezium(const SinkSpec& sink);

// After a pattern of tables, lets the * in the path of a directory stand for the name of each table.
void name_directories_after_tables(const SourceAddress& source, std::string* path);

// What the sink needs to be told in each row. A single table gets kTables if its sink could do without a key.
postgres::RowsFor rows_for(const JobSpec& job);
// True if the rows pass from the source to a sink that takes their table and their key from each of them.
bool writes_described_rows(const JobSpec& job);

Status check_capture(const JobSpec& job);  // Refuses what cannot be combined with patterns, events or format=debezium.
}  // namespace rs
