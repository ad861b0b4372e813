// Writes rows as the lines of connectors/changes.h. The server sends a value as the same text in a copy and in the
// stream, because kValueSettings fix its format. States hold these lines, so their spelling never changes.
#pragma once
#include <string>

#include "connectors/postgres/source/pgoutput.h"
#include "connectors/postgres/source/source_table.h"

namespace rs::postgres {
// The names and values of the settings that every session of a source needs.
constexpr const char* kValueSettings[][2] = {
    {"DateStyle", "ISO, YMD"},   {"TimeZone", "UTC"},     {"IntervalStyle", "postgres"},
    {"extra_float_digits", "1"}, {"bytea_output", "hex"}, {"lc_monetary", "C"},
};

// Each of these appends to `out`. REQUIRES: the row has a cell for each column.
void put_row_object(const SourceTable& table, const Cells& row, std::string* out);
void put_row_line(const SourceTable& table, const Cells& row, std::string* out);  // With its key, if the table has one.
void put_deletion_line(const SourceTable& table, const Cells& row, std::string* out);

std::string source_schema(const SourceTable& table);  // See format/data_type.h.
}  // namespace rs::postgres
