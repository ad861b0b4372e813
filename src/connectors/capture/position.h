// Where a source continues after a batch, and what it then knows of its tables (docs/internals/formats/postgres.md).
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "connectors/capture/history.h"
#include "connectors/capture/source_library.h"

namespace rs::postgres {
// The OID and the file node of a table, or of each of its partitions, in ascending order.
using TableFiles = std::vector<std::pair<uint32_t, uint32_t>>;

// What a job has known of a table since release 0.6.0. The defaults mean that it knows nothing.
struct TableNotes {
  Spellings spellings = {};  // These two are as in TableState at the last look.
  uint32_t last_number = 0;
  // Unless it is zero, the columns from this attnum on were added after the last copy, and older rows lack them.
  uint32_t first_added = 0;
  uint32_t edition = 0;          // See in_edition().
  uint32_t recopies = 0;         // How often recopy= has named the table at the last look.
  bool has_lost_column = false;  // A sink may then have old values under the name of a new column.
  bool operator==(const TableNotes&) const = default;
};

struct FollowedTable {
  enum class Stage : uint8_t {
    kPending,  // It has to be copied. Without an OID, that only removes its rows.
    kCopied,
    kLeftOut,  // A pattern matches it, but it cannot be followed.
  };
  uint32_t place = 0;      // Of its input in the subscription.
  SourceTable table = {};  // It has the columns that the job reads now.
  Stage stage = Stage::kPending;
  bool has_rows = false;    // The job may have been given some.
  bool is_partial = false;  // A copy of it has begun, and none has ended since.
  // Its copy has seen the transactions that commit before `copied_at`. That is zero until a snapshot is open for it.
  Lsn copied_at = 0;
  Lsn snapshot = 0;  // The last one from which rows were copied.

  // These are compared between one look at the catalog and the next.
  std::optional<TableFiles> files = {};
  std::optional<std::vector<int64_t>> links = {};  // The values of TableState::File::link, in ascending order.
  int64_t membership = 0;
  TableNotes notes = {};

  bool operator==(const FollowedTable&) const = default;
  bool is_pending() const { return stage == Stage::kPending; }
};
using FollowedTableList = std::vector<FollowedTable>;

// What a job has read of the binary log of MySQL.
struct GtidProgress {
  std::string finished = {};  // The set of the transactions that have been read to their end.
  std::string last = {};      // The transaction that has begun last. History::last has its time.
  // Unless that one is finished: how many of its changes have been read, by the OIDs of their tables.
  std::vector<std::pair<uint32_t, uint64_t>> taken = {};
  bool operator==(const GtidProgress&) const = default;
};

struct ReadPosition {
  // Positions share it until it changes. It is null for an input that is read once.
  std::shared_ptr<const FollowedTableList> tables = nullptr;
  uint32_t partial = 0;                    // The index of the table to which `last_key` belongs.
  std::vector<std::string> last_key = {};  // Unless it is empty, the copy of that table continues after it.
  Lsn lsn = 0;                 // The transactions that commit before it have been read. Zero until the slot is known.
  Lsn held_until = 0;          // The lines so far are no consistent state of the tables until `lsn` reaches it.
  uint64_t taken_changes = 0;  // So many changes of the transaction `history.last` have been read.
  History history = {};
  uint32_t horizon = 0;      // All transactions with lower ids have been read. It is zero if that is not known.
  bool is_complete = false;  // An input that is read once has ended.
  GtidProgress gtids = {};

  bool has_pending_table() const;
  bool is_consistent() const { return lsn != 0 && lsn >= held_until && !has_pending_table(); }
};

// The form in which all releases store a position. Its members describe it to releases before level 13, as far as they
// can continue from it, and `versions` has a further entry with the whole position.
struct StoredPosition {
  struct Version {
    std::vector<uint32_t> columns = {};
    TableFiles files = {};
  };
  uint32_t copied_tables = 0;
  std::vector<std::string> last_key = {};
  Lsn lsn = 0, held_until = 0;
  std::vector<Version> versions = {};
};
template <class Fields>
void fields_of(StoredPosition::Version& version, Fields& f) {
  f(version.columns, version.files);
}
template <class Fields>
void fields_of(StoredPosition& position, Fields& f) {
  f(position.copied_tables, position.last_key, position.lsn, position.held_until, position.versions);
}

// Without `has_tables`, the result can be restored only after a position that has the same tables.
StoredPosition store_position(const ReadPosition& position, const Subscription& subscription, bool has_tables);
// Takes the positions of the logged epochs, oldest first. The result has a table for each input that names one, and
// none for an input that is dropped. It is empty if a position is damaged. `reused` has a bit for each place that
// another input has got since the last position.
std::optional<ReadPosition> restore_position(std::span<const StoredPosition> stored, const Subscription& subscription,
                                             uint64_t reused = 0);
}  // namespace rs::postgres
