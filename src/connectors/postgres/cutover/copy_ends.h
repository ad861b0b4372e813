// The two databases of a job that copies tables, for the commands that work on them beside that job.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "connectors/external/external.h"
#include "connectors/postgres/source/source_link.h"

namespace rs::postgres {
struct TablePair {
  TableState source;
  TableName copy_name;
  std::optional<TableState> copy;  // It is empty if that table does not exist.
};

class CopyEnds {
 public:
  // Connects to both databases. REQUIRES: both addresses have the scheme postgres.
  static StatusOr<std::unique_ptr<CopyEnds>> open(const SourceAddress& source, const SinkAddress& sink,
                                                  const ExternalAccess& access);

  const SourceTable& pattern() const { return source.inputs[0].table; }  // It may name a single table.
  const TableName& copy_pattern() const { return copy.inputs[0].table.name; }
  TableName copy_name(const TableName& name) const;
  // Pairs the tables that the job copies, among those that the catalogs list. Errors: kServerLacks if there are none.
  StatusOr<std::vector<TablePair>> pair_tables(const std::vector<TableState>& sources,
                                               const std::vector<TableState>& copies) const;
  StatusOr<std::vector<TablePair>> read_tables();

  Subscription source, copy;  // Each has one input, whose schema is known.
  NewConnection connection;
  std::optional<SourceLink> source_link, copy_link;  // They have the settings of their databases.
};

// Returns the column that the sink would write for this one of the source, or null.
const TableState::Column* copied_column(const TableState& copy, const std::string& name);
}  // namespace rs::postgres
