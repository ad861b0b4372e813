// The descriptor of the source postgres://.
#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "connectors/capture/event_lines.h"
#include "connectors/capture/row_lines.h"
#include "connectors/capture/subscription.h"
#include "connectors/capture/table_source.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/statements.h"
#include "connectors/registry.h"

namespace rs::postgres {
namespace {
Status check_source_query(std::string_view value) {
  const std::string text = absl::AsciiStrToLower(absl::StripLeadingAsciiWhitespace({value.data(), value.size()}));
  for (const char* start : {"select", "with", "table", "values", "(", "--", "/*"})
    if (text.starts_with(start) && text.find('\0') == std::string::npos) return Ok();
  return make_error(ErrorId::kBadValue, "query= expects a query", {{"next", "write it like query='SELECT * FROM t'"}});
}

Status check_only_value(const std::string& name, std::string_view value, const std::string& only,
                        const char* otherwise) {
  if (value == only) return Ok();
  return make_error(ErrorId::kBadValue, name + "=" + std::string(value) + ": invalid value",
                    {{"next", "use " + name + "=" + only + ", or omit it to " + otherwise}});
}

Status check_either_value(const std::string& name, std::string_view value, const std::string& one,
                          const std::string& other) {
  if (value == one || value == other) return Ok();
  return make_error(ErrorId::kBadValue, name + "=" + std::string(value) + ": invalid value",
                    {{"next", "use " + one + " or " + other}});
}

Status check_names(std::string_view value, const std::string& example, const char* names = "names") {
  if (!value.empty()) return Ok();
  return make_error(ErrorId::kBadValue, example.substr(0, example.find('=') + 1) + " expects " + names,
                    {{"next", "write it like " + example}});
}

constexpr Setting kSourceSettings[] = {
    {"query", "SQL", "read the result of this query; the URL then ends with the database", check_source_query},
    {"truncate", "delete", "with changes=on, TRUNCATE deletes all rows instead of stopping the job",
     [](std::string_view value) {
       return check_only_value("truncate", value, "delete", "stop the job when the table is truncated");
     }},
    {"publication", "NAME", "follow through this publication, instead of creating one",
     [](std::string_view value) {
       if (is_valid_name(value)) return Ok();
       return make_error(ErrorId::kBadValue, "publication= expects a name of 1 to 63 bytes");
     }},
    {"except", "TABLE,...", "tables or patterns that a pattern leaves out",
     [](std::string_view value) { return check_names(value, "except=audit,tmp_*", "names of tables"); }},
    {"copy", "none|first", "with changes=events, existing rows give events never, or once",
     [](std::string_view value) { return check_either_value("copy", value, "none", "first"); }},
    {"replay", "partition|topic", "what one consumer of the events in Kafka reads",
     [](std::string_view value) { return check_either_value("replay", value, "partition", "topic"); }},
    {"recopy", "TABLE,...", "a table is copied again when an update names it once more",
     [](std::string_view value) { return check_names(value, "recopy=orders,items"); }},
    {"bad_values", "null", "read a value as null if it is not UTF-8, or no line can hold it",
     [](std::string_view value) { return check_only_value("bad_values", value, "null", "stop at such a value"); }},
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

Status check_given_key(const Settings& settings, const std::vector<std::string>& key) {
  if (!settings.contains("key") || !settings.contains("changes")) return Ok();
  if (key.empty())
    return make_error(ErrorId::kBadValue, "the server knows no key of these rows", {{"next", "remove key="}});
  const std::vector<std::string> given = absl::StrSplit(settings.at("key"), ',');
  if (std::ranges::is_permutation(given, key)) return Ok();
  return make_error(ErrorId::kBadValue, "the server identifies these rows by " + absl::StrJoin(key, ","),
                    {{"next", "remove key="}});
}

StatusOr<ExternalInput> resolve_source(const ExternalRequest& request) {
  RS_ASSIGN_OR_RETURN(found, describe_source(request.end, request.access));
  Capture& capture = found.table.capture;
  if (request.end.settings.contains(kAlwaysDescribed)) capture.rows_for = RowsFor::kTables;
  ExternalInput input{.config = encode_source_table(found.table),
                      .partitions = 1,
                      .sample = std::move(found.sample),
                      .schema = capture.has_events ? event_schema(found.table) : source_schema(found.table)};
  if (!capture.has_events) input.key = found.table.key_names();
  RS_RETURN_IF_ERROR(check_given_key(request.end.settings, input.key));
  if (capture.rows_for == RowsFor::kTables) input.key.clear();  // The description has it.
  return input;
}

Status remove_subscription(const ExternalEnd& end, const ExternalAccess& access) {
  RS_ASSIGN_OR_RETURN(subscription, subscription_of(end, access));
  if (subscription.slot.empty()) return Ok();
  const Status removed = source_library(access).unsubscribe(subscription);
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
    RS_ASSIGN_OR_RETURN(bytes, source_library(access).held_bytes(subscription));
    sum += bytes;
  }
  return sum;
}

bool follows_table(const SourceAddress& source) { return source.settings.contains("changes"); }

bool follows_own_sink(const SourceAddress& source, const SinkAddress& sink) {
  if (!follows_table(source) || sink.scheme != source.scheme) return false;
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
    .resolve = resolve_source,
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
    .is_endless = postgres::follows_table,
    .reads = postgres::follows_own_sink,
    .external = &postgres::kSourceFunctions,
};
}  // namespace rs
