#include "plan/bind/alert_sink.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "connectors/alert.h"
#include "operators/weighted/plan.h"

namespace rs {
namespace {
std::optional<std::vector<std::string>> key_of_alert(const SinkSpec& sink, const Edge& edge) {
  const auto given = sink.settings.find(kAlertKeySetting);
  if (given == sink.settings.end()) return edge.unique_key;
  if (given->second == kNoAlertKey) return std::vector<std::string>();
  return std::vector<std::string>(absl::StrSplit(given->second, ','));
}

Status check_takes_messages(const SinkSpec& sink) {
  const char* const kind = sink.is_stdout()              ? "standard output"
                           : sink.connector().takes_rows ? "a table"
                           : !sink.partitions.empty()    ? "a partitioned output"
                                                         : nullptr;
  if (kind != nullptr)
    return make_error(ErrorId::kBadSink, absl::StrCat("the messages of an alert cannot go to ", kind),
                      {{"next", "send them to a webhook, a topic, a stream or a file such as json:alerts.jsonl"}});
  if (sink.json && sink.codec == nullptr && !sink.settings.contains("format")) return Ok();
  return make_error(ErrorId::kBadSink, "the messages of an alert are JSON",
                    {{"next", "write json: before the sink, and no other format"}});
}
}  // namespace

Status bind_alert_sink(const SinkSpec& sink, const Edge& edge, RowBuilder* rows) {
  RS_RETURN_IF_ERROR(check_takes_messages(sink));
  if (!edge.has_weights)
    return make_error(ErrorId::kBadSink,
                      "no row ever leaves this result, so the alert " + alert_name(sink) + " could never be resolved",
                      {{"next",
                        "on live input, group the rows, or keep only recent ones with WHERE ts > now() - INTERVAL '5 "
                        "minutes'; to send each row once, use CREATE SINK or COPY"}});
  const std::optional<std::vector<std::string>> key = key_of_alert(sink, edge);
  if (!key)
    return make_error(ErrorId::kBadSink, "the alert " + alert_name(sink) + " needs the columns that identify a row",
                      {{"next", "add KEY (COLUMN, ...) before TO, or in verbs alert_key=COLUMN,... after the sink"}});
  for (const std::string& name : *key) {
    RS_ASSIGN_OR_RETURN(column, rows->find(name));
    if (column.name != name)
      return make_error(ErrorId::kBadSink, "the key `" + name + "` is not a column of the result",
                        {{"next", "select it as a column with exactly that name"}});
  }
  for (const char* const member : weighted::kAlertMembers)
    if (rows->has_column(member))
      return make_error(ErrorId::kBadSink,
                        absl::StrCat("an alert adds the member `", member, "`, but the rows already have one"),
                        {{"next", "give that column another name"}});
  rows->add_step(rows::Filter{weighted::compare_weight("!=", *rows)});
  rows->set({.name = weighted::kAlertWeightMember, .slot = rows->weight().value(), .type = rows::Type::kInteger});
  rows->set_weight(std::nullopt);
  return Ok();
}

std::optional<weighted::Alert> planned_alert(const SinkSpec& sink, const Edge& edge) {
  if (!is_alert(sink)) return std::nullopt;
  return weighted::Alert{.name = alert_name(sink),
                         .key = key_of_alert(sink, edge).value_or(std::vector<std::string>()),
                         .delay_micros = alert_delay_micros(sink)};
}
}  // namespace rs
