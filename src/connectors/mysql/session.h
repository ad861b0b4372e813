// One connection to a MySQL server. All calls block. After any error but that of a statement, it must be destroyed.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/capture/source_library.h"
#include "connectors/mysql/spelling.h"

namespace rs::mysql {
using postgres::Copied;
using postgres::Subscription;

// The packets of a connection that has logged in. Errors: kServerAway.
class Wire {
 public:
  virtual ~Wire() = default;
  virtual Status send_command(std::string_view payload) = 0;
  // Returns the next packet, which is valid until the next call, or nothing if the server has been silent for so long.
  virtual StatusOr<std::optional<std::string_view>> receive(int64_t wait_ms) = 0;
  virtual int64_t silence_ms() const = 0;  // How long the calls have waited since the last bytes were sent or received.
  virtual const std::string& address() const = 0;
};
using Dial =
    std::function<StatusOr<std::unique_ptr<Wire>>(const Connection&)>;  // It takes one host. Any thread may call it.

constexpr int64_t kSliceMs = 500;  // See Copied::kNothing.

// The numbers of the server's errors that callers act on.
constexpr uint16_t kTableDenied = 1142, kColumnDenied = 1143, kNoSuchTable = 1146, kLacksPrivilege = 1227;
Status server_error(std::string_view packet, const std::string& address);  // It takes a packet that begins with 0xff.
uint16_t server_error_number(const Status& error);                         // Zero unless server_error() has made it.

class Session {
 public:
  using Row = std::vector<std::string>;  // Null is an empty text.

  // Of several hosts, it takes the one that has the most transactions, since a former primary may have come back. It
  // applies the settings that spell_printed() expects.
  static StatusOr<std::unique_ptr<Session>> open(const Subscription& subscription, const Dial& dial);
  StatusOr<std::unique_ptr<Session>> open_another(const Dial& dial) const;  // To the same server.
  Session(Connection connection, std::unique_ptr<Wire> wire)
      : connection_(std::move(connection)), wire_(std::move(wire)) {}

  StatusOr<std::vector<Row>> query(const std::string& sql, size_t width);  // For short results.
  StatusOr<Row> query_row(const std::string& sql, size_t width);
  Status run(const std::string& sql) { return query(sql, 0).status(); }

  // For results of any size. columns() describes them once next_row() has returned more than kNothing.
  Status start_query(const std::string& sql);
  StatusOr<Copied> next_row(Cells* row);  // The cells are as the server prints them.
  const std::vector<SourceColumn>& columns() const { return columns_; }

  Wire& wire() { return *wire_; }
  const std::string& server_uuid() const { return server_uuid_; }
  Status unexpected_response() const;            // kServerRefused
  Status check_patience(int64_t most_ms) const;  // Fails with an outage if the server has been silent for longer.

 private:
  enum class Awaited : uint8_t { kCount, kColumn, kRow };
  bool take_column(std::string_view packet);

  static StatusOr<std::unique_ptr<Session>> open_host(const Connection& connection, const Dial& dial);

  const Connection connection_;
  const std::unique_ptr<Wire> wire_;
  std::string server_uuid_;
  Awaited awaited_ = Awaited::kCount;
  uint64_t width_ = 0;
  std::vector<SourceColumn> columns_;
};
}  // namespace rs::mysql
