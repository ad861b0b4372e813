// A connection to the target's database, whose failures are the project's errors.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/postgres/database.h"
#include "connectors/postgres/sql_connection.h"

namespace rs::postgres {
using SqlRows = std::vector<std::vector<std::string>>;

// Unless the connection says otherwise, a server on another machine must present a certificate for its name.
Keywords session_keywords(const Connection& connection, const std::string& database,
                          const std::string& application_name);

// An error that may pass by itself is kServerAway. `server` names the address in the message.
Status login_error(const SqlError& error, const std::string& server);
Status statement_error(const SqlError& error, const std::string& server, const TableName& table);

class SqlSession {
 public:
  // The target must outlive the session.
  SqlSession(const Target* target, std::unique_ptr<SqlConnection> connection);

  Status connect(const std::string& application_name, bool commits_durably);
  void close() { connection_->close(); }
  void set_patience(int64_t ns) { connection_->set_patience(ns); }
  int server_version() const { return server_version_; }  // 150004 stands for 15.4.

  // Fails unless each row of the result has `width` values.
  StatusOr<SqlRows> query(const std::string& statement, const std::vector<std::string>& parameters, size_t width);
  StatusOr<uint64_t> change(const std::string& statement, const std::vector<std::string>& parameters);  // Counts rows.
  Status run(const std::string& statement) { return change(statement, {}).status(); }
  // Like run(), but it is an outage if another session creates the same table at the same time.
  Status create(const std::string& statement);
  Status send_copy(std::string_view rows);
  Status end_copy();
  Status unexpected_response() const;

 private:
  SqlError redacted(SqlError error) const;
  Status status_of(const std::optional<SqlError>& error) const;

  const Target& target_;
  const std::unique_ptr<SqlConnection> connection_;
  Connection settings_;
  std::string server_;
  int server_version_ = 0;
};
}  // namespace rs::postgres
