// A consistent read of InnoDB. It locks no row, and keeps others only from altering the tables that it reads.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "connectors/mysql/session.h"

namespace rs::mysql {
class SqlSnapshot final : public postgres::Snapshot {
 public:
  // `watcher` is another connection to the server, which must outlive this object. If it is null, this opens one.
  SqlSnapshot(Subscription subscription, Dial dial, Session* watcher);

  StatusOr<std::optional<postgres::Lsn>> open() override;
  StatusOr<std::vector<postgres::TableState>> lock(std::span<const postgres::TableName> tables) override;
  Status start_copy(const postgres::SourceTable& table, const std::vector<std::string>& after) override;
  StatusOr<Copied> next_row(Cells* row) override;
  Status yield_locks() override;

  Session& session() { return *reader_; }  // REQUIRES: it is open.
  Status start_sample(const postgres::SourceTable& table);

 private:
  Status start(const postgres::SourceTable& table, const std::string& clauses);

  const Subscription subscription_;
  const Dial dial_;
  Session* watcher_;
  bool can_watch_ = true;
  std::unique_ptr<Session> reader_, own_watcher_;
  uint64_t reader_id_ = 0;  // Of its connection.
  std::vector<postgres::TableState> locked_;
  std::vector<SourceColumn> columns_;  // Of the rows that are being copied.
  bool is_ordered_ = false;
  std::vector<std::string> buffers_;
};

std::string from_clause(const postgres::SourceTable& table);  // It has the table, or the query.
}  // namespace rs::mysql
