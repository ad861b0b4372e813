#include "lifecycle/continued_gates.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "lifecycle/sink_change.h"
#include "operators/ends/gate/gate.h"

namespace rs {
namespace {

// A restored job counts its layouts anew, so a new id must also depend on those that are taken.
uint64_t sum_of_gated_ids(const GroupGraph& graph) {
  uint64_t sum = 0;
  for (uint32_t group = 0; group < graph.size(); ++group)
    if (const weighted::Gate* const gate = weighted::gate_of(graph.task(group)))
      for (const weighted::GatedSink& sink : gate->sinks) sum += sink.id;
  return sum;
}

}  // namespace

Status continue_gates(const GroupGraph& before, const GroupGraph& groups, uint32_t layout,
                      std::vector<std::optional<uint32_t>>* origins, Graph* after) {
  for (uint32_t group = 0; group < groups.size(); ++group) {
    const std::optional<uint32_t> origin = (*origins)[group];
    if (groups.task(group).sink && origin && before.gate_of(*origin) && !groups.gate_of(group))
      return update_refused(name_of_sink(groups.task(group)) + " cannot switch from changing rows to appended rows");
    const weighted::Gate* const planned = weighted::gate_of(groups.task(group));
    if (planned == nullptr) continue;
    weighted::Gate gate = *planned;
    (*origins)[group].reset();
    for (size_t place = 0; const uint32_t sink : groups.sinks_of_gate(group)) {
      const std::optional<uint32_t> old_sink = (*origins)[sink], old = old_sink ? before.gate_of(*old_sink) : old_sink;
      uint32_t& id = gate.sinks[place++].id;
      id = old ? weighted::gate_of(before.task(*old))->sinks.at(before.place_in_gate(*old_sink)).id
               : static_cast<uint32_t>(hash64(absl::StrCat(id, "/", layout, "/", sum_of_gated_ids(before))));
      if (old) (*origins)[group] = old;
    }
    after->tasks[groups.tasks(group)[0].value].fold = weighted::gate_verb(std::move(gate));
  }
  return Ok();
}

}  // namespace rs
