#include "node/jobs/input_replicas.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "base/check.h"
#include "engine/source/source.h"
#include "hydfs/name.h"

namespace rs {
std::vector<InputReplicas> find_input_replicas(const Graph& graph, const hydfs::Authority& authority,
                                               const std::vector<Uuid>& usable) {
  std::map<hydfs::GroupId, std::vector<uint32_t>> by_group;
  for (size_t input = 0; input < graph.inputs(); ++input) {
    if (graph.source_of(input).connector != "hydfs") continue;
    for (uint32_t file = 0; file < graph.files_of(input).size(); ++file)
      by_group[hydfs::group_of(graph.files_of(input)[file].path)].push_back(file_of_input(input, file));
  }
  std::vector<InputReplicas> all;
  bool is_everywhere = true;
  for (auto& [group, files] : by_group) {
    InputReplicas& replicas = all.emplace_back(InputReplicas{.files = std::move(files)});
    for (const Uuid& node : usable)
      if (authority.record(group).member(node) != nullptr) replicas.nodes.push_back(node);
    is_everywhere &= replicas.nodes.size() == usable.size();
  }
  return is_everywhere ? std::vector<InputReplicas>() : all;
}

std::vector<Uuid> nodes_for_sources(const SubmittedJob& job, const std::vector<Uuid>& usable,
                                    const ProcessCounts& running) {
  std::vector<uint64_t> bytes;
  for (const InputReplicas& replicas : job.replicas) {
    uint64_t& sum = bytes.emplace_back();
    for (const uint32_t file : replicas.files)
      sum += job.graph.files_of(input_of_file(file)).at(file_in_input(file)).at_start.size;
  }
  std::vector<Uuid> chosen;
  const auto is_chosen = [&chosen](const Uuid& node) { return std::ranges::count(chosen, node) > 0; };
  while (chosen.size() < job.graph.sources.size()) {
    RS_CHECK(job.processes.at(chosen.size())[0] == job.graph.sources[chosen.size()], "the sources come first");
    std::map<Uuid, std::tuple<uint64_t, uint64_t, int64_t>> merits;
    for (size_t i = 0; i < bytes.size(); ++i) {
      const bool is_covered = std::ranges::any_of(job.replicas[i].nodes, is_chosen);
      for (const Uuid& node : job.replicas[i].nodes) {
        if (is_chosen(node) || std::ranges::count(usable, node) == 0) continue;
        auto& [uncovered, total, idleness] = merits[node];
        uncovered += is_covered ? 0 : bytes[i];
        total += bytes[i];
        idleness = running.contains(node) ? -int64_t{running.at(node)} : 0;
      }
    }
    if (merits.empty()) break;
    chosen.push_back(std::ranges::max_element(merits, {}, [](const auto& merit) { return merit.second; })->first);
  }
  return chosen;
}
}  // namespace rs
