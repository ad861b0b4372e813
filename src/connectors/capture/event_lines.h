// Writes the rows of changes=events (docs/connectors/postgres-source.md).
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "connectors/capture/change_writer.h"

namespace rs::postgres {
// With RowsFor::kDebezium, an event ends with this member. It is the place of the change's own record, or its GTID.
constexpr char kRecordMember[] = "#record";

struct Event {
  std::string_view operation;
  ChangePlace place = {};
  Lsn record = 0;
  const Cells *old_row = nullptr, *new_row = nullptr;  // Each has a cell for each column. An omitted one is absent.
};

// Appends the events of one table to a text. Without a table, it writes logical messages.
class EventLines {
 public:
  EventLines(SourceTable table, RowsFor rows_for, const Rules& rules);
  const SourceTable& table() const { return table_; }
  void put(const Event& event, std::string* out);
  // The last column whose array has lost its bounds or its dimensions, which Debezium's format lacks. It may be empty.
  const std::string& flattened_column() const { return flattened_column_; }
  // Returns false if the content is absent, because the line would be longer than `most_bytes`.
  bool put_message(const StreamMessage& message, const ChangePlace& place, size_t most_bytes, std::string* out);

 private:
  void put_row(const char* member, const Cells* row, std::string* out);
  void put_key(const Cells* row, std::string* out) const;
  void put_absent(const Event& event, std::string* out) const;
  void put_place(const Event& event, std::string* out);

  SourceTable table_;
  bool is_for_debezium_;
  bool is_strict_;                    // See put_strict_cell().
  std::vector<std::string> remarks_;  // The entries of `absent` that follow those for omitted values.
  std::string start_, names_of_table_, flattened_column_;
  std::vector<std::string> names_;  // Of the columns, as JSON with a colon.
  uint64_t time_ = 0;
  std::string time_text_ = "null";  // It spells time_.
};

// True for the line of a `truncate` or a `reset`, which concerns all rows of its table.
inline bool empties_table(std::string_view event) {
  return event.starts_with(R"({"op":"truncate")") || event.starts_with(R"({"op":"reset")");
}

std::string event_schema(const SourceTable& input);  // See format/data_type.h.
}  // namespace rs::postgres
