// MySQL cannot tell which transactions a snapshot sees: all that were executed before it began, and some of those that
// were logged until a moment later. This replaces the rows that the latter have changed with their last images from the
// log, so that a copy shows the tables at a known place (docs/internals/design/mysql.md).
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/mysql/upstream.h"

namespace rs::mysql {
class ExactSnapshot final : public Snapshot {
 public:
  explicit ExactSnapshot(std::unique_ptr<Snapshot> inexact) : inexact_(std::move(inexact)) {}

  StatusOr<std::optional<postgres::Lsn>> open() override { return inexact_->open(); }
  StatusOr<std::vector<TableState>> lock(std::span<const TableName> tables) override;
  Status start_copy(const SourceTable& table, const std::vector<std::string>& after) override;
  StatusOr<postgres::Copied> next_row(Cells* row) override;  // Errors: kTableChanged, for a key that is null.
  Status yield_locks() override { return inexact_->yield_locks(); }

  // Takes a change that the snapshot may lack, in the order of the log. Returns false if the snapshot is of no use,
  // because the table has had other columns, or because the changes need too much memory.
  bool add_change(const Relation& relation, const postgres::StreamMessage& change);

 private:
  using Row = std::vector<std::optional<std::string>>;
  struct RecentRows {
    std::vector<std::string> columns = {};
    std::vector<uint32_t> key = {};                       // Indexes into `columns`, in ascending order.
    std::map<std::string, std::optional<Row>> rows = {};  // By their keys. A deleted row has no value.
  };
  StatusOr<postgres::Copied> checked(postgres::Copied copied, const Cells& row) const;

  const std::unique_ptr<Snapshot> inexact_;
  std::map<TableName, RecentRows> recent_;
  size_t bytes_ = 0;

  // These belong to the table that is being copied.
  SourceTable table_;
  const RecentRows* of_table_ = nullptr;
  std::map<std::string, std::optional<Row>>::const_iterator unsent_;
  std::vector<size_t> places_;  // Of its columns among those of the recent rows.
  std::vector<uint32_t> key_;   // Indexes into its columns, in the order of RecentRows::key.
};
}  // namespace rs::mysql
