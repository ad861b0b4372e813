// The descriptor of the source postgres://.
#include <algorithm>
#include <set>

#include "absl/strings/str_split.h"
#include "base/error.h"
#include "connectors/capture/source_settings.h"
#include "connectors/capture/subscription.h"
#include "connectors/capture/table_source.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/statements.h"
#include "connectors/registry.h"

namespace rs::postgres {
namespace {
constexpr Setting kSourceSettings[] = {
    kQuerySetting,
    kTruncateSetting,
    {"publication", "NAME", "follow through this publication, instead of creating one",
     [](std::string_view value) {
       if (is_valid_name(value)) return Ok();
       return make_error(ErrorId::kBadValue, "publication= expects a name of 1 to 63 bytes");
     }},
    kExceptSetting,
    kCopySetting,
    kReplaySetting,
    kRecopySetting,
    kBadValuesSetting,
    {"messages", "PREFIX,...", "the logical messages that give events, or none (default: *)",
     [](std::string_view value) { return check_names(value, "messages=audit,outbox_* or messages=none"); }},
    {"failover", "off", "the slot waits for no standby, and does not survive a failover",
     [](std::string_view value) { return check_only_value("failover", value, "off", "keep a failover slot"); }},
};

// The path of a query is empty or names a database, which looks like a table.
Status check_source_url(std::string_view rest) {
  RS_ASSIGN_OR_RETURN(url, parse_url("postgres", rest));
  return url.path.empty() ? Ok() : parse_table_path(url.path).status();
}

Status remove_subscription(const ExternalEnd& end, const ExternalAccess& access) {
  RS_ASSIGN_OR_RETURN(subscription, subscription_of(end, access));
  if (subscription.slot.empty()) return Ok();
  const Status removed = source_library(end.url, access).unsubscribe(subscription);
  if (removed.ok()) return Ok();
  const ErrorReport report = report_of(removed);
  // Callers show only the message.
  return make_error(report.row->id, "could not drop the job's replication slot and publication: " + report.message +
                                        "; the slot keeps its WAL until you run SELECT pg_drop_replication_slot('" +
                                        subscription.slot + "'); DROP PUBLICATION IF EXISTS " + subscription.slot);
}

StatusOr<uint64_t> bytes_held_by_slots(std::span<const ExternalEnd> ends, const ExternalAccess& access) {
  std::set<std::string> slots;
  uint64_t sum = 0;
  for (const ExternalEnd& end : ends) {
    RS_ASSIGN_OR_RETURN(subscription, subscription_of(end, access));
    if (subscription.slot.empty() || !slots.insert(subscription.slot).second) continue;
    RS_ASSIGN_OR_RETURN(bytes, source_library(end.url, access).held_bytes(subscription));
    sum += bytes;
  }
  return sum;
}

bool follows_own_sink(const SourceAddress& source, const SinkAddress& sink) {
  if (!has_changes_setting(source) || sink.scheme != source.scheme) return false;
  const std::string& pattern = source.paths.at(0).text;
  if (pattern.find('*') == std::string::npos) return sink.path == pattern;
  const StatusOr<Url> from = parse_url("postgres", pattern), to = parse_url("postgres", sink.path);
  if (!from.ok() || !to.ok() || from->host != to->host) return false;
  TablePath read = parse_table_path(from->path).value_or(TablePath());
  TablePath written = parse_table_path(to->path).value_or(TablePath());
  for (TablePath* each : {&read, &written})
    if (each->table.schema.empty()) each->table.schema = "public";
  written.table.name = with_table_name(written.table.name, read.table.name);
  const std::string exceptions = source.settings.contains("except") ? source.settings.at("except") : "";
  const SourceTable input{.name = read.table,
                          .capture = {.is_pattern = true, .exceptions = absl::StrSplit(exceptions, ',')}};
  return read.database == written.database && input.matches(written.table);
}

constexpr ExternalSource kSourceFunctions = {
    .is_linked = [](const Libraries& libraries) { return libraries.postgres != nullptr; },
    .resolve = resolve_table_source,
    .open = open_table_source,
    .remove = remove_subscription,
    .held_bytes = bytes_held_by_slots,
};
}  // namespace
}  // namespace rs::postgres

namespace rs {
const SourceConnector kPostgresSource = {
    .scheme = "postgres",
    .argument = "//HOST/TABLE",
    .summary = "a table or a query; changes=on or changes=events follows tables",
    .location = Location::kExternal,
    .names = SourceConnector::Names::kOne,
    .parallel = false,
    .repeatable = false,
    .gives_rows = true,
    .names_logs = false,
    .settings = postgres::kSourceSettings,
    .check_name = postgres::check_source_url,
    .is_endless = postgres::has_changes_setting,
    .reads = postgres::follows_own_sink,
    .external = &postgres::kSourceFunctions,
};
}  // namespace rs
