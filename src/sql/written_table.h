// A table that has no source, so that clients write its rows. Pure.
#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "base/status.h"
#include "connectors/table/table.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
struct WrittenTable {
  struct Column {
    std::string type;            // As a cast names it. A text has no length here, because a cast would cut its values.
    size_t most_characters = 0;  // Of a varchar(n).
    bool is_required = false;
    std::string default_value = {};  // An expression, or nothing.
    bool has_watermark = false;
  };
  table::Definition definition;
  std::vector<Column> columns = {};  // One for each of the definition.
};

// REQUIRES: statement.is_written. An error has its offset (rows/expr/caret.h).
StatusOr<WrittenTable> written_table(const Statement& statement);
}  // namespace rs::sql
