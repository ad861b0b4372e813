#include "control/placement.h"

#include <tuple>

#include "base/check.h"
#include "base/variants.h"

namespace rs {
namespace {
uint32_t processes_at(const ProcessCounts& counts, const Uuid& node) {
  const auto count = counts.find(node);
  return count == counts.end() ? 0 : count->second;
}
}  // namespace

std::vector<Uuid> usable_nodes(const std::vector<ClusterNode>& nodes) {
  std::map<std::tuple<bool, bool, bool>, std::vector<Uuid>> ranks;
  for (const ClusterNode& node : nodes)
    if (node.state == ClusterNode::State::kAlive)
      ranks[{node.full, node.drained && !broken(Variant::kDrainedTakesTasks), node.cut_off}].push_back(node.node);
  return ranks.empty() ? std::vector<Uuid>() : ranks.begin()->second;
}

std::vector<Uuid> usable_nodes(std::vector<ClusterNode> nodes, const JobRecord& record) {
  if (needs_current_release(record)) std::erase_if(nodes, [](const ClusterNode& node) { return node.is_older(); });
  // A node whose level is zero may only have yet to announce it.
  if (record.facts)
    std::erase_if(nodes, [](const ClusterNode& node) { return node.level > 0 && node.level < kLevel060; });
  return usable_nodes(nodes);
}

std::vector<std::string> older_nodes(const std::vector<ClusterNode>& nodes, uint32_t level) {
  std::vector<std::string> names;
  for (const ClusterNode& node : nodes)
    if (node.level < level && node.state != ClusterNode::State::kLost) names.push_back(node.name);
  return names;
}

void count_processes(const JobRecord& record, ProcessCounts* counts) {
  if (has_ended(record.state)) return;
  for (const Assignment& process : record.processes) ++(*counts)[process.node];
}

Uuid choose_node(const std::vector<Uuid>& living, const ProcessCounts& of_job, const ProcessCounts& of_all,
                 const Uuid& last) {
  RS_CHECK(!living.empty(), "whoever places a process lives");
  const auto burden = [&](const Uuid& node) {
    return std::tuple(node == last, processes_at(of_job, node), processes_at(of_all, node));
  };
  const Uuid* best = &living.front();
  for (const Uuid& node : living)
    if (burden(node) < burden(*best)) best = &node;
  return *best;
}

void assign_processes(JobRecord* record, size_t processes, const std::vector<Uuid>& living, ProcessCounts running,
                      const std::vector<Uuid>& for_sources) {
  RS_CHECK(record->processes.empty(), "a new job, or a new layout");
  ProcessCounts own;
  for (size_t i = 0; i < processes; ++i) {
    const Uuid node = i < for_sources.size() ? for_sources[i] : choose_node(living, own, running);
    ++own[node];
    ++running[node];
    record->processes.push_back({.node = node, .incarnation = Incarnation(++record->minted)});
  }
}
}  // namespace rs
