// Spells the values of MySQL as the shared code of the sources expects them. A copy and the log both end here, so that
// a row has the same text from either. States hold these texts, so they never change. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "connectors/capture/stream_message.h"
#include "connectors/mysql/column_types.h"

namespace rs::mysql {
using postgres::Cell;
using postgres::Cells;

// The result of each function refers to its text or to *buffer.
inline Cell cell_of(std::string_view text) { return {Cell::Kind::kText, text}; }
Cell spell_float(float value, std::string* buffer);
Cell spell_double(double value, std::string* buffer);
Cell spell_bits(const SourceColumn& column, uint64_t bits, std::string* buffer);

// Takes a value as the server prints the result of selected(). A date that does not exist, such as 0000-00-00, is null.
Cell spell_printed(const SourceColumn& column, std::string_view text, std::string* buffer);
std::string selected(const SourceColumn& column);  // The expression that reads all of the column's value.

std::string quoted_name(std::string_view name);
std::string quoted_table(const postgres::TableName& table);
std::string text_literal(std::string_view text);                               // It does not depend on sql_mode.
std::string key_literal(const SourceColumn& column, const std::string& text);  // The inverse of spell_printed().
}  // namespace rs::mysql
