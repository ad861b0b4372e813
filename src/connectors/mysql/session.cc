#include "connectors/mysql/session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "connectors/external/backoff.h"
#include "connectors/mysql/log/gtid_set.h"
#include "connectors/mysql/packet.h"

namespace rs::mysql {
namespace {
constexpr const char* kErrorNumberPayload = "rainstorm/mysql-error";
constexpr char kQueryCommand = 3;
constexpr size_t kLargestPacketBytes = 0xffffff;
constexpr int64_t kQueryPatienceMs = 15'000;

// A copy waits for the job for up to an hour. A wait for a lock becomes an outage, which the job shows.
constexpr const char* kSessionSettings =
    "SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = REPLACE(@@sql_mode, 'PAD_CHAR_TO_FULL_LENGTH', ''), "
    "autocommit = 1, transaction_isolation = 'REPEATABLE-READ', max_execution_time = 0, sql_big_selects = 1, "
    "sql_select_limit = 18446744073709551615, lock_wait_timeout = 2, net_write_timeout = 3600, wait_timeout = 3600";

// They report a shutdown, a lost or killed connection, a lock, a table that was altered, or too many connections.
constexpr uint16_t kPassingErrors[] = {1040, 1053, 1135, 1152, 1158, 1159, 1160, 1161, 1203,
                                       1205, 1213, 1226, 1317, 1412, 3032, 3168, 3169, 4031};

Status error_with_number(uint16_t number, const std::string& message) {
  if (std::ranges::contains(kPassingErrors, number)) return make_error(ErrorId::kServerAway, message);
  switch (number) {
    case 1044:
    case 1045:
    case 1130:
    case 1862:
    case 3118:
      return make_error(ErrorId::kServerDenied, message,
                        {{"next", "check the user, the password and the database of the connection, or MYSQL_PWD"}});
    case 1049:
      return make_error(ErrorId::kServerLacks, message, {{"next", "write mysql://HOST/DATABASE.TABLE"}});
    case 1236:
      return make_error(ErrorId::kSourceVanished, message);
    case 3159:
      return make_error(ErrorId::kServerCertificate, message, {{"next", "set sslmode: require in the connection"}});
    case kTableDenied:
    case kColumnDenied:
    case kNoSuchTable:
    case kLacksPrivilege:
      return make_error(
          ErrorId::kTableNotFollowed, message,
          {{"next", "check the name; `rainstorm check --connect JOB` shows which privileges are missing"}});
    default:
      return make_error(ErrorId::kServerRefused, message);
  }
}

Status check_version(const std::string& version, const std::string& address) {
  const std::vector<std::string> parts = absl::StrSplit(version, '.');
  int major = 0, minor = 0;
  const bool is_read = parts.size() > 2 && absl::SimpleAtoi(parts[0], &major) && absl::SimpleAtoi(parts[1], &minor);
  if (is_read && !version.contains("MariaDB") && std::pair(major, minor) >= std::pair(8, 4)) return Ok();
  return make_error(ErrorId::kServerUnfit, absl::StrCat("the server at ", address, " has the version ", version),
                    {{"next", "use MySQL 8.4 or later; MariaDB has another binary log, and is not supported"}});
}
}  // namespace

Status server_error(std::string_view packet, const std::string& address) {
  constexpr size_t kStateBytes = 6, kMostMessageBytes = 600;
  ByteReader in(packet);
  in.raw(1);
  const auto number = in.fixed<uint16_t>();
  std::string text(take_rest(&in).substr(0, kMostMessageBytes));
  if (text.starts_with('#')) text.erase(0, kStateBytes);
  std::ranges::replace_if(
      text, [](char c) { return static_cast<uint8_t>(c) < ' '; }, ' ');
  Status error = error_with_number(number, absl::StrCat("MySQL at ", address, ": ", text, " (error ", number, ")"));
  error.SetPayload(kErrorNumberPayload, absl::Cord(absl::StrCat(number)));
  return error;
}

uint16_t server_error_number(const Status& error) {
  uint32_t number = 0;
  const std::string text(error.GetPayload(kErrorNumberPayload).value_or(absl::Cord()));
  return absl::SimpleAtoi(text, &number) ? static_cast<uint16_t>(number) : 0;
}

StatusOr<std::unique_ptr<Session>> Session::open(const Subscription& subscription, const Dial& dial) {
  RS_ASSIGN_OR_RETURN(connection, subscription.connections->find(subscription.url));
  const std::string& database = subscription.inputs.at(0).table.database;
  if (!database.empty()) connection.settings["database"] = database;
  const std::vector<std::string> hosts =
      absl::StrSplit(connection.get("host"), absl::ByAnyChar(", "), absl::SkipEmpty());
  if (hosts.size() <= 1) return open_host(connection, dial);
  StatusOr<std::unique_ptr<Session>> best;
  uint64_t most = 0;
  for (const std::string& host : hosts) {
    connection.settings["host"] = host;
    StatusOr<std::unique_ptr<Session>> session = open_host(connection, dial);
    const StatusOr<Row> row =
        session.ok() ? (*session)->query_row("SELECT @@global.gtid_executed, @@global.read_only", 2) : session.status();
    const uint64_t rank =
        row.ok() ? 2 * GtidSet::parse((*row)[0]).value_or(GtidSet()).size() + ((*row)[1] == "0" ? 2 : 1) : 0;
    if (rank > most) best = std::move(session);
    if (!row.ok() && most == 0 && !is_outage(best.status())) best = row.status();
    most = std::max(most, rank);
  }
  return best;
}

// One address may stand for several servers.
StatusOr<std::unique_ptr<Session>> Session::open_another(const Dial& dial) const {
  StatusOr<std::unique_ptr<Session>> other = open_host(connection_, dial);
  if (!other.ok() || (*other)->server_uuid_ == server_uuid_) return other;
  return make_error(ErrorId::kServerAway, "the job's connections have reached different servers of MySQL");
}

StatusOr<std::unique_ptr<Session>> Session::open_host(const Connection& connection, const Dial& dial) {
  RS_ASSIGN_OR_RETURN(wire, dial(connection));
  auto session = std::make_unique<Session>(connection, std::move(wire));
  RS_ASSIGN_OR_RETURN(version, session->query_row("SELECT @@version LIMIT 1", 1));
  RS_RETURN_IF_ERROR(check_version(version[0], session->wire_->address()));
  RS_RETURN_IF_ERROR(session->run(kSessionSettings));
  RS_ASSIGN_OR_RETURN(uuid, session->query_row("SELECT @@server_uuid", 1));
  session->server_uuid_ = uuid[0];
  return session;
}

Status Session::unexpected_response() const {
  return make_error(ErrorId::kServerRefused, "MySQL at " + wire_->address() + " sent an unexpected response");
}

Status Session::check_patience(int64_t most_ms) const {
  return wire_->silence_ms() < most_ms
             ? Ok()
             : make_error(ErrorId::kServerAway, "MySQL at " + wire_->address() + " does not respond");
}

StatusOr<std::vector<Session::Row>> Session::query(const std::string& sql, size_t width) {
  RS_RETURN_IF_ERROR(start_query(sql));
  std::vector<Row> rows;
  for (Cells cells;;) {
    RS_ASSIGN_OR_RETURN(copied, next_row(&cells));
    if (copied == Copied::kEnd) return rows;
    RS_RETURN_IF_ERROR(check_patience(kQueryPatienceMs));
    if (copied == Copied::kNothing) continue;
    if (cells.size() < width) return unexpected_response();
    Row& row = rows.emplace_back();
    for (const Cell& cell : cells) row.emplace_back(cell.text);
  }
}

StatusOr<Session::Row> Session::query_row(const std::string& sql, size_t width) {
  RS_ASSIGN_OR_RETURN(rows, query(sql, width));
  if (rows.size() != 1) return unexpected_response();
  return std::move(rows[0]);
}

Status Session::start_query(const std::string& sql) {
  awaited_ = Awaited::kCount;
  columns_.clear();
  return wire_->send_command(kQueryCommand + sql);
}

// A row can begin with the mark of the end only if its first value fills a whole packet.
StatusOr<Copied> Session::next_row(Cells* row) {
  while (true) {
    RS_ASSIGN_OR_RETURN(packet, wire_->receive(kSliceMs));
    if (!packet) return Copied::kNothing;
    if (packet->starts_with('\xff')) return server_error(*packet, wire_->address());
    ByteReader in(*packet);
    if (awaited_ == Awaited::kCount) {
      width_ = take_packed(&in);
      if (width_ == 0) return Copied::kEnd;
      awaited_ = Awaited::kColumn;
    } else if (awaited_ == Awaited::kColumn) {
      if (!take_column(*packet)) return unexpected_response();
      if (columns_.size() == width_) awaited_ = Awaited::kRow;
    } else if (packet->starts_with('\xfe') && packet->size() < kLargestPacketBytes) {
      return Copied::kEnd;
    } else {
      row->assign(columns_.size(), Cell());
      for (Cell& cell : *row) {
        const bool is_null = packet->substr(packet->size() - in.remaining()).starts_with('\xfb');
        is_null ? void(in.raw(1)) : void(cell = cell_of(take_packed_text(&in)));
      }
      return in.ok() && in.done() ? StatusOr<Copied>(Copied::kRow) : unexpected_response();
    }
  }
}

// The length of a decimal includes its point and its sign.
bool Session::take_column(std::string_view packet) {
  constexpr uint16_t kUnsignedFlag = 32;
  constexpr uint8_t kNullField = 6;
  ByteReader in(packet);
  for (int skipped = 0; skipped < 4; ++skipped) take_packed_text(&in);
  const std::string name(take_packed_text(&in));
  take_packed_text(&in);
  take_packed(&in);
  const auto collation = in.fixed<uint16_t>();
  const auto length = in.fixed<uint32_t>();
  const auto field = in.fixed<uint8_t>();
  NativeType type{.field = static_cast<Field>(field),
                  .is_unsigned = (in.fixed<uint16_t>() & kUnsignedFlag) != 0,
                  .is_binary = collation == kBinaryCollation && field != kNullField,
                  .precision = length,
                  .scale = in.fixed<uint8_t>()};
  if (type.field == Field::kDecimal)
    type.precision -= std::min(length, (type.scale > 0 ? 1U : 0U) + (type.is_unsigned ? 0U : 1U));
  columns_.push_back(column_of(name, type));
  return in.ok();
}
}  // namespace rs::mysql
