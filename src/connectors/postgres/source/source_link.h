// One connection of a source to its server.
#pragma once
#include <functional>
#include <memory>

#include "connectors/postgres/source/upstream.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
using NewConnection = std::function<std::unique_ptr<ReadingConnection>()>;  // Any thread may call it.
constexpr int64_t kReceiveNs = 500'000'000;                                 // See Upstream::receive().

class SourceLink {
  const Target target_;
  const Rules& rules_;
  const bool follows_, replicates_;
  std::unique_ptr<ReadingConnection> unowned_;  // Until `sql` takes it.

 public:
  SourceLink(const Subscription& subscription, const NewConnection& connection, bool replicates);
  SourceLink(const SourceLink&) = delete;
  SourceLink& operator=(const SourceLink&) = delete;

  Status connect();  // It applies the settings of a source to the session.
  // Applies them to the open transaction only, so that a pooler can stand between a finite source and its server.
  Status set_for_transaction();
  StatusOr<uint32_t> process_id();

  ReadingConnection& wire;
  SqlSession sql;
};

std::string reader_name(uint64_t incarnation);  // The application_name of a session that replicates.
}  // namespace rs::postgres
