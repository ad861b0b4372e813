// Turns the events of the binary log into transactions, statements and changes of single rows. Pure.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "connectors/mysql/log/gtid_set.h"
#include "connectors/mysql/log/statement.h"
#include "connectors/mysql/log/table_map.h"

namespace rs::mysql {
// A place in the log of one server. An offset beyond 4 GiB appears lower than it is, but its file then ends.
struct LogPlace {
  uint64_t file = 0;  // The number in which the name of the file ends.
  uint64_t offset = 0;
  auto operator<=>(const LogPlace&) const = default;
};
uint64_t number_of_log_file(std::string_view name);

// Only the members that belong to its kind are set.
struct LogEntry {
  enum class Kind : uint8_t {
    kProgress,  // It only moves `place`.
    kBegin,
    kCommit,
    kStatement,
    kChange,
    kUnreadable,  // Rows have changed, and the log does not say how.
  };
  Kind kind = Kind::kProgress;
  LogPlace place = {};  // Outside a transaction, all transactions before this place have been sent.

  Gtid gtid = {};
  uint64_t commit_micros = 0;  // Since 1970, on the server that has committed it first.
  Statement statement = {};
  const Relation* relation = nullptr;  // Of kChange, and of kUnreadable unless that concerns any table.
  postgres::StreamMessage change = {};
  std::string fault = {};  // Of kUnreadable: words that follow the name of a table.
};

class LogDecoder {
 public:
  using IsWanted = std::function<bool(const TableName&)>;  // The changes of other tables are skipped.
  // The relations get generations above this one.
  LogDecoder(Charsets charsets, IsWanted is_wanted, uint64_t generation);

  // The event must stay valid until next() has returned null. REQUIRES: it has done so for the last one.
  Status add(std::string_view event);
  // Returns the next entry of the event, which is valid until the next call, or null. Errors of both: kSourceVanished.
  StatusOr<const LogEntry*> next();

 private:
  struct KnownMap {
    std::string bytes = {};
    std::optional<TableMap> map = {};  // It is missing if the table is not wanted.
  };
  bool take_event(uint8_t type, uint16_t flags, std::string_view body);
  bool take_gtid(ByteReader* in);
  bool take_tagged_gtid(ByteReader* in);
  bool take_query(ByteReader* in);
  bool take_table_map(ByteReader* in);
  bool take_rows(uint8_t type, ByteReader* in);
  bool report(LogEntry::Kind kind);
  bool report_unreadable(const Relation* relation, std::string fault);
  Status damaged() const;

  const Charsets charsets_;
  const IsWanted is_wanted_;
  uint64_t generation_;
  bool has_checksums_ = true;  // The session asks for one in the events before the first description of a file.
  bool is_in_transaction_ = false;
  bool is_in_block_ = false;      // The transaction has more than one statement.
  bool has_wanted_rows_ = false;  // So far in the transaction.
  std::map<uint64_t, KnownMap> maps_;

  LogEntry entry_;
  bool has_entry_ = false, has_commit_ = false;  // What next() has yet to return, in this order.
  const TableMap* map_ = nullptr;                // Of `rows_`.
  ByteReader rows_{""};
  RowImage old_image_, new_image_;
};
}  // namespace rs::mysql
