// The settings that make a sink an alert. Such a sink gets a message when a key enters the result, and one when it
// leaves (docs/guides/alerts.md).
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "connectors/connector.h"

namespace rs {
constexpr const char *kAlertSetting = "alert", *kAlertKeySetting = "alert_key", *kAlertDelaySetting = "alert_for";
constexpr const char* kAlertChanges = "alerts";  // The value of changes= that alert= implies.
constexpr const char* kNoAlertKey = "none";      // With this key, all rows of the result count as one.

inline bool is_alert(const SinkAddress& sink) { return sink.settings.contains(kAlertSetting); }
std::string alert_name(const SinkAddress& sink);      // It is empty for any other sink.
int64_t alert_delay_micros(const SinkAddress& sink);  // How long a key must stay before it fires.

Status check_alert_name(std::string_view value);
Status check_alert_delay(std::string_view value);
// Adds changes=alerts to an alert. Fails if the settings contradict each other.
Status complete_alert_settings(SinkAddress* sink);
}  // namespace rs
