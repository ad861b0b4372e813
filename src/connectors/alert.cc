#include "connectors/alert.h"

#include "base/error.h"
#include "storage/start.h"

namespace rs {
std::string alert_name(const SinkAddress& sink) { return is_alert(sink) ? sink.settings.at(kAlertSetting) : ""; }

int64_t alert_delay_micros(const SinkAddress& sink) {
  const auto found = sink.settings.find(kAlertDelaySetting);
  return found == sink.settings.end() ? 0 : storage::parse_duration_ns(found->second).value_or(0) / 1000;
}

Status check_alert_name(std::string_view value) {
  if (!value.empty()) return Ok();
  return make_error(ErrorId::kBadValue, "alert= expects a name", {{"next", "write it like alert=overheating"}});
}

Status check_alert_delay(std::string_view value) {
  if (storage::parse_duration_ns(value)) return Ok();
  return make_error(ErrorId::kBadValue, "alert_for=" + std::string(value) + ": invalid value",
                    {{"next", "write a length of time, such as 30s, 5m or 2h"}});
}

Status complete_alert_settings(SinkAddress* sink) {
  Settings& settings = sink->settings;
  if (is_alert(*sink)) settings.try_emplace("changes", kAlertChanges);
  const bool has_format = settings.contains("changes") && settings.at("changes") == kAlertChanges;
  if (is_alert(*sink) && !has_format)
    return make_error(ErrorId::kBadSink,
                      "an alert has its own messages, so it takes no changes=", {{"next", "remove changes="}});
  if (!is_alert(*sink) && (has_format || settings.contains(kAlertKeySetting) || settings.contains(kAlertDelaySetting)))
    return make_error(ErrorId::kBadSink, "this alert has no name", {{"next", "add alert=NAME after the sink"}});
  return Ok();
}
}  // namespace rs
