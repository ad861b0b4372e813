// Implements the library and the upstream of the source with SQL statements and the command that sends the log.
#pragma once
#include <memory>
#include <utility>

#include "connectors/mysql/session.h"
#include "connectors/mysql/upstream.h"

namespace rs::mysql {
class SqlLibrary final : public LogLibrary {
 public:
  explicit SqlLibrary(Dial dial) : dial_(std::move(dial)) {}

  StatusOr<postgres::Description> describe(const Subscription& wanted) override;  // See describe.cc.
  std::unique_ptr<Snapshot> read(const Subscription& subscription) override;
  std::unique_ptr<Upstream> follow(const Subscription& subscription) override;

 private:
  const Dial dial_;
};
}  // namespace rs::mysql
