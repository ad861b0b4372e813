// Implements SourceLibrary and Upstream with SQL statements and replication commands.
#pragma once
#include <functional>
#include <memory>
#include <utility>

#include "connectors/postgres/source/upstream.h"
#include "connectors/postgres/sql_connection.h"

namespace rs::postgres {
class SqlSourceLibrary final : public SourceLibrary {
 public:
  using Connect = std::function<std::unique_ptr<ReadingConnection>()>;  // Any thread may call it.
  explicit SqlSourceLibrary(Connect connect) : connect_(std::move(connect)) {}

  StatusOr<Description> describe(const Subscription& wanted) override;
  std::unique_ptr<Upstream> open(const Subscription& subscription) override;
  Status unsubscribe(const Subscription& subscription) override;

 private:
  const Connect connect_;
};
}  // namespace rs::postgres
