// The connection of a backend to the source task of its job, which applies commits. It belongs to one thread.
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "connectors/table/commit.h"
#include "io/real/socket.h"
#include "serve/database.h"

namespace rs::serve {
// Its functions wait until the database's time for the statement has ended.
class CommitLink {
 public:
  explicit CommitLink(Database* database) : database_(*database) {}

  // A connection reaches only one incarnation of the task. A catalog that is read afterwards therefore lacks any table
  // that an earlier layout has dropped, although the task may have a new one with the same name.
  Status connect();
  // W3: it sends the commit again over each new connection, for as long as `has_same_tables` is true. The reply is
  // never in doubt. REQUIRES: connect() has succeeded. Errors: kCommitInDoubt.
  StatusOr<table::CommitReply> commit(table::Commit commit, const std::function<StatusOr<bool>()>& has_same_tables);

 private:
  std::optional<table::CommitAddress> read_address() const;
  void dial();
  std::optional<table::CommitReply> take_events(uint64_t id, int64_t wait_ms);

  Database& database_;
  std::optional<std::pair<io::Socket, io::Socket>> wakes_;  // The network's thread sends a byte for its events.
  table::CommitAddress address_;
  std::unique_ptr<io::Network> network_;  // It is null unless a connection is open, or being opened.
  io::ConnectionId connection_;
  bool is_connected_ = false;
};
}  // namespace rs::serve
