#include "connectors/mysql/requirements.h"

#include <algorithm>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace rs::mysql {
namespace {
struct NeededSetting {
  const char *name, *value;  // The value is as the server prints it.
  const char* statement;     // It is null if the server must be restarted.
};
constexpr NeededSetting kNeededSettings[] = {
    {"log_bin", "1", nullptr},
    {"log_replica_updates", "1", nullptr},
    {"binlog_format", "ROW", "SET PERSIST binlog_format = ROW"},
    {"binlog_row_image", "FULL", "SET PERSIST binlog_row_image = FULL"},
    {"binlog_row_metadata", "FULL", "SET PERSIST binlog_row_metadata = FULL"},
    {"binlog_row_value_options", "", "SET PERSIST binlog_row_value_options = ''"},
    {"binlog_transaction_compression", "0", "SET PERSIST binlog_transaction_compression = OFF"},
    {"binlog_order_commits", "1", "SET PERSIST binlog_order_commits = ON"},
    {"enforce_gtid_consistency", "ON", "SET PERSIST enforce_gtid_consistency = ON"},
    {"gtid_mode", "ON", "SET PERSIST gtid_mode = ON"},
};

class Shortcomings {
 public:
  explicit Shortcomings(Session* session) : session_(*session) {}

  Status check_settings() {
    const std::string names = absl::StrJoin(kNeededSettings, ", ", [](std::string* out, const NeededSetting& each) {
      absl::StrAppend(out, "@@global.", each.name);
    });
    RS_ASSIGN_OR_RETURN(values, session_.query_row("SELECT " + names, std::size(kNeededSettings)));
    for (size_t i = 0; i < values.size(); ++i) {
      const NeededSetting& setting = kNeededSettings[i];
      const std::string& value = values[i];
      if (value == setting.value) continue;
      faults_.push_back(absl::StrCat(setting.name, " is ", value == "0" ? "OFF" : value == "1" ? "ON" : value));
      has_log_ &= i != 0;
      if (setting.name == std::string_view("gtid_mode")) add_steps_of_gtid_mode(value);
      setting.statement != nullptr ? statements_.push_back(setting.statement)
                                   : restarts_.push_back(absl::StrCat("with the option ", setting.name));
    }
    return Ok();
  }

  // A user who may read all tables of a database learns that one does not exist. Any other is denied.
  Status check_privileges(const Subscription& subscription) {
    RS_ASSIGN_OR_RETURN(account, session_.query_row("SELECT CURRENT_USER()", 1));
    const size_t at = account[0].rfind('@');
    user_ = quoted_name(account[0].substr(0, at)) + "@" + quoted_name(account[0].substr(at + 1));
    RS_RETURN_IF_ERROR(check_privilege("SHOW REPLICAS", "REPLICATION SLAVE ON *.*").status());
    RS_ASSIGN_OR_RETURN(status, check_privilege("SHOW BINARY LOG STATUS", "REPLICATION CLIENT ON *.*"));
    if (has_log_ && !status.empty() && status[0].size() > 3 && !(status[0][2] + status[0][3]).empty()) {
      faults_.emplace_back("the log leaves out some databases");
      restarts_.emplace_back("without the options binlog-do-db and binlog-ignore-db");
    }
    std::set<std::pair<TableName, bool>> read;
    for (const postgres::SourceInput& input : subscription.inputs)
      if (!input.is_dropped) read.emplace(input.table.name, input.table.capture.is_pattern);
    for (const auto& [name, is_pattern] : read) {
      const std::string table = quoted_table(is_pattern ? TableName{name.schema, "rainstorm probe"} : name);
      const std::string object = is_pattern ? quoted_name(name.schema) + ".*" : table;
      RS_RETURN_IF_ERROR(check_privilege("SELECT * FROM " + table + " LIMIT 0", "SELECT ON " + object).status());
    }
    return Ok();
  }

  std::optional<postgres::Obstacle> obstacle() const {
    if (faults_.empty()) return std::nullopt;
    std::vector<std::string> steps;
    if (!restarts_.empty()) steps.push_back("restart the server " + absl::StrJoin(restarts_, ", and "));
    if (!statements_.empty()) steps.push_back("let an administrator run " + absl::StrJoin(statements_, "; "));
    return postgres::Obstacle{absl::StrJoin(faults_, ", "), absl::StrJoin(steps, ", and then ")};
  }

 private:
  // The server changes that mode only by one step at a time.
  void add_steps_of_gtid_mode(const std::string& mode) {
    if (mode == "OFF") statements_.emplace_back("SET PERSIST gtid_mode = OFF_PERMISSIVE");
    if (mode != "ON_PERMISSIVE") statements_.emplace_back("SET PERSIST gtid_mode = ON_PERMISSIVE");
  }

  StatusOr<std::vector<Session::Row>> check_privilege(const std::string& probe, const std::string& privilege) {
    constexpr uint16_t kNoDatabase = 1049;
    StatusOr<std::vector<Session::Row>> rows = session_.query(probe, 0);
    const uint16_t error = server_error_number(rows.status());
    if (error == kLacksPrivilege || error == kTableDenied || error == kColumnDenied) {
      faults_.push_back("the user lacks " + privilege);
      statements_.push_back("GRANT " + privilege + " TO " + user_);
    } else if (error != kNoSuchTable && error != kNoDatabase) {
      return rows;
    }
    return std::vector<Session::Row>();
  }

  Session& session_;
  std::string user_;
  bool has_log_ = true;
  std::vector<std::string> faults_, statements_, restarts_;
};
}  // namespace

StatusOr<std::optional<postgres::Obstacle>> missing_requirements(Session* session, const Subscription& subscription) {
  Shortcomings found(session);
  RS_RETURN_IF_ERROR(found.check_settings());
  RS_RETURN_IF_ERROR(found.check_privileges(subscription));
  return found.obstacle();
}

StatusOr<std::optional<postgres::Obstacle>> missing_settings(Session* session) {
  Shortcomings found(session);
  RS_RETURN_IF_ERROR(found.check_settings());
  return found.obstacle();
}

// A transaction moves from the first of these sets to the second. The end of the log is read last, so it includes both.
StatusOr<LogState> read_log_state(Session* session) {
  RS_ASSIGN_OR_RETURN(owned,
                      session->query_row("SELECT regexp_replace(@@global.gtid_owned, '(ANONYMOUS)?#[0-9]+', '')", 1));
  RS_ASSIGN_OR_RETURN(row,
                      session->query_row("SELECT @@global.gtid_purged, @@global.gtid_executed, @@global.read_only, "
                                         "@@lower_case_table_names, floor(unix_timestamp(now(6)) * 1000000)",
                                         5));
  RS_ASSIGN_OR_RETURN(end, session->query_row("SHOW BINARY LOG STATUS", 2));
  const std::optional<GtidSet> purged = GtidSet::parse(row[0]), executed = GtidSet::parse(row[1]);
  LogState state{.end = {number_of_log_file(end[0])},
                 .server_uuid = session->server_uuid(),
                 .is_read_only = row[2] != "0",
                 .folds_names = row[3] != "0"};
  if (!purged || !executed || !absl::SimpleAtoi(end[1], &state.end.offset) || !absl::SimpleAtoi(row[4], &state.micros))
    return session->unexpected_response();
  state.committing = GtidSet::parse(owned[0]).value_or(GtidSet());
  state.purged = *purged;
  state.executed = *executed;
  return state;
}
}  // namespace rs::mysql
