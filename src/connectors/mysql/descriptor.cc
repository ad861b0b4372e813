// The descriptor of the source mysql://.
#include "connectors/capture/source_settings.h"
#include "connectors/capture/subscription.h"
#include "connectors/capture/table_source.h"
#include "connectors/registry.h"

namespace rs::mysql {
namespace {
constexpr Setting kMysqlSettings[] = {
    postgres::kQuerySetting,
    postgres::kTruncateSetting,
    postgres::kExceptSetting,
    postgres::kCopySetting,
    postgres::kReplaySetting,
    postgres::kRecopySetting,
    postgres::kBadValuesSetting,
    {"cascades", "ignore", "follow a table although the log lacks what its foreign keys cascade",
     [](std::string_view value) {
       return postgres::check_only_value("cascades", value, "ignore", "refuse such a table");
     }},
};

Status check_mysql_url(std::string_view rest) {
  RS_ASSIGN_OR_RETURN(url, parse_url("mysql", rest));
  return url.path.empty() ? Ok() : postgres::parse_source_path(url).status();
}

constexpr ExternalSource kMysqlFunctions = {
    .is_linked = [](const Libraries& libraries) { return libraries.mysql != nullptr; },
    .resolve = postgres::resolve_table_source,
    .open = postgres::open_table_source,
};
}  // namespace
}  // namespace rs::mysql

namespace rs {
const SourceConnector kMysqlSource = {
    .scheme = "mysql",
    .argument = "//HOST/TABLE",
    .summary = "the same for MySQL",
    .location = Location::kExternal,
    .names = SourceConnector::Names::kOne,
    .parallel = false,
    .repeatable = false,
    .gives_rows = true,
    .names_logs = false,
    .settings = mysql::kMysqlSettings,
    .check_name = mysql::check_mysql_url,
    .is_endless = postgres::has_changes_setting,
    .external = &mysql::kMysqlFunctions,
};
}  // namespace rs
