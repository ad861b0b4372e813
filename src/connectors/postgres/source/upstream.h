// What a source does in a PostgreSQL database. sql_upstream.h implements it in SQL, and fake_upstream.h simulates it.
// All calls block. After any error, the Upstream is destroyed, which closes its connections.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/external/connection.h"
#include "connectors/postgres/source/pgoutput.h"
#include "connectors/postgres/source/source_table.h"

namespace rs::postgres {
// The tables that a job follows in one database, or one table or query that it reads once.
struct Subscription {
  Url url;
  std::shared_ptr<const Connections> connections;
  std::vector<SourceTable> tables = {};
  std::string slot = {};      // Also the name of the publication. It is empty unless the tables are followed.
  bool is_temporary = false;  // The slot ends with the connection.
  uint64_t incarnation = 0;
  bool has_other_tables = false;  // An update has changed them, so the publication may still have the former ones.
};

struct SlotState {
  bool exists = false;
  bool is_lost = false;  // The server has removed log that the slot needs.
  Lsn confirmed = 0;     // Zero while the slot is being created.
  Lsn log_end = 0;
  uint64_t held_bytes = 0;
};

struct PublicationState {
  bool is_complete = false;  // It exists, and has all changes of exactly the job's tables.
  int64_t version = 0;       // It changes with every ALTER PUBLICATION, and is not zero if the publication exists.
};

struct Inspection {
  SlotState slot = {};
  PublicationState publication = {};
  std::vector<TableState> tables = {};
  int64_t server_start = 0;  // When the server was last started, in microseconds.
};

class Upstream {
 public:
  enum class Snapshot {
    kPlain,
    kOfNewSlot,  // Creates the publication and the slot.
    kOfNow,      // The slot exists already, and is not changed.
  };
  virtual ~Upstream() = default;
  // Also ends a session that uses the slot, unless it is of a later incarnation. Unless `publication` is null, it gives
  // the publication the tables of the subscription. That argument is its version as the job last saw it, and becomes
  // the version to expect from now on. It stays the same if somebody else has altered the publication.
  virtual Status connect(int64_t* publication) = 0;
  // Directly after a snapshot has been opened, the publication and the tables are those of the snapshot. It fails,
  // after undoing the cause, if the job hinders the writers of the server. Without a slot, the result is empty.
  // File::is_empty is set only for attached partitions that are new since `known`, which has an entry for each table.
  virtual StatusOr<Inspection> inspect(std::span<const TableVersion> known) = 0;
  // Begins a read-only transaction. Unless it is kPlain, it sees exactly the commits before the returned place.
  // Returns nothing while the server waits for other transactions to end, and is then called again.
  virtual StatusOr<std::optional<Lsn>> open_snapshot(Snapshot kind) = 0;
  // Begins to send the rows of the snapshot, in the order of their key. If `after` is not empty, it is a key to skip
  // to.
  virtual Status start_copy(size_t table, const std::vector<std::string>& after) = 0;
  // Ends the snapshot, and begins to send the transactions that commit at or after `from`. The server silently starts
  // at the slot's confirmed place instead if that is later.
  virtual Status start_stream(Lsn from) = 0;
  // Returns the next row of the copy, an empty text at its end, or the next message of the stream. The text is valid
  // until the next call. With `waits`, it returns nothing only after about half a second of silence.
  virtual StatusOr<std::optional<std::string_view>> receive(bool waits) = 0;
  virtual Status confirm(Lsn durable) = 0;  // The server may forget the transactions before it.
};

struct Description {
  SourceTable table;
  std::string sample = {};  // See ExternalInput.
  TableState state = {};    // Of a table that is to be followed.
};

class SourceLibrary {
 public:
  virtual ~SourceLibrary() = default;
  // Completes the one table of `wanted`, and checks that it can be read, and followed if there is a slot. It changes
  // nothing on the server.
  virtual StatusOr<Description> describe(const Subscription& wanted) = 0;
  virtual std::unique_ptr<Upstream> open(const Subscription& subscription) = 0;  // Does not connect yet.
  virtual Status unsubscribe(const Subscription& subscription) = 0;              // Drops the slot and the publication.
};
}  // namespace rs::postgres
