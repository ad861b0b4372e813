// The setting changes= of sources and sinks, and the lines in which connectors exchange changes with a job
// (docs/internals/formats/changes.md).
#pragma once
#include <cstdint>
#include <span>
#include <string_view>

#include "connectors/connector.h"
#include "format/change_lines.h"

namespace rs {
enum class ChangeFormat : uint8_t {
  kNone,
  kEvents,    // Each row describes a change of a table of a database. These rows are only appended.
  kWeights,   // Each row has the column `weight`, which is negative in a deletion.
  kUpserts,   // A row replaces the one with the same key. It is written changes=upserts or changes=on.
  kDebezium,  // The same, in Debezium's envelope. Only a source has it.
};
ChangeFormat change_format_of(const Settings& settings);
bool has_changing_rows(const SourceAddress& source);  // True if it replaces or deletes rows.

// With history=on, this column is 1 in a row that was inserted or updated, and -1 in one that was deleted.
constexpr const char* kHistoryColumn = "__change";
// True for history=timed. It adds the column kDeletionTimeColumn, and the messages of deletions have a member `time`.
bool has_deletion_times(const Settings& settings);

// Every source and every sink takes these settings, besides those of its connector.
std::span<const Setting> change_settings(bool of_sink);

// True if the lines of the source are messages: {"key":TEXT,"value":ROW}, with null for a deleted row.
bool has_change_messages(const SourceAddress& source);
}  // namespace rs
