#include "plan/bind/stream_key.h"

#include <algorithm>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/stream/keyed_sink.h"
#include "plan/bind/bind.h"
#include "plan/plan.h"
#include "plan/stored/identity.h"

namespace rs {
StatusOr<std::string> plan_stream_key(const Edge& edge, const SinkSpec& sink, const RowBuilder& rows) {
  RS_CHECK(sink.scheme == "stream" && !sink.csv, "a table with a header has only one partition");
  const auto given = sink.settings.find("key");
  const bool is_given = given != sink.settings.end();
  if (is_given && given->second == "none") return "";
  // A reader's time would pass the results in a partition that it has not heard of yet (T7).
  if (!edge.event_times.empty()) {
    if (!is_given) return "";
    return make_error(ErrorId::kStreamPartitions, "key= cannot be used for results in event time",
                      {{"next", "leave it out; such results go to one partition, in their order"}});
  }
  RowBuilder copy = rows;  // The rows stay as they are.
  std::vector<std::string> columns;
  if (is_given) {
    columns = absl::StrSplit(given->second, ',');
  } else {
    columns = key_for_sink(edge, {}, &copy).value_or(columns);
    std::erase_if(columns, [](const std::string& name) { return name == "window_start" || name == "window_end"; });
  }
  const std::vector<std::string> names = copy.known_names();
  const bool has_tabs = copy.is_csv() && copy.dialect().separator == '\t';
  StreamKey key;
  for (const std::string& column : columns) {
    const auto place = static_cast<uint32_t>(std::ranges::find(names, column) - names.begin());
    uint32_t number = 0;
    // Records can have any member, but one that their sample lacks is more likely misspelled.
    if (sink.json && (place < names.size() || (copy.is_open() && (names.empty() || !is_given)))) {
      key.members.push_back(column);
    } else if (!sink.json && has_tabs && place < names.size()) {
      key.fields.push_back(place + 1);
    } else if (!is_given) {
      return "";
    } else if (!sink.json && absl::SimpleAtoi(column, &number) && number > 0) {
      key.fields.push_back(number);
    } else {
      return make_error(ErrorId::kNoColumn, "key=" + column + ": the result has no such column",
                        {{"next", sink.json ? "name a column of the result"
                                            : "write json: before the sink, or number a field between tabs: key=1"}});
    }
  }
  return key.empty() ? "" : encode_stream_key(std::move(key));
}

Status check_same_stream_keys(const Graph& before, const JobSpec& after) {
  for (const TaskSpec& task : before.tasks) {
    if (!task.sink || task.sink->connector != "stream") continue;
    const std::string key = stored_stream_key(*task.sink);
    for (const uint32_t branch : after.sinks()) {
      const SinkSpec& sink = after.sink_of(branch);
      if (key.empty() || sink.scheme != "stream" || sink.path != task.sink->path) continue;
      RS_ASSIGN_OR_RETURN(layout, bind_sink(after, branch));
      if (layout.stream_key != key)
        return update_refused("the key that chooses the partition of stream:" + sink.path + " would change");
    }
  }
  return Ok();
}
}  // namespace rs
