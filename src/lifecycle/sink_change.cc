#include "lifecycle/sink_change.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "connectors/connector.h"
#include "operators/ends/gate/gate.h"
#include "operators/verb.h"
#include "plan/group_graph.h"

namespace rs {
namespace {

std::string label_of(const SinkSpecPhysical& sink) {
  if (sink.path.empty()) return "standard output";
  return "the sink " + (sink.mode == SinkMode::kToken ? sink.connector + ":" : "") + sink.path;
}

Status changed_sink(const std::string& before, const std::string& after) {
  const std::string why = absl::StrCat("the sink cannot change from `", before, "` to `", after, "`");
  if (!absl::StrContains(after, "postgres://")) return update_refused(why);
  return make_error(ErrorId::kUpdateRefused, why,
                    {{"next", "leave the sink as it is, or start over with --fresh, and with stale=delete after it"}});
}

Status changed_alert(const std::string& name) {
  return make_error(ErrorId::kUpdateRefused,
                    "the key, the delay and the options of the alert " + name + " cannot change",
                    {{"next",
                      "drop the alert, and create it again in a second update, with a new name for a file; its present "
                      "keys then fire again"}});
}

std::optional<uint32_t> quarantine_group(const Graph& graph) {
  const std::vector<TaskId> starts = group_starts(graph);
  for (uint32_t group = 0; group < starts.size(); ++group)
    if (is_quarantine(graph.tasks[starts[group].value])) return group;
  return std::nullopt;
}
bool quarantines_lines(const Graph& graph) { return quarantine_group(graph) && !graph.quarantines_only_late_rows; }

struct ComparedSink {
  std::string id;  // That of its branch, or empty for the job's last sink.
  uint32_t group = 0;
  const SinkSpecPhysical* spec = nullptr;
  std::string alert = {};  // Its name, if the sink is an alert.
};

std::vector<ComparedSink> sinks_of(const ComparedJob& job) {
  std::vector<ComparedSink> sinks;
  for (const std::string& id : job.identity.branches)
    if (is_sink_branch(id)) sinks.push_back({id});
  sinks.emplace_back();
  const std::vector<TaskId> starts = group_starts(job.graph);
  const GroupGraph groups(job.graph);
  size_t next = 0;
  for (uint32_t group = 0; group < starts.size(); ++group) {
    const std::optional<SinkSpecPhysical>& sink = job.graph.tasks[starts[group].value].sink;
    if (!sink || sink->refused) continue;
    sinks.at(next).group = group;
    const std::optional<uint32_t> gate = groups.gate_of(group);
    if (const weighted::Alert* const alert = gate ? weighted::alert_of(groups.task(*gate)) : nullptr)
      sinks[next].alert = alert->name;
    sinks[next++].spec = &*sink;
  }
  RS_CHECK(next == sinks.size(), "each sink has its tasks");
  std::erase_if(sinks, [](const ComparedSink& sink) { return sink.spec->connector == kViewScheme; });
  return sinks;
}

Status check_same_sink(const ComparedSink& before, const ComparedSink& after) {
  const std::string output = before.id.empty() ? "the output" : "`" + before.id + "`";
  if (before.spec->header != after.spec->header)
    return update_refused("the columns of " + output + " cannot change, because it has only one header");
  if ((before.spec->mode == SinkMode::kFinal) != (after.spec->mode == SinkMode::kFinal))
    return update_refused(output + " cannot switch between final values and appended lines");
  return Ok();
}

// Returns the group that holds the records of a csv: sink until its header is known, if there is one.
std::optional<uint32_t> flattening_group(const Graph& graph, const ComparedSink& sink) {
  const std::vector<TaskId> starts = group_starts(graph);
  const TaskSpec& writer = graph.tasks[starts[sink.group].value];
  for (uint32_t group = 0; group < starts.size(); ++group) {
    const TaskSpec& task = graph.tasks[starts[group].value];
    if (!facts_of(task.fold).writes_header) continue;
    for (const OutputSpec& output : task.outputs)
      if (std::ranges::count(writer.in, output.channels[0]) > 0) return group;
  }
  return std::nullopt;
}

}  // namespace

Status check_same_last_sink(const JobIdentity& before, const JobIdentity& after) {
  const auto is_view = [](const JobIdentity& job) { return absl::StartsWith(job.sink, "as json view:"); };
  if (before.sink == after.sink || (is_view(before) && is_view(after))) return Ok();
  return changed_sink(before.sink, after.sink);
}

Status match_sinks(const ComparedJob& before, const ComparedJob& after, JobChange* change) {
  RS_RETURN_IF_ERROR(check_same_last_sink(before.identity, after.identity));
  const std::vector<ComparedSink> old_sinks = sinks_of(before), sinks = sinks_of(after);
  for (const ComparedSink& old : old_sinks) {
    if (std::ranges::count(sinks, old.id, &ComparedSink::id) > 0) continue;
    const auto same_output = [&](const ComparedSink& sink) {
      return sink.spec->path == old.spec->path && sink.spec->connector == old.spec->connector &&
             (sink.alert == old.alert || !find_sink(sink.spec->connector)->sends_requests);
    };
    if (const auto other = std::ranges::find_if(sinks, same_output); other != sinks.end())
      return old.alert.empty() || other->alert != old.alert ? changed_sink(old.id, other->id)
                                                            : changed_alert(old.alert);
    const bool is_written =
        old.spec->mode != SinkMode::kFinal &&
        (old.spec->parquet.empty() || !old.spec->partitioning.empty() || old.spec->mode == SinkMode::kToken);
    if (!old.alert.empty()) {
      change->lines.push_back("remove the alert " + old.alert + ", without resolving its keys");
      continue;
    }
    change->lines.push_back(
        absl::StrCat("remove ", label_of(*old.spec),
                     is_written ? "; its output stays as it is" : "; its output will not be written"));
  }
  for (const ComparedSink& sink : sinks) {
    const auto old = std::ranges::find(old_sinks, sink.id, &ComparedSink::id);
    if (old == old_sinks.end() && !sink.alert.empty()) {
      change->lines.push_back("add the alert " + sink.alert + ", which fires for the present keys");
      continue;
    }
    if (old == old_sinks.end()) {
      const bool is_filled = GroupGraph(after.graph).gate_of(sink.group).has_value();
      change->lines.push_back("add " + label_of(*sink.spec) + ", which gets " +
                              (is_filled ? "the whole result" : "only the rows from now on"));
      continue;
    }
    RS_RETURN_IF_ERROR(check_same_sink(*old, sink));
    change->groups[sink.group] = old->group;
    const std::optional<uint32_t> held = flattening_group(before.graph, *old),
                                  holds = flattening_group(after.graph, sink);
    if (held.has_value() != holds.has_value())
      return update_refused("the output cannot switch between fixed columns and the keys of records");
    if (holds) change->groups[*holds] = held;
  }
  if (quarantine_group(before.graph) && !quarantine_group(after.graph))
    return update_refused("the quarantine cannot be removed");
  if (const std::optional<uint32_t> group = quarantine_group(after.graph))
    change->groups[*group] = quarantine_group(before.graph);
  return Ok();
}

void list_limits(const Graph& before, const Graph& after, std::vector<std::string>* lines) {
  const auto list = [lines](const char* option, auto from, auto to, const char* unit, const char* zero) {
    const auto text = [&](auto value) { return value == 0 ? std::string(zero) : absl::StrCat(value, unit); };
    if (from != to) lines->push_back(absl::StrCat("change ", option, " from ", text(from), " to ", text(to)));
  };
  const ProgramLimits &from = before.program_limits, &to = after.program_limits;
  list("--rate", before.policy.rate, after.policy.rate, "/s", "unlimited");
  list("--max-line", before.max_line_bytes, after.max_line_bytes, " bytes", "the default");
  list("--memory", before.memory_bytes, after.memory_bytes, " bytes", "the default");
  list("--latency", before.latency_ms, after.latency_ms, " ms", "the default");
  list("--backlog", before.backlog_bytes, after.backlog_bytes, " bytes", "the default");
  list("--batch-timeout", from.timeout_ms, to.timeout_ms, " ms", "the default");
  list("--program-memory", from.memory_bytes, to.memory_bytes, " bytes", "the default");
  list("--program-processes", from.processes, to.processes, "", "the default");
  if (!quarantines_lines(before) && quarantines_lines(after)) lines->emplace_back("quarantine bad lines");
  if (!before.source.skip_missing && after.source.skip_missing) lines->emplace_back("skip missing input");
}

std::string name_of_sink(const TaskSpec& task) { return label_of(task.sink.value()); }

}  // namespace rs
