// The clauses of CREATE ALERT, which become settings of its sink.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "connectors/alert.h"
#include "sql/bind/binder.h"

namespace rs::sql {
void Binder::make_alert(const Statement& alert, const Table& table, SinkSpec* sink) {
  Settings clauses = {{kAlertSetting, alert.definition.name.text}};
  const std::vector<NamedColumn> columns = table.shown();
  std::vector<std::string> key;
  for (const std::string& name : alert.primary_key) {
    const auto found =
        std::ranges::find_if(columns, [&name](const NamedColumn& each) { return same_name(each.name(), name); });
    if (found == columns.end() || name.contains(',') || found->name() == kNoAlertKey)
      return builder_.fail(
          alert.definition.name.at,
          "the key `" + name +
              (found == columns.end() ? "` is not a column of the result" : "` has a name that a key cannot have"),
          "select the column, under a name that has no comma and is not `none`");
    key.push_back(found->name());
  }
  if (!key.empty()) clauses[kAlertKeySetting] = absl::StrJoin(key, ",");
  if (alert.alert_delay) {
    const int64_t micros = constant_micros(constant(*alert.alert_delay)).value_or(-1);
    const std::string delay = absl::StrCat(micros / 1000, "ms");
    if (micros < 0 || !check_alert_delay(delay).ok())
      return builder_.fail(alert.alert_delay->at, "expected a length of time", "write FOR INTERVAL '5 minutes'");
    clauses[kAlertDelaySetting] = delay;
  }
  sink->settings.merge(clauses);
  if (!clauses.empty())
    return builder_.fail(alert.text.at, "the statement already sets " + clauses.begin()->first + "=",
                         "remove that option from the sink");
  sink->json |= !sink->is_table();
  if (const Status complete = complete_alert_settings(sink); !complete.ok()) builder_.fail(alert.text.at, complete);
}
}  // namespace rs::sql
