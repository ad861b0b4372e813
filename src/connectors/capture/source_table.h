// What a job knows of a table or query that it reads, and what the catalog says of a table.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "connectors/capture/planned_settings.h"
#include "connectors/postgres/table.h"

namespace rs::postgres {
constexpr uint32_t kJsonOid = 114, kMoneyOid = 790;
constexpr uint32_t kFirstOwnOid = 10000;  // Lower OIDs are those of built-in types, and are the same on all servers.

struct SourceColumn {
  std::string name = {};
  uint32_t base_type = 0;  // The OID of its type, or of the type below its domain.
  int32_t modifier = -1;   // That of the base type, which holds the precision of a numeric.
  uint32_t type = 0;       // Of a followed table: the OID of its declared type.
  uint32_t number = 0;     // Of a followed table: its attnum.
  // Of an array, if the table `has_types`: the OID of the base type of its elements, to which `modifier` then belongs.
  uint32_t element_type = 0;
  char delimiter = ',';
  bool is_not_null = false;
  uint32_t version = 0;  // The transaction that last altered it, or zero if that is not known.
  bool operator==(const SourceColumn&) const = default;
  uint32_t value_type() const { return element_type != 0 ? element_type : base_type; }
};

// How a table is followed. The defaults are those of changes=on without further settings.
struct Capture {
  std::string publication = {};              // If it is empty, the job has its own, which is named like its slot.
  bool has_events = false;                   // changes=events
  bool skips_copy = false;                   // copy=none
  bool is_pattern = false;                   // The name of the table has a *, and the job has no columns for it.
  std::vector<std::string> exceptions = {};  // The patterns of except=.
  RowsFor rows_for = RowsFor::kAnySink;
  bool fills_values = false;  // The table was known to omit large values when the job first started.
  bool operator==(const Capture&) const = default;
};

// What a job finds out when it first starts. It is stored as ExternalEnd::config.
struct SourceTable {
  std::string database = {};
  TableName name = {};  // It is empty for a query.
  std::string query = {};
  std::vector<SourceColumn> columns = {};
  // The members below are set only if the table is followed.
  uint32_t oid = 0;
  std::vector<uint32_t> key = {};  // Indexes into `columns`, in the order of the key. A table may have none.
  bool is_partitioned = false;
  bool follows_truncate = false;
  bool is_copied_whole = false;  // A sink gets all its columns, and therefore those that it gains.
  Capture capture = {};

  bool has_types = false;  // See Rules::has_postgres_types.
  // Its whole rows go only to tables of PostgreSQL, under Rules::copies_tables_exactly.
  bool is_copied_exactly = false;
  std::vector<std::string> generated_columns = {};  // Those among the planned columns of such a table.

  bool is_mysql = false;         // The schema of its name is then its database, and `database` is empty.
  std::string first_gtids = {};  // With copy=none: the transactions of MySQL that are older than the job.

  bool operator==(const SourceTable&) const = default;
  bool is_followed() const { return oid != 0 || capture.is_pattern; }
  bool needs_capture_level() const { return capture != Capture() || (oid != 0 && key.empty()); }
  bool matches(const TableName& table) const;
  std::vector<std::string> key_names() const;
  std::string text() const { return query.empty() ? "table " + name.text() : "the query"; }  // For messages.
};
std::string encode_source_table(const SourceTable& table);
StatusOr<SourceTable> decode_source_table(std::string_view bytes);  // Errors: kStateDamaged.
bool has_valid_columns(const SourceTable& table);                   // Their names, and the indexes of the key.

// What decides the text of values, such as the labels of an enum. Each pair has the OID of a column's type, and a hash
// that is gone once some stored value of that type has another text. They are in ascending order.
using Spellings = std::vector<std::pair<uint32_t, uint32_t>>;

// Why a table cannot be followed, and what to do about it.
struct Obstacle {
  std::string why, next;
};

// A table as the catalog describes it now.
struct TableState {
  struct Column : SourceColumn {
    uint32_t place_in_key = 0;  // It counts from 1, and is zero outside the key.
    bool is_generated = false, is_virtual = false;
    bool is_published = true;  // No column list leaves it out.
    bool is_readable = true, has_default = false;
    bool is_sent = false;  // It is generated, and the stream has its values if it is published.
    bool operator==(const Column&) const = default;
  };
  struct File {  // Of the table, or of one of its partitions.
    uint32_t oid = 0, node = 0;
    // It is zero if the partition has belonged to the table since it was created. Otherwise it identifies the ATTACH
    // commands by which it or its ancestors have joined the table.
    int64_t link = 0;
    bool is_empty = false;  // True only if it is known to have no rows, not even deleted ones.
    bool is_logged = true;  // This is false for a foreign table too.
    char identity = 'd';    // Its relreplident, or 'n' if it lacks the index for that.
    bool has_large_values = false;
  };
  TableName name = {};
  uint32_t oid = 0;
  std::vector<Column> columns = {};
  std::vector<File> files = {};          // In the order of their OIDs.
  std::vector<uint32_t> ancestors = {};  // The OIDs of the tables of which it is a partition, at any depth.
  bool is_partitioned = false;
  std::vector<TableName> children = {};  // The tables other than partitions that inherit from it directly.
  bool has_row_security = false, is_owned = true;
  // It is zero unless the publication sends the changes under the name of this table. Any ALTER PUBLICATION that
  // concerns the table changes it.
  int64_t membership = 0;
  bool has_row_filter = false;
  bool is_listed = true;     // The publication names it, so the server does not let it become unlogged.
  uint32_t last_number = 0;  // The highest attnum that a column has had, even one that was dropped.
  Spellings spellings = {};
  std::map<uint32_t, std::set<std::string, std::less<>>> labels = {};  // Of the enums in its columns, by their OIDs.
  std::optional<Obstacle> obstacle = {};                               // One that the other members cannot express.
  bool has_ordered_key = true;                                         // A copy can continue after any of its keys.

  bool has_full_identity() const;
};

bool matches_pattern(std::string_view pattern, std::string_view name);  // A * stands for any text.
}  // namespace rs::postgres
