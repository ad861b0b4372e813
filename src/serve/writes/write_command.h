// The clauses of INSERT, UPDATE, DELETE and COPY FROM. Expressions keep their text, which queries compile. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rs::serve {
constexpr std::string_view kExcludedPrefix = "excluded ";  // A column of `excluded` has this before its name.

struct WrittenValue {
  enum class Kind : uint8_t { kDefault, kNull, kText, kNumber, kBoolean, kParameter, kExpression };
  Kind kind = Kind::kDefault;
  std::string sql = {};
  std::string text = {};  // Of a constant.
  size_t parameter = 0;   // From 1.
};

struct WriteCommand {
  enum class Kind : uint8_t { kInsert, kUpdate, kDelete, kTruncate, kCopy };
  enum class OnConflict : uint8_t { kFail, kSkip, kUpdate };
  struct Assignment {
    std::string column;
    WrittenValue value;
  };
  Kind kind = Kind::kInsert;
  std::string table = {}, alias = {};
  std::vector<std::string> columns = {};               // Those that INSERT or COPY lists.
  std::vector<std::vector<WrittenValue>> values = {};  // INSERT has either these rows or a query.
  std::string query = {};
  OnConflict on_conflict = OnConflict::kFail;
  std::vector<std::string> conflict_columns = {};
  std::string conflict_constraint = {};
  std::vector<Assignment> assignments = {};  // These and the condition belong to UPDATE, or to ON CONFLICT.
  std::string other_tables = {}, condition = {}, returning = {};

  const char* verb() const;
};

// Reads the statement that begins at *at, and advances that to its end, before any semicolon. An error has its offset
// in the text (rows/expr/caret.h). Errors: kQuery, kReadOnlyViews.
StatusOr<WriteCommand> read_write_command(std::string_view text, size_t* at);

std::string quoted_name(std::string_view name);
}  // namespace rs::serve
