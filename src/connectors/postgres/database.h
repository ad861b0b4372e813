// What one writer does in a PostgreSQL database. sql_database.h implements it in SQL, and fake_postgres.h simulates it.
// All calls block. After kServerAway the outcome of a call is unknown. After any error, connect() comes next.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "connectors/capture/source_table.h"
#include "connectors/external/connection.h"
#include "connectors/postgres/sql_connection.h"
#include "connectors/postgres/table.h"
#include "connectors/table_shape.h"

namespace rs::postgres {
// What a job finds out when it first starts. It is stored as ExternalEnd::config.
struct Placement {
  std::string schema;          // Of the table, and of the progress table.
  bool creates_table = false;  // The table was missing, so the job creates it and may add columns to it.
};

enum class Triggers : uint8_t { kUnspecified, kFire, kReplica };  // The setting triggers=.

struct Target {
  Url url;
  std::shared_ptr<const Connections> connections;
  std::string database = {};  // Empty: that of the connection.
  TableName table = {};
  bool creates_table = false;
  TableShape shape = {};
  bool keeps_values = false;        // The sink has values=exact.
  bool deletes_stale_rows = false;  // The sink has stale=delete.
  bool follows_source = false;      // See ExternalSinkContext::follows_tables.
  bool counts_copies = false;       // The rows have signs but no key, so a deletion removes one row with equal values.
  std::string job = {};             // Its UUID.
  Triggers triggers = Triggers::kUnspecified;
  bool reads_debezium = false;   // The job does, so a number may outgrow the type that it was planned with.
  bool gets_base64 = false;      // It gets those rows unchanged, so even a blob without a declared type is in Base64.
  bool gets_valid_text = false;  // All inputs of the job are in PostgreSQL, so U+FFFD stands for no invalid byte.
  SourceTable source = {};       // It has no columns unless it is the job's only input.
  // The writer's transactions also write these tables. They have the places from 0, and this one has the last.
  std::vector<Target> other_tables = {};
};

// The row of a writer in the progress table.
struct Progress {
  uint64_t incarnation = 0;
  uint64_t appends = 0;  // The number of epochs with rows that all incarnations have committed.
  std::string token = {};
};
constexpr uint64_t kRetiredIncarnation = INT64_MAX;  // Fences a writer for good.

struct Session {
  std::string writer;
  uint64_t incarnation = 0;
  bool commits_durably = true;
};

enum class WriteMode {
  kBulk,  // A rejected row may be reported as late as the commit, and ends the transaction.
  // Writes all of the lines or none. Unlike any other error, kRowRejected leaves the transaction open for further
  // calls.
  kTrial,
  kImmediateTrial,  // The same, and deferred constraints are checked at once.
};

class Database {
 public:
  virtual ~Database() = default;
  virtual Status connect(const Session& session) = 0;
  // Ends the writer's other sessions, except those of later incarnations, so that their locks are released.
  virtual Status end_older_sessions() = 0;
  // Raises the row's incarnation to the session's unless it is higher already, commits that, and returns the row. A
  // missing row is inserted first. Fails with kServerAway if another session keeps the row locked.
  virtual StatusOr<Progress> fence() = 0;
  // Begins a transaction by replacing the row with `next`, provided that it has the same incarnation as `next` and
  // this number of `appends`. Returns whether it had.
  virtual StatusOr<bool> begin(uint64_t appends, const Progress& next) = 0;
  // `table` is a place (Target::other_tables). Each line is a JSON object that ends with a line feed, and follows a
  // sign if the table's shape has signs. They take effect in order. All calls in one transaction have the same `mode`.
  virtual Status write(size_t table, std::string_view lines, WriteMode mode) = 0;
  virtual Status end_epoch() { return Ok(); }  // Later lines may have the keys of earlier ones again.
  virtual Status commit() = 0;
  virtual void disconnect() = 0;                                // Rolls back an open transaction.
  virtual std::vector<std::string> take_notes() { return {}; }  // For the user.
};

class SourceLibrary;  // See capture/source_library.h.
}  // namespace rs::postgres

namespace rs {
class PostgresLibrary {
 public:
  virtual ~PostgresLibrary() = default;
  // Checks that the target can take the job's rows, and creates the progress table unless `only_checks`. It blocks.
  virtual StatusOr<postgres::Placement> prepare(const postgres::Target& target, bool only_checks) = 0;
  virtual std::unique_ptr<postgres::Database> open(const postgres::Target& target) = 0;  // Does not connect yet.
  virtual postgres::SourceLibrary* sources() { return nullptr; }                         // Only a fake may lack it.
  // It does not connect yet. Only a fake returns null.
  virtual std::unique_ptr<postgres::ReadingConnection> new_connection() { return nullptr; }
  // Returns 0 for a table that does not exist.
  virtual StatusOr<uint64_t> measure_rows(const postgres::Target&) {
    return absl::UnimplementedError("only a server measures rows");
  }
};
}  // namespace rs
