// What a source does on a MySQL server whose tables it follows. sql_library.h implements it, and fake_server.h
// simulates it. All calls block. After any error, the object is destroyed, which closes its connections.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "connectors/capture/fetcher.h"
#include "connectors/mysql/log/log_decoder.h"

namespace rs::mysql {
using postgres::Snapshot;
using postgres::SourceTable;
using postgres::Subscription;
using postgres::TableState;

// A server logs a transaction and sends it, then makes it visible, and then adds it to `executed`.
struct LogState {
  GtidSet executed = {};
  GtidSet committing = {};  // Those that it has begun to commit.
  GtidSet purged = {};      // Those that the log no longer has.
  LogPlace end = {};
  std::string server_uuid = {};
  uint64_t micros = 0;  // The server's clock, since 1970.
  bool is_read_only = false;
  bool folds_names = false;  // It has the names of tables in lower case.
};

class Upstream {
 public:
  virtual ~Upstream() = default;
  // The first call connects. Errors: kTableChanged, if the server has lost a setting or a privilege that the job needs.
  virtual StatusOr<LogState> log_state() = 0;
  // Returns the tables that an input matches, in the order of their names.
  virtual StatusOr<std::vector<TableState>> tables() = 0;
  // Returns false if the server has not executed all of these within about two seconds.
  virtual StatusOr<bool> await_executed(const GtidSet& gtids) = 0;
  // The server cannot tell which transactions it sees, so its open() returns zero. It must not outlive this object.
  virtual std::unique_ptr<Snapshot> snapshot() = 0;
  // Begins to send all other transactions. The generations of relations will be above the given one.
  virtual Status start_stream(const GtidSet& skipped, uint64_t generation) = 0;
  // Returns the next entry, which is valid until the next call, or null. With `waits`, it returns null only after about
  // half a second of silence. Errors: kSourceVanished.
  virtual StatusOr<const LogEntry*> receive(bool waits) = 0;
};

class LogLibrary : public postgres::SourceLibrary {
 public:
  virtual std::unique_ptr<Upstream> follow(const Subscription& subscription) = 0;  // It does not connect yet.
  std::unique_ptr<postgres::Fetcher> make_fetcher(Subscription subscription, postgres::ReadPosition position,
                                                  size_t batch_bytes) final;
  // A job keeps nothing on the server.
  Status unsubscribe(const Subscription&) final { return Ok(); }
  StatusOr<uint64_t> held_bytes(const Subscription&) final { return 0; }
};
}  // namespace rs::mysql
