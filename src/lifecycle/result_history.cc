#include "lifecycle/result_history.h"

#include <algorithm>
#include <span>

#include "base/hash.h"
#include "engine/source/input_slots.h"
#include "operators/join/lookup/reloading_lookup.h"
#include "operators/join/specs.h"
#include "operators/weighted/specs.h"
#include "operators/window/timed_spec.h"

namespace rs {
namespace {

std::span<const rows::Step> steps_of_verb(const OperatorSpecPtr& verb) {
  const rows::Program* const program = verb ? verb->row_input().program : nullptr;
  return program == nullptr ? std::span<const rows::Step>() : program->steps;
}

void trace_program(const OperatorSpecPtr& verb, ResultHistory* history) {
  for (const rows::Step& step : steps_of_verb(verb))
    if (const auto* lookup = std::get_if<rows::Lookup>(&step)) history->tables.insert(hash64(lookup->table));
  if (!random_seeds(verb).empty())
    history->unrepeatable = "its random values would be drawn again, unlike a hash() of its key";
}

template <class Spec>
int64_t expiry_of(const OperatorSpec& verb) {
  const Spec* const spec = options_of<Spec>(verb);
  return spec != nullptr ? spec->expiry_micros : 0;
}

void trace_state(const OperatorSpec& verb, ResultHistory* history) {
  const auto* const join = dynamic_cast<const JoinVerb*>(&verb);
  const auto* const timed = options_of<TimedSpec>(verb);
  const bool is_expiry = timed != nullptr && timed->timing.kind == Timing::Kind::kExpiry;
  for (const int64_t micros :
       {is_expiry ? timed->timing.span_micros : 0, join != nullptr ? join->spec.expiry_micros : 0,
        expiry_of<weighted::WeightedTop>(verb), expiry_of<weighted::UpsertsToWeights>(verb)})
    if (micros > 0) history->ttl_micros = std::min(history->ttl_micros, micros);
  if ((join != nullptr && join->spec.as_of == AsOf::kNow) || options_of<ReloadingLookupSpec>(verb) != nullptr)
    history->unrepeatable = "its lookups by processing time would find today's rows instead of the earlier ones";
  if ((join != nullptr && join->spec.is_timed() && join->spec.follows_epoch_time) ||
      (timed != nullptr && !timed->time && !is_expiry))
    history->unrepeatable = "its windows are in processing time, and all earlier rows would arrive now";
}

}  // namespace

std::vector<std::string> random_seeds(const OperatorSpecPtr& verb) {
  std::vector<std::string> seeds;
  for (const rows::Step& step : steps_of_verb(verb)) {
    const rows::Expression* const value = rows::expression_of(step);
    if (value == nullptr) continue;
    for (const rows::Node& node : value->nodes)
      if (node.kind == rows::Node::Kind::kCall && node.text.starts_with("seeded_"))
        seeds.push_back(value->nodes.at(node.arguments.at(0)).text);
  }
  return seeds;
}

ResultHistory trace_result(const GroupGraph& graph, const GroupEdges& edges, const std::set<uint32_t>& kept) {
  ResultHistory history;
  for (GroupEdges open = edges; !open.empty();) {
    const GroupEdge& edge = *open.back();
    open.pop_back();
    for (const OperatorSpecPtr& verb : edge.operators) trace_program(verb, &history);
    trace_program(edge.output->combine, &history);
    if (edge.from == 0) {
      const uint32_t slot = slot_of_input(graph.graph(), edge.output->input);
      const OperatorSpecPtr& reader = graph.task(edge.to).fold;
      history.slots.insert(slot);
      if (graph.has_weights(edge) || (reader && options_of<weighted::UpsertsToWeights>(*reader) != nullptr))
        history.changing.insert(slot);
    }
    if (edge.from == 0 || kept.contains(edge.from) || !history.groups.insert(edge.from).second) continue;
    const TaskSpec& task = graph.task(edge.from);
    history.missed.insert(task.missed_slots.begin(), task.missed_slots.end());
    history.needs_versions |= awaits_table(task);
    if (task.fold) trace_state(*task.fold, &history);
    const GroupEdges earlier = graph.edges_into(edge.from);
    open.insert(open.end(), earlier.begin(), earlier.end());
  }
  return history;
}

}  // namespace rs
