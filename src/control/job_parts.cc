#include "control/job_parts.h"

#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "control/submitted_job.h"
#include "lifecycle/backlogs.h"
#include "operators/ends/gate/gate.h"
#include "plan/group_graph.h"
#include "views/definition.h"

namespace rs {
namespace {
// Hands out the names of sources or of sinks. They differ from each other, because they are labels of metrics.
class PartNames {
 public:
  std::string add(const std::string& connector, std::string place) {
    if (const size_t scheme_end = place.find("//"); scheme_end != std::string::npos) {
      const size_t host = scheme_end + 2, at = place.rfind('@', place.find('/', host));
      if (at != std::string::npos && at >= host) place.erase(host, at + 1 - host);  // A login may have a password.
      place = place.substr(0, place.find('?'));
    }
    const std::string name = place.find("://") == std::string::npos ? connector + ":" + place : place;
    const int uses = ++uses_[name];
    return uses == 1 ? name : absl::StrCat(name, " (", uses, ")");
  }

 private:
  std::map<std::string, int> uses_;
};

std::string first_name_of_input(const Graph& graph, size_t input) {
  const std::vector<std::string>& names = graph.source_of(input).names;
  if (!names.empty() || graph.files_of(input).empty()) return names.empty() ? "" : names[0];
  const std::string& path = graph.files_of(input)[0].path;
  return path.starts_with(kUploadFolder) ? path.substr(path.rfind('/') + 1) : path;
}

std::vector<TaskId> tasks_before(const GroupGraph& groups, GroupEdges edges) {
  std::vector<TaskId> tasks;
  for (std::set<uint32_t> seen; !edges.empty();) {
    const uint32_t group = edges.back()->from;
    edges.pop_back();
    if (!seen.insert(group).second) continue;
    for (const TaskId task : groups.tasks(group)) tasks.push_back(task);
    for (const GroupEdge* edge : groups.edges_into(group)) edges.push_back(edge);
  }
  return tasks;
}

std::vector<JobParts::Count> counts_of_edges(const GroupGraph& groups, const GroupEdges& edges) {
  std::vector<JobParts::Count> counts;
  for (const GroupEdge* edge : edges)
    for (const TaskId sender : groups.tasks(edge->from))
      counts.push_back({sender, static_cast<uint32_t>(edge->output - groups.task(edge->from).outputs.data())});
  return counts;
}

std::vector<JobParts::Count> counts_of_input(const Graph& graph, uint32_t slot) {
  std::vector<JobParts::Count> counts;
  counts.reserve(graph.sources.size());
  for (const TaskId reader : graph.sources)
    counts.push_back({reader, static_cast<uint32_t>(graph.tasks[reader.value].outputs.size()) + slot});
  return counts;
}

}  // namespace

JobParts parts_of_graph(const Graph& graph) {
  const GroupGraph groups(graph);
  JobParts parts{.pacer = graph.sources.front()};
  PartNames sinks, sources;
  uint64_t idle_inputs = 0;
  for (uint32_t group = 1, views = 0; group < groups.size(); ++group) {
    const TaskSpec& task = groups.task(group);
    if (!task.sink || task.sink->refused) continue;
    const GroupEdges edges = is_view_sink(task) ? groups.edges_of_view(views) : groups.edges_of_sink(group);
    JobParts::Result result{.inputs = groups.inputs_before(edges),
                            .tasks = tasks_before(groups, edges),
                            .counts = counts_of_edges(groups, edges)};
    if (is_view_sink(task)) {
      result.name = task.sink->path;
      result.reporter = views_task(graph);
      result.place = views++;
      if (result.name == views::kIdleView)
        idle_inputs = result.inputs;
      else
        parts.results.push_back(std::move(result));
      continue;
    }
    result.name = sinks.add(task.sink->mode == SinkMode::kToken ? task.sink->connector : "file",
                            task.sink->path.empty() ? "-" : task.sink->path);
    result.writers = groups.tasks(sinks_of_transaction(groups, group).back());
    if (const std::optional<uint32_t> gate = groups.gate_of(group)) {
      if (const weighted::Alert* const alert = weighted::alert_of(groups.task(*gate))) {
        result.name = sinks.add("alert", alert->name);
        result.counts = counts_of_edges(groups, groups.edges_into(group));
        result.is_alert = true;
      }
      result.reporter = groups.tasks(*gate).front();
      result.place = static_cast<uint32_t>(groups.place_in_gate(group));
    }
    parts.results.push_back(std::move(result));
  }
  for (uint32_t slot = 0; slot < graph.inputs(); ++slot)
    if (!graph.source_of(slot).is_dropped && (idle_inputs >> slot & 1) == 0)
      parts.sources.push_back({sources.add(graph.source_of(slot).connector, first_name_of_input(graph, slot)), slot,
                               counts_of_input(graph, slot)});
  return parts;
}
}  // namespace rs
