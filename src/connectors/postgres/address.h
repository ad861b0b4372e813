// The path of a URL, [DATABASE/][SCHEMA.]TABLE, and the stored form of a Placement
// (docs/internals/formats/postgres.md).
#pragma once
#include <string>
#include <string_view>

#include "connectors/postgres/database.h"

namespace rs::postgres {
struct TablePath {
  std::string database;
  TableName table;
};
StatusOr<TablePath> parse_table_path(std::string_view path);  // Errors: kBadUrl.

std::string encode_placement(const Placement& placement);
StatusOr<Placement> decode_placement(std::string_view bytes);  // Errors: kStateDamaged.
}  // namespace rs::postgres
