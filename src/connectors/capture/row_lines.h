// Writes rows as the lines of connectors/changes.h. The server sends a value as the same text in a copy and in the
// stream, because kValueSettings fix its format. States hold these lines, so their spelling never changes.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/capture/source_table.h"
#include "connectors/capture/stream_message.h"
#include "format/data_type.h"

namespace rs::postgres {
// The names and values of the settings that every session of a source needs.
constexpr const char* kValueSettings[][2] = {
    {"DateStyle", "ISO, YMD"},   {"TimeZone", "UTC"},     {"IntervalStyle", "postgres"},
    {"extra_float_digits", "1"}, {"bytea_output", "hex"}, {"array_nulls", "on"},
};

// Each of these appends to `out`. REQUIRES: the row has a cell for each column.
void put_cell(const SourceTable& table, size_t column, const Cell& cell, std::string* out);  // If omitted, it is null.
void put_row_object(const SourceTable& table, const Cells& row, std::string* out);
void put_row_line(const SourceTable& table, const Cells& row, std::string* out);  // Of a table that is read once.

// The same as put_cell(), for an event. Strict JSON has no NaN, no infinities, and one null. These numbers therefore
// become strings, and the paths of the nulls that are JSON's are returned, such as "" or "[2]".
std::vector<std::string> put_strict_cell(const SourceTable& table, size_t column, const Cell& cell, std::string* out);

// The same, but an array becomes a plain list of its elements. Returns false if that loses its bounds or its
// dimensions.
bool put_flat_cell(const SourceTable& table, size_t column, const Cell& cell, std::string* out);
// Returns the elements of the server's text of an array, from all its dimensions.
std::vector<std::optional<std::string>> array_elements(std::string_view text, char delimiter);

// Writes the changes of one followed table.
class RowLines {
 public:
  // `member` precedes the columns of each row, unless it is empty. With `shares_input`, keys begin with key_prefix().
  // For `has_json_texts`, see described_rows.h.
  RowLines(SourceTable table, std::string member, bool shares_input, bool has_json_texts = false);
  const SourceTable& table() const { return table_; }
  const std::string& key_prefix() const { return key_prefix_; }

  void put_row(const Cells& row, std::string* out);  // A value that the server has omitted stays as it was.
  void put_deletion(const Cells& row, std::string* out);
  void put_table_mark(std::string* out) const;  // See described_rows.h.
  void put_extension_mark(std::string* out) const;

 private:
  void put_key(const Cells& row, std::string* out);
  void put_value(const Cells& row, std::string* out) const;

  SourceTable table_;
  std::string member_, key_prefix_, key_;
  std::vector<std::string> names_;  // Of the columns, as JSON with a colon.
  bool has_json_texts_;
};

DataType type_of_column(const SourceColumn& column, bool has_types);
DataType row_type_of(const SourceTable& table);
inline std::string source_schema(const SourceTable& table) { return schema_text(row_type_of(table)); }
}  // namespace rs::postgres
