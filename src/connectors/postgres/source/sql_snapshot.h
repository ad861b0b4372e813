// Implements Snapshot in SQL.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/postgres/source/source_catalog.h"
#include "connectors/postgres/source/source_link.h"

namespace rs::postgres {
class SqlSnapshot final : public Snapshot {
 public:
  // What the snapshot of followed tables borrows from its Upstream.
  struct Links {
    SourceLink* watcher = nullptr;  // An idle session.
    // Unless it is null, it creates the subscription's slot with this command. Otherwise a temporary slot is used.
    SourceLink* creator = nullptr;
    std::string command = {};
  };
  // Without a watcher, it is an ordinary transaction.
  SqlSnapshot(Subscription subscription, NewConnection connection, Links links);

  StatusOr<std::optional<Lsn>> open() override;
  StatusOr<std::vector<TableState>> lock(std::span<const TableName> tables) override;
  Status start_copy(const SourceTable& table, const std::vector<std::string>& after) override;
  StatusOr<Copied> next_row(Cells* row) override;
  Status yield_locks() override;

  SqlSession& session() { return reader_.sql; }
  // Like start_copy(), but only for the first rows, and without lock().
  Status start_sample(const SourceTable& table, const TableState& state);

 private:
  Status create_slot();
  Status begin(const std::string& exported);
  Status copy(const SourceTable& table, const std::vector<std::string>& after, const char* limit);
  Status status_of_copy(const std::optional<SqlError>& error) const;
  Status cancel_if_awaited(SourceLink* watcher) const;

  const Subscription subscription_;
  const NewConnection connection_;
  Links links_;
  SourceLink reader_;
  std::optional<SourceLink> second_;  // It has the temporary slot, or watches an ordinary transaction.
  std::vector<TableState> locked_;
  std::string copied_;       // It names the table whose rows are being sent.
  uint32_t reader_pid_ = 0;  // It is zero until the transaction has begun.
  bool is_creating_slot_ = false, awaits_first_row_ = false, can_watch_ = true;
  size_t width_ = 0;  // Of the rows that are being copied. It is zero if the caller has named no columns.
  std::string buffer_;
};
}  // namespace rs::postgres
