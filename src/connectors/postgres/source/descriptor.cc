// The descriptor of the source postgres://.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/source/row_lines.h"
#include "connectors/postgres/source/subscription.h"
#include "connectors/postgres/source/table_source.h"
#include "connectors/registry.h"

namespace rs::postgres {
namespace {
Status check_source_query(std::string_view value) {
  const std::string text = absl::AsciiStrToLower(absl::StripLeadingAsciiWhitespace({value.data(), value.size()}));
  for (const char* start : {"select", "with", "table", "values", "(", "--", "/*"})
    if (text.starts_with(start) && text.find('\0') == std::string::npos) return Ok();
  return make_error(ErrorId::kBadValue, "query= expects a query", {{"next", "write it like query='SELECT * FROM t'"}});
}

constexpr Setting kSourceSettings[] = {
    {"query", "SQL", "read the result of this query; the URL then ends with the database", check_source_query},
    {"truncate", "delete", "with changes=on, TRUNCATE deletes all rows instead of stopping the job",
     [](std::string_view value) {
       if (value == "delete") return Ok();
       return make_error(ErrorId::kBadValue, "truncate=" + std::string(value) + ": invalid value",
                         {{"next", "use truncate=delete, or omit it to stop the job when the table is truncated"}});
     }},
};

// The path of a query is empty or names a database, which looks like a table.
Status check_source_url(std::string_view rest) {
  RS_ASSIGN_OR_RETURN(url, parse_url("postgres", rest));
  return url.path.empty() ? Ok() : parse_table_path(url.path).status();
}

Status check_given_key(const Settings& settings, const std::vector<std::string>& key) {
  if (!settings.contains("key") || key.empty()) return Ok();
  const std::vector<std::string> given = absl::StrSplit(settings.at("key"), ',');
  if (std::ranges::is_permutation(given, key)) return Ok();
  return make_error(ErrorId::kBadValue, "the server identifies these rows by " + absl::StrJoin(key, ","),
                    {{"next", "remove key="}});
}

StatusOr<ExternalInput> resolve_source(const ExternalRequest& request) {
  RS_ASSIGN_OR_RETURN(found, describe_source(request.end, request.access));
  ExternalInput input{.config = encode_source_table(found.table),
                      .partitions = 1,
                      .sample = std::move(found.sample),
                      .schema = source_schema(found.table)};
  for (const uint32_t column : found.table.key) input.key.push_back(found.table.columns[column].name);
  RS_RETURN_IF_ERROR(check_given_key(request.end.settings, input.key));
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

bool follows_table(const SourceAddress& source) { return source.settings.contains("changes"); }

bool follows_own_sink(const SourceAddress& source, const SinkAddress& sink) {
  return follows_table(source) && sink.scheme == source.scheme && sink.path == source.paths.at(0).text;
}

constexpr ExternalSource kSourceFunctions = {
    .is_linked = [](const Libraries& libraries) { return libraries.postgres != nullptr; },
    .resolve = resolve_source,
    .open = open_table_source,
    .remove = remove_subscription,
};
}  // namespace
}  // namespace rs::postgres

namespace rs {
const SourceConnector kPostgresSource = {
    .scheme = "postgres",
    .argument = "//HOST/TABLE",
    .summary = "a table or a query; changes=on follows the table",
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
