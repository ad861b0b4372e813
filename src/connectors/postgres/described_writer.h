// Writes rows that describe their own tables (described_rows.h), within a transaction of its session. The mark of a
// table creates it, or gives it the columns that its source has now.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/postgres/source/source_table.h"
#include "connectors/postgres/table_writer.h"

namespace rs::postgres {
class DescribedWriter {
 public:
  // The session's errors name the table of *current. The arguments must outlive it.
  DescribedWriter(SqlSession* session, const Target* pattern, Target* current, std::vector<std::string>* notes)
      : session_(*session), pattern_(*pattern), current_(*current), notes_(*notes) {}

  void begin();  // Starts a transaction's rows.
  // The lines are all deletions, all marks, or all other rows. See Database::write().
  Status write(std::string_view lines, WriteMode mode);

 private:
  Status write_tables(std::string_view lines);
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
  std::map<std::string, std::unique_ptr<TableWriter>, std::less<>> writers_;  // By the description.
};
}  // namespace rs::postgres
