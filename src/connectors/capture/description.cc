#include "connectors/capture/description.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/capture/event_lines.h"
#include "connectors/capture/row_lines.h"
#include "connectors/capture/table_review.h"
#include "connectors/postgres/described_rows.h"

namespace rs::postgres {
Status check_exceptions(const SourceTable& pattern) {
  for (const std::string& exception : pattern.capture.exceptions) {
    const size_t dot = exception.find('.');
    if (dot != std::string::npos && matches_pattern(exception.substr(0, dot), pattern.name.schema))
      return make_error(ErrorId::kBadValue, "except= expects the pattern's tables without their schema",
                        {{"next", "write it like except=" + exception.substr(dot + 1)}});
  }
  return Ok();
}

void take_columns(const TableState& state, SourceTable* table) {
  const SourceTable whole = whole_table(*table, state);
  table->columns = whole.columns;
  table->oid = whole.oid;
  table->key = whole.key;
  table->is_partitioned = whole.is_partitioned;
  for (const TableState::Column& column : state.columns)
    if (column.is_generated && is_read(*table, column)) table->generated_columns.push_back(column.name);
  table->capture.fills_values = std::ranges::any_of(
      state.files, [](const TableState::File& file) { return file.has_large_values && file.identity != 'f'; });
  if (table->capture.rows_for == RowsFor::kTables && !table->key.empty()) table->capture.rows_for = RowsFor::kAnySink;
}

// A query may be expensive, so it is not run.
Status take_sample(Snapshot* snapshot, const std::function<Status(const SourceTable&)>& start, const Rules& rules,
                   Description* found) {
  constexpr size_t kSampleBytes = 64u << 10;
  const Capture& capture = found->table.capture;
  const SourceTable table = capture.is_pattern ? whole_table(found->table, found->state) : found->table;
  if (capture.is_pattern && !capture.has_events) {
    found->sample = absl::StrCat("{\"value\":{\"", kTableMember, "\":\"\"}}\n");
    return Ok();
  }
  EventLines events(table, capture.rows_for, rules);
  const auto line_of = [&](const Cells& row) {
    std::string line;
    capture.has_events ? events.put({.operation = "copy", .new_row = &row}, &line) : put_row_line(table, row, &line);
    return line;
  };
  const bool is_read = table.query.empty() && !capture.skips_copy;
  if (is_read) RS_RETURN_IF_ERROR(start(table));
  for (Cells cells; is_read;) {
    RS_ASSIGN_OR_RETURN(copied, snapshot->next_row(&cells));
    if (copied == Copied::kNothing) continue;
    if (copied == Copied::kEnd) break;
    const std::string line = line_of(cells);
    if (found->sample.size() + line.size() > kSampleBytes) break;
    found->sample += line;
  }
  if (found->sample.empty()) found->sample = line_of(Cells(table.columns.size()));
  return Ok();
}
}  // namespace rs::postgres
