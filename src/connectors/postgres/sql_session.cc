#include "connectors/postgres/sql_session.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/external/external.h"

namespace rs::postgres {
namespace {
constexpr int kOldestServerVersion = 120000;

// A wait for a lock ends after 2 s, so that the writer can end a predecessor that holds it, and shows that it waits. A
// stricter synchronous_commit than the required one is kept.
constexpr const char* kSetUpSession = R"(SELECT current_setting('server_version_num'),
  set_config('synchronous_commit',
    CASE WHEN $1 = 'off' OR current_setting('synchronous_commit') = 'off' THEN $1
    ELSE current_setting('synchronous_commit') END, false),
  set_config('lock_timeout', '2s', false), set_config('statement_timeout', '0', false),
  set_config('idle_in_transaction_session_timeout', '60s', false),
  set_config('default_transaction_isolation', 'read committed', false))";

bool mentions_any(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [&](std::string_view part) { return text.find(part) != std::string_view::npos; });
}

bool is_in_any_class(const SqlError& error, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return error.state.starts_with(prefix); });
}

bool is_this_machine(const std::string& host) {
  const bool is_loopback = host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos;
  return host.empty() || host.starts_with('/') || host == "localhost" || host == "::1" || is_loopback;
}

// A message may quote a long value or several lines.
std::string short_line(std::string_view text) {
  constexpr size_t kMostBytes = 400;
  size_t bytes = std::min(text.size(), kMostBytes);
  while (bytes > 0 && bytes < text.size() && (text[bytes] & 0xc0) == 0x80) --bytes;
  std::string line(text.substr(0, bytes));
  std::ranges::replace_if(
      line, [](char c) { return absl::ascii_iscntrl(static_cast<unsigned char>(c)); }, ' ');
  absl::RemoveExtraAsciiWhitespace(&line);
  return bytes < text.size() ? line + "..." : line;
}

// libpq writes "connection to server at ... failed: CAUSE" and hints for each attempt. The last cause is returned.
std::string last_cause(std::string_view message) {
  constexpr std::string_view kFailed = " failed: ";
  const size_t attempt = message.rfind("connection to server ");
  if (const size_t at = message.find(kFailed, attempt); at != std::string_view::npos)
    message.remove_prefix(at + kFailed.size());
  return short_line(message.substr(0, message.find('\n')));
}
}  // namespace

Keywords session_keywords(const Connection& connection, const std::string& database,
                          const std::string& application_name) {
  Keywords keywords = connection.settings;
  if (!database.empty()) keywords["dbname"] = database;
  keywords["application_name"] = application_name;
  keywords["client_encoding"] = "UTF8";
  // With these, a machine that has vanished is noticed within half a minute, also during a long statement.
  keywords.insert({{"keepalives_idle", "10"}, {"keepalives_interval", "5"}, {"keepalives_count", "4"}});
  const std::vector<std::string> hosts = absl::StrSplit(connection.get("hostaddr", connection.get("host")), ',');
  if (hosts.size() > 1) keywords.try_emplace("target_session_attrs", "read-write");
  if (!std::ranges::all_of(hosts, is_this_machine)) keywords.try_emplace("sslmode", "verify-full");
  return keywords;
}

// Only the text tells these errors apart. It includes the SQLSTATE of the server, and libpq itself is not translated.
Status login_error(const SqlError& error, const std::string& server) {
  const std::string cause = last_cause(error.message);
  const std::string message = absl::StrCat("could not connect to PostgreSQL at ", server, ": ", cause);
  if (mentions_any(cause, {" 28P01: ", " 28000: ", " 42501: ", "no password supplied"}))
    return make_error(ErrorId::kServerDenied, message,
                      {{"next", "check the user and the password of the connection, or PGUSER and PGPASSWORD"}});
  if (mentions_any(cause, {" 3D000: "}))
    return make_error(ErrorId::kServerLacks, message,
                      {{"next", "name the database, as in postgres://HOST/DATABASE/TABLE, or create it"}});
  if (mentions_any(cause, {"certificate", "does not support SSL", "private key", "unknown ca"}))
    return make_error(ErrorId::kServerCertificate, message,
                      {{"next", "set sslrootcert in the connection, or PGSSLROOTCERT; sslmode=disable turns TLS off"}});
  if (cause.starts_with("invalid ") && !mentions_any(cause, {"response", "message"}))
    return make_error(ErrorId::kConnectionsFile, message, {{"next", "correct that setting of the connection"}});
  return make_error(ErrorId::kServerAway, message);
}

Status statement_error(const SqlError& error, const std::string& server, const TableName& table) {
  const std::string cause =
      short_line(error.message.substr(0, error.state.empty() ? error.message.find('\n') : ~size_t{0}));
  // These are lost connections, deadlocks, exhausted resources, shutdowns, I/O errors, locks, and standbys.
  if (error.state.empty() || is_in_any_class(error, {"08", "40", "53", "57", "58", "55P03", "25P03", "25006"}))
    return make_error(ErrorId::kServerAway, absl::StrCat("PostgreSQL at ", server, ": ", cause));
  ErrorDetails details;
  if (!error.detail.empty()) details.emplace_back("detail", short_line(error.detail));
  if (!error.context.empty()) details.emplace_back("where", short_line(error.context));
  details.emplace_back("sqlstate", error.state);
  if (is_in_any_class(error, {"21", "22", "23", "44", "54", "P0"})) {
    details.emplace_back("next", "change the column or the constraint so that it accepts the row, and start again");
    return make_error(ErrorId::kRowRejected, absl::StrCat("table ", table.text(), " rejected a row: ", cause), details);
  }
  return make_error(is_in_any_class(error, {"42", "3F"}) ? ErrorId::kTableUnfit : ErrorId::kServerRefused,
                    absl::StrCat("could not write to table ", table.text(), " at ", server, ": ", cause), details);
}

SqlSession::SqlSession(const Target* target, std::unique_ptr<SqlConnection> connection)
    : target_(*target), connection_(std::move(connection)) {
  RS_CHECK(connection_ != nullptr && target_.connections != nullptr, "a session has the means to connect");
}

Status SqlSession::connect(const std::string& application_name, bool commits_durably) {
  RS_ASSIGN_OR_RETURN(settings, target_.connections->find(target_.url));
  settings_ = std::move(settings);
  const Keywords keywords = session_keywords(settings_, target_.database, application_name);
  server_ = absl::StrCat(settings_.get("host", "localhost"), ":", settings_.get("port", "5432"));
  connection_->set_patience(kServerPatienceNs);
  if (const std::optional<SqlError> error = connection_->connect(keywords))
    return login_error(redacted(*error), server_);
  RS_ASSIGN_OR_RETURN(rows, query(kSetUpSession, {commits_durably ? "on" : "off"}, 6));
  if (rows.size() != 1 || !absl::SimpleAtoi(rows[0][0], &server_version_)) return unexpected_response();
  if (server_version_ >= kOldestServerVersion) return Ok();
  return make_error(ErrorId::kServerUnfit, absl::StrCat("the server at ", server_, " is older than PostgreSQL 12"));
}

StatusOr<SqlRows> SqlSession::query(const std::string& statement, const std::vector<std::string>& parameters,
                                    size_t width) {
  SqlResult result = connection_->execute(statement, parameters);
  RS_RETURN_IF_ERROR(status_of(result.error));
  if (std::ranges::any_of(result.rows, [&](const auto& row) { return row.size() != width; }))
    return unexpected_response();
  return std::move(result.rows);
}

StatusOr<uint64_t> SqlSession::change(const std::string& statement, const std::vector<std::string>& parameters) {
  const SqlResult result = connection_->execute(statement, parameters);
  RS_RETURN_IF_ERROR(status_of(result.error));
  return result.changed_rows;
}

Status SqlSession::create(const std::string& statement) {
  std::optional<SqlError> error = connection_->execute(statement, {}).error;
  if (error && is_in_any_class(*error, {"23505", "42P07", "42710"})) error->state.clear();
  return status_of(error);
}

Status SqlSession::send_copy(std::string_view rows) { return status_of(connection_->send_copy(rows)); }

Status SqlSession::end_copy() { return status_of(connection_->end_copy().error); }

Status SqlSession::unexpected_response() const {
  return make_error(ErrorId::kServerRefused, absl::StrCat("the server at ", server_, " sent an unexpected result"));
}

SqlError SqlSession::redacted(SqlError error) const {
  for (std::string* text : {&error.message, &error.detail, &error.context}) *text = settings_.redact(*text);
  return error;
}

Status SqlSession::status_of(const std::optional<SqlError>& error) const {
  return error ? statement_error(redacted(*error), server_, target_.table) : Ok();
}
}  // namespace rs::postgres
