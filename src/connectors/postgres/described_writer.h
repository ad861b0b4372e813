// Writes rows that describe their own tables (described_rows.h), within a transaction of its session. The mark of a
// table creates it, or gives it the columns that its source has now.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/capture/source_table.h"
#include "connectors/postgres/incomplete_copies.h"
#include "connectors/postgres/table_writer.h"

namespace rs::postgres {
class DescribedWriter {
 public:
  // The session's errors name the table of *current. The arguments must outlive it.
  DescribedWriter(SqlSession* session, const Target* pattern, Target* current, std::vector<std::string>* notes)
      : session_(*session),
        pattern_(*pattern),
        current_(*current),
        notes_(*notes),
        incomplete_(session, pattern, notes) {}

  void begin();  // Starts a transaction's rows.
  // The lines are all deletions, all marks, or all other rows. See Database::write().
  Status write(std::string_view lines, WriteMode mode);
  Status end_epoch();
  Status finish();  // Must precede the commit.

 private:
  Status write_tables(std::string_view lines);
  Status write_table(std::string_view description, std::string_view rows);
  StatusOr<Target> target_of(const SourceTable& source) const;
  StatusOr<TableWriter*> writer_of(std::string_view description);
  Status prepare(std::string_view description);
  StatusOr<std::string> comment_of(const TableName& table);
  Status empty_table(const TableName& table);
  Status reshape(const Table& existing, const TableColumns& wanted, const std::vector<std::string>& key);

  SqlSession& session_;
  const Target& pattern_;
  Target& current_;
  std::vector<std::string>& notes_;
  IncompleteCopies incomplete_;
  std::set<TableName> emptied_;  // The tables that the marks of this epoch have emptied or created, if can_fill().
  std::map<TableName, std::string> adds_keys_;  // For those that were created, the statement that follows their rows.
  std::map<std::string, std::unique_ptr<TableWriter>, std::less<>> writers_;  // By the description.
};
}  // namespace rs::postgres
