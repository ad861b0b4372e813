// Implements SourceLibrary and Upstream with SQL statements and replication commands.
#pragma once
#include <memory>
#include <utility>

#include "connectors/postgres/source/source_link.h"

namespace rs::postgres {
class SqlSourceLibrary final : public SlotLibrary {
 public:
  explicit SqlSourceLibrary(NewConnection connection) : connection_(std::move(connection)) {}

  StatusOr<Description> describe(const Subscription& wanted) override;
  std::unique_ptr<Snapshot> read(const Subscription& subscription) override;
  std::unique_ptr<Upstream> follow(const Subscription& subscription) override;
  Status unsubscribe(const Subscription& subscription) override;
  StatusOr<uint64_t> held_bytes(const Subscription& subscription) override;

 private:
  const NewConnection connection_;
};
}  // namespace rs::postgres
