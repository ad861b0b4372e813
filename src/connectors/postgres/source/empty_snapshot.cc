#include "connectors/postgres/source/empty_snapshot.h"

#include <algorithm>
#include <utility>

#include "connectors/capture/table_copier.h"

namespace rs::postgres {
namespace {
class EmptySnapshot final : public Snapshot {
 public:
  EmptySnapshot(Lsn lsn, std::vector<TableState> states) : lsn_(lsn), states_(std::move(states)) {}
  StatusOr<std::optional<Lsn>> open() override { return std::optional(lsn_); }
  StatusOr<std::vector<TableState>> lock(std::span<const TableName>) override { return states_; }
  Status start_copy(const SourceTable&, const std::vector<std::string>&) override { return Ok(); }
  StatusOr<Copied> next_row(Cells*) override { return Copied::kEnd; }
  Status yield_locks() override { return Ok(); }

 private:
  const Lsn lsn_;
  const std::vector<TableState> states_;
};
}  // namespace

StatusOr<std::unique_ptr<Snapshot>> snapshot_without_rows(const FollowedTables& tables, Upstream* upstream) {
  std::vector<TableState> states;
  for (const TableName& name : tables_to_copy(tables))
    if (const TableState* const state = tables.state_of(name)) states.push_back(*state);
  std::ranges::sort(states, {}, &TableState::name);
  RS_ASSIGN_OR_RETURN(lsn, upstream->place_without_rows(states));
  return lsn == 0 ? nullptr : std::make_unique<EmptySnapshot>(lsn, std::move(states));
}
}  // namespace rs::postgres
