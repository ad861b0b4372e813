// Finds out what a statement in the binary log may have done to the rows of tables. Where it cannot tell, it assumes
// the most. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/postgres/table.h"

namespace rs::mysql {
struct Statement {
  enum class Kind : uint8_t {
    kHarmless,
    kBegin,
    kCommit,
    kRollback,  // It undoes changes that the log has. The server logs it only beside a table without transactions.
    kXaBegin,
    kXaCommit,  // Of a transaction that was prepared earlier.
    kUnknown,   // It may have changed any table, also through a trigger.
    kCreate,    // Its table is new and empty.
    kTruncate,
    kReplace,  // Its tables may have other rows. A table without a name stands for all of its database.
    kRewrite,  // Any row of its table may have changed or gone.
    kAlter,    // Only the values of `columns` may have changed in its table. Columns that are null may be new.
  };
  Kind kind = Kind::kHarmless;
  std::vector<postgres::TableName> tables = {};
  std::vector<std::string> columns = {};  // In lower case.
  std::string xid = {};                   // Of kXaBegin and kXaCommit.
  bool opens_block = false;               // Rows and a commit follow it, as with CREATE TABLE ... SELECT.
  bool operator==(const Statement&) const = default;
};

// `database` is the session's default, and `sql_mode` has the bits of that setting.
Statement parse_statement(std::string_view text, std::string_view database, uint64_t sql_mode);
}  // namespace rs::mysql
