// What a source asks of a database whose tables it reads or follows. All calls block. The names are those of
// PostgreSQL, and MySQL leaves out what it lacks.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/released/revision.h"
#include "connectors/capture/source_table.h"
#include "connectors/capture/stream_message.h"
#include "connectors/external/connection.h"

namespace rs::postgres {
class Fetcher;
struct ReadPosition;

// What the present plan of a job does with the rows of an input.
struct ColumnUse {
  std::set<std::string> names = {};  // The columns that it refers to.
  bool is_whole = false;             // It also passes whole rows on, so all columns show in its result.
  bool writes_only_tables = false;   // All its sinks are tables of PostgreSQL.
};

struct SourceInput {
  SourceTable table;
  ColumnUse use = {};
  bool is_dropped = false;          // An update has removed it from the job.
  bool has_deletion_times = false;  // It has history=timed.
  // An update may change the settings below.
  bool nulls_bad_values = false;                   // bad_values=null
  bool fails_over = true;                          // It lacks failover=off.
  bool copies_once = false;                        // copy=first
  bool replays_partitions = false;                 // replay=partition
  bool ignores_cascades = false;                   // cascades=ignore
  std::vector<std::string> recopied = {};          // The patterns of recopy=.
  std::vector<std::string> message_prefixes = {};  // The patterns of messages=.
};

// The inputs that a job follows through one slot, or one table or query that it reads once. An input keeps its place
// for the life of the job.
struct Subscription {
  Url url;
  std::shared_ptr<const Connections> connections;
  std::vector<SourceInput> inputs = {};
  std::string slot = {};      // It is empty unless the tables are followed. For MySQL, it only names the feed.
  bool is_temporary = false;  // The slot ends with the connection.
  uint64_t incarnation = 0;
  bool skips_missing = false;         // See SourceBinding::skip_missing.
  size_t most_line_bytes = SIZE_MAX;  // A longer line would stop the job.
  const Rules* rules = &current_rules();

  // All inputs agree in these.
  bool has_events() const { return inputs.at(0).table.capture.has_events; }
  bool owns_publication() const { return inputs.at(0).table.capture.publication.empty(); }
  const std::string& publication() const { return owns_publication() ? slot : inputs[0].table.capture.publication; }
};

struct SlotState {
  bool exists = false;
  bool is_lost = false;  // The server has removed log that the slot needs.
  Lsn confirmed = 0;     // Zero while the slot is being created.
  Lsn log_end = 0;
  uint64_t held_bytes = 0;
  bool is_active = false;             // A session uses it.
  std::string awaited_standbys = {};  // The slots of the standbys that keep the server from sending more.
};

struct PublicationState {
  bool exists = false;
  bool has_all_operations = true;
  bool reports_roots = true;           // It has publish_via_partition_root.
  std::vector<TableName> tables = {};  // Those that it names, if it is the job's own.
};

// All transactions with lower ids have ended before this place in the log. Zeros stand for none.
struct Horizon {
  uint32_t transaction = 0;
  Lsn lsn = 0;
};

// What a server shows if pg_upgrade has created the slot.
struct UpgradeTrace {
  uint32_t first_transaction = 0;   // The old server has used only lower ids.
  bool has_later_commands = false;  // Publications, partitions, schemas or enums have changed since the upgrade.
};

struct Inspection {
  SlotState slot = {};
  PublicationState publication = {};
  std::vector<TableState> tables = {};  // All that an input matches, in the order of their names.
  int64_t server_start = 0;             // When the server was last started, in microseconds.
  uint64_t time = 0;                    // Its clock, like ChangePlace::time.
  bool is_standby = false;
  bool has_unchecked_text = false;  // The database is in SQL_ASCII, so a text may have any bytes.
  Horizon horizon = {};
  std::optional<UpgradeTrace> upgrade = {};  // Only the first inspection of a connection looks for it.
};

enum class Copied : uint8_t {
  kNothing,       // The server has been silent for about half a second.
  kRow,           // All rows with lower keys have been sent, so an interrupted copy can continue after this one.
  kUnorderedRow,  // It cannot.
  kEnd,
};

// A read-only transaction on a connection of its own.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  // Begins it. For followed tables, it sees exactly the commits before the returned place. Returns nothing while the
  // server waits for other transactions to end, and is then called again.
  virtual StatusOr<std::optional<Lsn>> open() = 0;
  // Keeps others from altering these tables, and returns Inspection::tables as the snapshot sees them.
  virtual StatusOr<std::vector<TableState>> lock(std::span<const TableName> tables) = 0;
  // Begins to send the rows, in the order of their key. If `after` is not empty, it is a key to skip to.
  virtual Status start_copy(const SourceTable& table, const std::vector<std::string>& after) = 0;
  // The cells are valid until the next call.
  virtual StatusOr<Copied> next_row(Cells* row) = 0;
  virtual Status yield_locks() = 0;  // Fails with a deliberate outage if another session waits for one of them.
};

struct Description {
  SourceTable table;
  std::string sample = {};  // See ExternalInput.
  TableState state = {};    // Of a single table that is to be followed.
};

class SourceLibrary {
 public:
  virtual ~SourceLibrary() = default;
  // Completes the one input of `wanted`, and checks that it can be read, and followed if there is a slot. It changes
  // nothing on the server.
  virtual StatusOr<Description> describe(const Subscription& wanted) = 0;
  virtual std::unique_ptr<Snapshot> read(const Subscription& subscription) = 0;  // For an input that is read once.
  // For tables that are followed. A batch ends after about `batch_bytes`, or after twice as many within a transaction.
  // Neither this function nor read() connects yet.
  virtual std::unique_ptr<Fetcher> make_fetcher(Subscription subscription, ReadPosition position,
                                                size_t batch_bytes) = 0;
  virtual Status unsubscribe(const Subscription& subscription) = 0;  // Drops the slot and the job's own publication.
  virtual StatusOr<uint64_t> held_bytes(const Subscription& subscription) = 0;  // See SlotState.
};
}  // namespace rs::postgres
