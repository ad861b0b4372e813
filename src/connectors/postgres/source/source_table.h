// What a job knows of a table or query that it reads, and how it notices that a followed table has changed in a way
// that logical replication does not report.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "connectors/postgres/table.h"

namespace rs::postgres {
struct SourceColumn {
  std::string name = {};
  uint32_t base_type = 0;  // The OID of its type, or of the type below its domain.
  int32_t modifier = -1;   // That of the base type, which holds the precision of a numeric.
  uint32_t type = 0;       // Of a followed table: the OID of its declared type.
  uint32_t number = 0;     // Of a followed table: its attnum.
  // Of an array, if the table `has_types`: the OID of the base type of its elements, to which `modifier` then belongs.
  uint32_t element_type = 0;
  char delimiter = ',';
};

// What a job finds out when it first starts. It is stored as ExternalEnd::config.
struct SourceTable {
  std::string database = {};
  TableName name = {};  // It is empty for a query.
  std::string query = {};
  std::vector<SourceColumn> columns = {};
  // The members below are set only if the table is followed.
  uint32_t oid = 0;
  std::vector<uint32_t> key = {};  // Indexes into `columns`, in the order of the key.
  bool is_partitioned = false;
  bool follows_truncate = false;
  bool is_copied_whole = false;  // A sink with types gets all its columns, so it must not gain one.

  bool has_types = false;  // See Rules::has_postgres_types.

  std::string text() const { return query.empty() ? "table " + name.text() : "the query"; }  // For messages.
};
std::string encode_source_table(const SourceTable& table);
StatusOr<SourceTable> decode_source_table(std::string_view bytes);  // Errors: kStateDamaged.

// A table as the catalog describes it now.
struct TableState {
  struct Column {
    std::string name = {};
    uint32_t type = 0, number = 0;
    uint32_t version = 0;       // The transaction that last altered it.
    uint32_t place_in_key = 0;  // It counts from 1, and is zero outside the key.
    bool is_generated = false, is_virtual = false;
  };
  struct File {  // Of the table, or of one of its partitions.
    uint32_t oid = 0, node = 0;
    // It is zero if the partition has belonged to the table since it was created. Otherwise it identifies the ATTACH
    // commands by which it or its ancestors have joined the table.
    int64_t link = 0;
    bool is_empty = false;  // True only if it is known to have no rows, not even deleted ones.
    bool is_logged = true;
    bool has_identity = true, has_full_identity = false;  // Of its replica identity.
  };
  uint32_t oid = 0;  // Zero if no table has the name.
  std::vector<Column> columns = {};
  std::vector<File> files = {};          // In the order of their OIDs.
  std::vector<uint32_t> ancestors = {};  // The OIDs of the tables of which it is a partition, at any depth.
  bool has_heirs = false;                // Tables other than partitions inherit from it.
};

// What is compared between one look at the catalog and the next. It is empty before the first.
struct TableVersion {
  std::vector<uint32_t> columns = {};                     // Column::version of those that the job reads.
  std::vector<std::pair<uint32_t, uint32_t>> files = {};  // The OID and the file node of each.
};
template <class Fields>
void fields_of(TableVersion& version, Fields& f) {
  f(version.columns, version.files);
}

// Says why the server rejects the table's updates and deletes while it is published, or returns an empty text.
std::string why_updates_fail(const TableState& state);

// Returns the next version. Errors: kTableChanged, if rows may have changed without a message. Changes of partitions
// are left to partitions.h.
StatusOr<TableVersion> check_unchanged(const SourceTable& table, const TableVersion& before, const TableState& now);
Status table_changed(const SourceTable& table, const std::string& how);  // kTableChanged
}  // namespace rs::postgres
