// What the expressions of a statement mean (docs/internals/design/sql.md#postgresqls-dialect).
#pragma once
#include <cstdint>

#include "format/data_type.h"

namespace rs::sql {
enum class Dialect : uint8_t {
  kScripts,   // That of DuckDB.
  kPostgres,  // It differs from that by the table in sql/postgres/differences.cc.
};

// PostgreSQL tells jsonb from json, and character(n) from text. The rows of a job do not, so only the compiler marks
// these types. It uses their scale, which the notation of a type omits.
inline DataType jsonb_type() { return {.kind = DataType::Kind::kJson, .scale = 1}; }
inline bool is_jsonb(const DataType& type) { return type.kind == DataType::Kind::kJson && type.scale > 0; }
inline DataType padded_text_type() { return {.kind = DataType::Kind::kText, .scale = 1}; }
inline bool is_padded_text(const DataType& type) { return type.kind == DataType::Kind::kText && type.scale > 0; }
}  // namespace rs::sql
