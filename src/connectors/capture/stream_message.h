// The changes that a server reports, with each value as the text that PostgreSQL has for it. The source of MySQL
// translates its log into these.
#pragma once
#include <cstdint>
#include <string_view>
#include <vector>

namespace rs::postgres {
using Lsn = uint64_t;  // A place in PostgreSQL's log, or the number of a transaction of MySQL. Zero stands for none.

// The server counts the microseconds of a commit from the year 2000.
constexpr int64_t unix_micros(uint64_t time) { return static_cast<int64_t>(time + 946'684'800'000'000); }

struct Cell {
  enum class Kind : uint8_t { kNull, kText, kUnchanged };  // The server omits a large value that an update has kept.
  Kind kind = Kind::kNull;
  std::string_view text = {};
  bool operator==(const Cell&) const = default;
};
using Cells = std::vector<Cell>;

struct StreamMessage {
  enum class Kind : uint8_t {
    kKeepalive,
    kBegin,
    kCommit,
    kRelation,
    kInsert,
    kUpdate,
    kDelete,
    kTruncate,
    kMessage,
    kOther
  };
  struct Column {
    std::string_view name = {};
    uint32_t type = 0;
    int32_t modifier = -1;
    bool is_identity = false;  // It belongs to the replica identity.
    bool operator==(const Column&) const = default;
  };
  Kind kind = Kind::kOther;
  // kKeepalive: all transactions that commit before it have been sent. kBegin: where the commit record of the
  // transaction begins. kCommit: where that record ends. kMessage: where its own record ends. A change: where its
  // record begins.
  Lsn lsn = 0;
  std::vector<uint32_t> tables = {};           // Their OIDs. Only kTruncate may have several.
  std::vector<Column> columns = {};            // Of kRelation.
  Cells old_row = {}, new_row = {};            // An old row may be absent, or have nulls outside the key.
  uint64_t time = 0;                           // Of kBegin: when the transaction was committed, in microseconds.
  uint32_t transaction = 0;                    // Of kBegin: its id.
  bool has_full_identity = false;              // Of kRelation, and of a change whose old row has all columns.
  std::string_view schema = {}, name = {};     // Of kRelation.
  std::string_view prefix = {}, content = {};  // Of kMessage, which pg_logical_emit_message() has written.
  bool operator==(const StreamMessage&) const = default;
};
}  // namespace rs::postgres
