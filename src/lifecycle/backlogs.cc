#include "lifecycle/backlogs.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/table_shape.h"
#include "lifecycle/sink_change.h"
#include "plan/lowering/isolation.h"

namespace rs {
std::vector<uint32_t> sinks_of_transaction(const GroupGraph& graph, uint32_t sink) {
  const auto transaction_of = [&graph](uint32_t group) {
    const std::optional<SinkSpecPhysical>& spec = graph.task(group).sink;
    return spec ? decode_table_shape(spec->table_shape).value_or(TableShape()).transaction : 0;
  };
  const uint32_t transaction = transaction_of(sink);
  if (transaction == 0) return {sink};
  std::vector<uint32_t> sinks;
  for (uint32_t group = 1; group < graph.size(); ++group)
    if (transaction_of(group) == transaction) sinks.push_back(group);
  return sinks;
}

std::vector<EndingBacklog> ending_backlogs(const Graph& before, const Graph& after,
                                           const std::vector<std::optional<uint32_t>>& origins) {
  const GroupGraph old(before), next(after);
  const auto continues = [&](uint32_t former, uint32_t group) {
    const SinkSpecPhysical &was = old.task(former).sink.value(), &is = next.task(group).sink.value();
    return origins[group] == former && was.partitioning == is.partitioning && was.parquet == is.parquet &&
           encode_table_shape(old.shape_of(former)) == encode_table_shape(next.shape_of(group));
  };
  const auto is_removed = [&origins](uint32_t former) {
    return std::ranges::count(origins, std::optional(former)) == 0;
  };
  std::vector<EndingBacklog> ending;
  for (uint32_t group = 1; group < old.size(); ++group) {
    if (!keeps_backlog(old.task(group))) continue;
    const std::vector<uint32_t> sinks = sinks_of_transaction(old, group);
    const auto successor = static_cast<uint32_t>(std::ranges::find(origins, std::optional(group)) - origins.begin());
    if (is_removed(group) || !std::ranges::equal(sinks, sinks_of_transaction(next, successor), continues))
      ending.push_back({group, std::ranges::all_of(sinks, is_removed)});
  }
  return ending;
}

Status continue_backlogs(const Graph& before, bool accepts_loss, JobChange* change, Graph* after) {
  const std::vector<TaskId> old_starts = group_starts(before), starts = group_starts(*after);
  for (size_t group = 0; group < starts.size(); ++group) {
    const std::optional<uint32_t> origin = change->groups[group];
    if (!origin || !keeps_backlog(before.tasks[old_starts[*origin].value])) continue;
    const size_t next = starts[group].value + 1;
    if (next < after->tasks.size() && !begins_group(after->tasks[next]))
      return update_refused(name_of_sink(after->tasks[next]) + " keeps a backlog, so it cannot get further tasks");
    add_backlog(starts[group], after);
  }
  const std::vector<EndingBacklog> ending = ending_backlogs(before, *after, change->groups);
  if (ending.empty()) return Ok();
  after->discards_backlogs = accepts_loss && std::ranges::any_of(ending, &EndingBacklog::is_removed);
  change->filled.insert(change->filled.begin(), kBacklogCheck);
  return Ok();
}

std::string unreceived_rows_text(const TaskSpec& sink, const std::string& rows) {
  return absl::StrCat(name_of_sink(sink), " has not received ", rows, rows == "1" ? " row" : " rows");
}

Status unreceived_rows_error(const TaskSpec& sink, uint64_t rows, bool is_removed) {
  if (!is_removed)
    return make_error(ErrorId::kUpdateRefused,
                      unreceived_rows_text(sink, std::to_string(rows)) +
                          ", so neither its columns nor the tables of its transaction can change",
                      {{"next",
                        "repeat the update when the sink has caught up; or remove it, together with those tables, with "
                        "--accept-loss"}});
  return make_error(
      ErrorId::kUpdateRefused, unreceived_rows_text(sink, std::to_string(rows)) + ", so it is not removed",
      {{"next",
        "repeat the update when the sink has caught up; or discard those rows with --accept-loss (in psql: "
        "end the statement with ACCEPT LOSS)"}});
}
}  // namespace rs
