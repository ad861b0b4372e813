#include "connectors/postgres/source/subscription.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "connectors/changes.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/database.h"
#include "connectors/postgres/source/planned_settings.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
// The names of slots are shared by all databases of a server.
std::string slot_name(const ExternalEnd& end, const std::string& database) {
  const auto place = static_cast<uint32_t>(hash64(absl::StrCat(end.url.user, "@", end.url.host, "/", database)));
  return absl::StrCat("rainstorm_", absl::Hex(end.job.high, absl::kZeroPad16), absl::Hex(end.job.low, absl::kZeroPad16),
                      "_", absl::Hex(place, absl::kZeroPad8));
}

Status check_source_settings(const Settings& settings) {
  const auto refuse = [](const char* message, const char* next) {
    return make_error(ErrorId::kBadValue, message, {{"next", next}});
  };
  const ChangeFormat changes = change_format_of(settings);
  if (changes != ChangeFormat::kNone && changes != ChangeFormat::kUpserts)
    return refuse("PostgreSQL reports its changes in its own format", "use changes=on");
  if (changes != ChangeFormat::kNone && settings.contains("query"))
    return refuse("a query cannot be followed", "follow its tables with changes=on, and do the rest in the job");
  if (changes == ChangeFormat::kNone && settings.contains("truncate"))
    return refuse("truncate= applies only to a table that is followed", "add changes=on");
  return Ok();
}

StatusOr<SourceTable> wanted_table(const ExternalEnd& end) {
  const auto query = end.settings.find("query");
  if (query == end.settings.end()) {
    RS_ASSIGN_OR_RETURN(path, parse_table_path(end.url.path));
    return SourceTable{.database = std::move(path.database),
                       .name = std::move(path.table),
                       .follows_truncate = end.settings.contains("truncate")};
  }
  const std::string& database = end.url.path;
  if (!database.empty() && (!is_valid_name(database) || database.find('/') != std::string::npos))
    return make_error(ErrorId::kBadUrl, "with query=, the URL names no table",
                      {{"next", "write postgres://HOST/DATABASE"}});
  return SourceTable{.database = database,
                     .query = query->second.substr(0, query->second.find_last_not_of("; \t\r\n") + 1)};
}
}  // namespace

SourceLibrary& source_library(const ExternalAccess& access) {
  SourceLibrary* const library = access.libraries.postgres == nullptr ? nullptr : access.libraries.postgres->sources();
  RS_CHECK(library != nullptr, "the build has the library");
  return *library;
}

StatusOr<Description> describe_source(const ExternalEnd& end, const ExternalAccess& access) {
  RS_RETURN_IF_ERROR(check_source_settings(end.settings));
  RS_ASSIGN_OR_RETURN(table, wanted_table(end));
  table.has_types = end.settings.contains(kWithTypes);
  table.is_copied_whole = end.settings.contains(kCopiedWhole);
  const std::string slot = end.settings.contains("changes") ? slot_name(end, table.database) : "";
  return source_library(access).describe({end.url, access.connections, {std::move(table)}, slot});
}

StatusOr<Subscription> subscription_of(const ExternalEnd& end, const ExternalAccess& access) {
  RS_ASSIGN_OR_RETURN(table, decode_source_table(end.config));
  const std::string slot = table.key.empty() ? "" : slot_name(end, table.database);
  return Subscription{end.url, access.connections, {std::move(table)}, slot};
}
}  // namespace rs::postgres
