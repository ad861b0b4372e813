#include "connectors/changes.h"

#include <string>

#include "base/error.h"
#include "connectors/alert.h"
#include "connectors/table/table.h"
#include "format/data_type.h"

namespace rs {
namespace {
ChangeFormat change_format_named(std::string_view name) {
  if (name == "on" || name == "upserts") return ChangeFormat::kUpserts;
  if (name == "debezium") return ChangeFormat::kDebezium;
  if (name == "events") return ChangeFormat::kEvents;
  return name == "weights" || name == kAlertChanges ? ChangeFormat::kWeights : ChangeFormat::kNone;
}

template <bool kOfSink>
Status check_change_format(std::string_view value) {
  const ChangeFormat format = change_format_named(value);
  const bool is_of_source = format == ChangeFormat::kDebezium || format == ChangeFormat::kEvents;
  if (format != ChangeFormat::kNone && !(kOfSink ? is_of_source : value == kAlertChanges)) return Ok();
  return make_error(ErrorId::kBadValue, "changes=" + std::string(value) + ": invalid value",
                    {{"next", kOfSink ? "use weights or upserts" : "use on, upserts, debezium, weights or events"}});
}

Status check_change_key(std::string_view value) {
  if (("," + std::string(value) + ",").find(",,") == std::string::npos) return Ok();
  return make_error(ErrorId::kBadValue, "key= expects names of columns", {{"next", "write it like key=order,line"}});
}

Status check_key_types(std::string_view value) { return parse_schema(value).status(); }

Status check_history(std::string_view value) {
  if (value == "on" || value == "timed") return Ok();
  return make_error(ErrorId::kBadValue, "history=" + std::string(value) + ": invalid value",
                    {{"next", "use on or timed"}});
}

Status check_on_error(std::string_view value) {
  if (value == "quarantine") return Ok();
  return make_error(ErrorId::kBadValue, "on_error=" + std::string(value) + ": invalid value",
                    {{"next", "use quarantine, or remove the setting"}});
}

constexpr Setting kSourceChangeSettings[] = {
    {"changes", "on|upserts|debezium|weights|events", "the rows are changes of a table", check_change_format<false>},
    {"key", "COLUMN,...", "with changes=, the columns that identify a row", check_change_key},
    {"key_types", "COLUMN:TYPE,...", "with key=, the types by which its columns are compared", check_key_types},
    {"history", "on|timed",
     "with changes=, each change is an appended row, with the column __change; timed adds __deleted_at", check_history},
    {"on_error", "quarantine", "in a job that serves views, a bad line is set aside", check_on_error},
};
constexpr Setting kSinkChangeSettings[] = {
    {"changes", "weights|upserts", "how rows are taken back", check_change_format<true>},
    {kAlertSetting, "NAME", "send a message when a key enters the result, and when it leaves", check_alert_name},
    {kAlertKeySetting, "COLUMN,...|none", "with alert=, the key (that of the result)", check_change_key},
    {kAlertDelaySetting, "TIME", "with alert=, how long a key must stay before it fires", check_alert_delay},
};
}  // namespace

ChangeFormat change_format_of(const Settings& settings) {
  const auto found = settings.find("changes");
  return found == settings.end() ? ChangeFormat::kNone : change_format_named(found->second);
}

bool has_changing_rows(const SourceAddress& source) {
  return change_format_of(source.settings) > ChangeFormat::kEvents && !source.settings.contains("history");
}

bool has_deletion_times(const Settings& settings) {
  const auto found = settings.find("history");
  return found != settings.end() && found->second == "timed";
}

std::span<const Setting> change_settings(bool of_sink) {
  return of_sink ? std::span<const Setting>(kSinkChangeSettings) : kSourceChangeSettings;
}

bool has_change_messages(const SourceAddress& source) {
  const SourceConnector& connector = source.connector();
  const ChangeFormat format = change_format_of(source.settings);
  return connector.gives_rows
             ? format != ChangeFormat::kEvents
             : (connector.has_messages || table::is_written(source)) && format > ChangeFormat::kWeights;
}
}  // namespace rs
