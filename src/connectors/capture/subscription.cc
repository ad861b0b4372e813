#include "connectors/capture/subscription.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "connectors/capture/planned_settings.h"
#include "connectors/changes.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/database.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
// The names of slots are shared by all databases of a server. Events, and each given publication, need their own.
std::string slot_name(const ExternalEnd& end, const SourceTable& table) {
  const Capture& capture = table.capture;
  const auto place = static_cast<uint32_t>(
      hash64(absl::StrCat(end.url.user, "@", end.url.host, "/", table.database, capture.has_events ? " events" : "",
                          capture.publication.empty() ? "" : "/" + capture.publication)));
  return absl::StrCat("rainstorm_", absl::Hex(end.job.high, absl::kZeroPad16), absl::Hex(end.job.low, absl::kZeroPad16),
                      "_", absl::Hex(place, absl::kZeroPad8));
}

Status check_source_settings(const Settings& settings) {
  const auto refuse = [](const std::string& message, const char* next) {
    return make_error(ErrorId::kBadValue, message, {{"next", next}});
  };
  const ChangeFormat changes = change_format_of(settings);
  if (changes != ChangeFormat::kNone && changes != ChangeFormat::kUpserts && changes != ChangeFormat::kEvents)
    return refuse("the server reports its changes in its own format", "use changes=on or changes=events");
  if (changes != ChangeFormat::kNone && settings.contains("query"))
    return refuse("a query cannot be followed", "follow its tables with changes=on, and do the rest in the job");
  if (changes != ChangeFormat::kUpserts && settings.contains("truncate"))
    return refuse("truncate= applies only to a table that is followed with changes=on", "use changes=on, or remove it");
  for (const std::string name : {"publication", "recopy", "bad_values", "failover", "cascades"})
    if (changes == ChangeFormat::kNone && settings.contains(name))
      return refuse(name + "= applies only to a table that is followed", "add changes=on");
  for (const std::string name : {"messages", "copy"})
    if (changes != ChangeFormat::kEvents && settings.contains(name))
      return refuse(name + "=" + settings.at(name) + " applies only to events", "use changes=events, or remove it");
  return Ok();
}

StatusOr<Capture> capture_of(const Settings& settings, const TableName& table) {
  const auto value_of = [&](const char* name) { return settings.contains(name) ? settings.at(name) : ""; };
  Capture capture{.publication = value_of("publication"),
                  .has_events = change_format_of(settings) == ChangeFormat::kEvents,
                  .skips_copy = value_of("copy") == "none",
                  .is_pattern = settings.contains("changes") && table.name.find('*') != std::string::npos,
                  .exceptions = absl::StrSplit(value_of("except"), ',', absl::SkipEmpty())};
  if (settings.contains(kRowsFor)) capture.rows_for = static_cast<RowsFor>(settings.at(kRowsFor).at(0) - '0');
  if (capture.is_pattern || capture.exceptions.empty()) return capture;
  return make_error(ErrorId::kBadValue, "except= applies only to a pattern of tables",
                    {{"next", "write a * in the URL, as in orders_* changes=on except=orders_old,*_tmp"}});
}

StatusOr<SourceTable> wanted_table(const ExternalEnd& end) {
  const auto query = end.settings.find("query");
  if (query == end.settings.end()) {
    RS_ASSIGN_OR_RETURN(path, parse_source_path(end.url));
    RS_ASSIGN_OR_RETURN(capture, capture_of(end.settings, path.table));
    return SourceTable{.database = std::move(path.database),
                       .name = std::move(path.table),
                       .follows_truncate = end.settings.contains("truncate"),
                       .capture = std::move(capture)};
  }
  const std::string& database = end.url.path;
  if (!database.empty() && (!is_valid_name(database) || database.find('/') != std::string::npos))
    return make_error(ErrorId::kBadUrl, "with query=, the URL names no table",
                      {{"next", "write " + end.url.scheme + "://HOST/DATABASE"}});
  return SourceTable{.database = database,
                     .query = query->second.substr(0, query->second.find_last_not_of("; \t\r\n") + 1)};
}
}  // namespace

// MySQL has no schemas, so its databases take their place, and one feed can follow tables of several.
StatusOr<TablePath> parse_source_path(const Url& url) {
  StatusOr<TablePath> path = parse_table_path(url.path);
  if (url.scheme != "mysql") return path;
  if (path.ok() && (path->database.empty() || path->table.schema.empty()))
    return TablePath{"", {path->database + path->table.schema, path->table.name}};
  return make_error(ErrorId::kBadUrl,
                    path.ok()                ? "MySQL has no schemas within a database"
                    : url.path.contains('?') ? "a MySQL URL takes no parameters after ?"
                                             : report_of(path.status()).message,
                    {{"next", "write mysql://HOST/[DATABASE.]TABLE, and put other settings into a named connection"}});
}

SourceLibrary& source_library(const Url& url, const ExternalAccess& access) {
  const Libraries& linked = access.libraries;
  SourceLibrary* const library = url.scheme == "mysql"        ? linked.mysql
                                 : linked.postgres == nullptr ? nullptr
                                                              : linked.postgres->sources();
  RS_CHECK(library != nullptr, "the build has the library");
  return *library;
}

StatusOr<Description> describe_source(const ExternalEnd& end, const ExternalAccess& access) {
  RS_RETURN_IF_ERROR(check_source_settings(end.settings));
  RS_ASSIGN_OR_RETURN(table, wanted_table(end));
  table.has_types = end.settings.contains(kWithTypes);
  table.is_copied_whole = end.settings.contains(kCopiedWhole);
  table.is_mysql = end.url.scheme == "mysql";
  table.is_copied_exactly = end.settings.contains(kCopiedExactly) && !table.is_mysql;
  const std::string slot = end.settings.contains("changes") ? slot_name(end, table) : "";
  Subscription wanted{end.url, access.connections, std::vector<SourceInput>(1), slot};
  wanted.inputs[0].table = std::move(table);
  wanted.inputs[0].ignores_cascades = end.settings.contains("cascades");
  return source_library(end.url, access).describe(wanted);
}

StatusOr<Subscription> subscription_of(const ExternalEnd& end, const ExternalAccess& access) {
  RS_ASSIGN_OR_RETURN(table, decode_source_table(end.config));
  const std::string slot = table.is_followed() ? slot_name(end, table) : "";
  table.follows_truncate = end.settings.contains("truncate");  // An update may have changed the setting.
  SourceInput input{.table = std::move(table)};
  input.has_deletion_times = has_deletion_times(end.settings);
  input.nulls_bad_values = end.settings.contains("bad_values");
  input.ignores_cascades = end.settings.contains("cascades");
  input.fails_over = !end.settings.contains("failover");
  const Capture& capture = input.table.capture;
  input.copies_once = capture.has_events && !capture.skips_copy && end.settings.contains("copy");
  input.replays_partitions = end.settings.contains("replay") && end.settings.at("replay") == "partition";
  if (end.settings.contains("recopy"))
    input.recopied = absl::StrSplit(end.settings.at("recopy"), ',', absl::SkipEmpty());
  input.message_prefixes = absl::StrSplit(end.settings.contains("messages") ? end.settings.at("messages") : "*", ',');
  std::erase(input.message_prefixes, "none");
  return Subscription{end.url, access.connections, {std::move(input)}, slot};
}
}  // namespace rs::postgres
