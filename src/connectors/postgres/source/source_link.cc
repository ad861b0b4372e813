#include "connectors/postgres/source/source_link.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/rules.h"
#include "connectors/capture/row_lines.h"

namespace rs::postgres {
namespace {
// A copy waits for the job as long as it must. A wait for a lock becomes an outage, which the job shows. A commit does
// not keep its locks while it waits for a standby.
constexpr const char* kSessionLimits[][2] = {
    {"statement_timeout", "0"},      {"idle_in_transaction_session_timeout", "0"},
    {"idle_session_timeout", "0"},   {"transaction_timeout", "0"},
    {"lock_timeout", "2s"},          {"jit", "off"},
    {"synchronous_commit", "local"}, {"default_transaction_read_only", "off"}};

// The arguments are the name of a setting, which old servers may lack, its value, and whether it is local.
constexpr const char* kSetSetting = "CASE WHEN current_setting('$0', true) <> '' THEN set_config('$0', '$1', $2) END";

// The locale of money also decides where the decimal point is, so C can replace only one with two decimals.
constexpr const char* kSetMoney =
    "CASE WHEN $0 OR scale(0::money::numeric) = 2 THEN set_config('lc_monetary', 'C', $1) END";

// The server would end a copy or the stream at the first stored byte that is not UTF-8, and never get past it.
constexpr const char* kTakeAnyBytes =
    "CASE WHEN current_setting('server_encoding') = 'SQL_ASCII' THEN set_config('client_encoding', 'SQL_ASCII', $0) "
    "END";

std::string set_source_settings(const Rules& rules, bool follows, bool is_local) {
  std::vector<std::string> calls = {absl::Substitute(kSetMoney, !rules.reads_money_by_locale, is_local)};
  if (follows) calls.push_back(absl::Substitute(kTakeAnyBytes, is_local));
  const auto add = [&](const char* const* setting) {
    calls.push_back(absl::Substitute(kSetSetting, setting[0], setting[1], is_local));
  };
  for (const auto& setting : kValueSettings) add(setting);
  for (const auto& setting : kSessionLimits) add(setting);
  return "SELECT " + absl::StrJoin(calls, ", ");
}
}  // namespace

std::string reader_name(uint64_t incarnation) {
  return absl::StrCat("rainstorm ", absl::Hex(incarnation, absl::kZeroPad16));
}

SourceLink::SourceLink(const Subscription& subscription, const NewConnection& connection, bool replicates)
    : target_{.url = subscription.url,
              .connections = subscription.connections,
              .database = subscription.inputs.at(0).table.database},
      rules_(*subscription.rules),
      follows_(!subscription.slot.empty()),
      replicates_(replicates),
      unowned_(connection()),
      wire(*unowned_),
      sql(&target_, std::move(unowned_)) {
  sql.read_with(replicates
                    ? Keywords{{"replication", "database"}, {"application_name", reader_name(subscription.incarnation)}}
                    : Keywords());
}

Status SourceLink::connect() {
  RS_RETURN_IF_ERROR(sql.connect());
  RS_RETURN_IF_ERROR(sql.run(set_source_settings(rules_, follows_, false)));
  // A new slot waits for open transactions as for locks. With a limit, a busy server might never give it a snapshot.
  return replicates_ ? sql.run("SET wal_sender_timeout = '60s'; SET lock_timeout = 0") : Ok();
}

Status SourceLink::set_for_transaction() { return sql.run(set_source_settings(rules_, follows_, true)); }

StatusOr<uint32_t> SourceLink::process_id() {
  RS_ASSIGN_OR_RETURN(rows, sql.query("SELECT pg_backend_pid()", {}, 1));
  uint32_t pid = 0;
  if (rows.size() != 1 || !absl::SimpleAtoi(rows[0][0], &pid)) return sql.unexpected_response();
  return pid;
}
}  // namespace rs::postgres
