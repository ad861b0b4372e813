#include "lifecycle/result_history.h"

#include <algorithm>
#include <span>

#include "base/hash.h"
#include "engine/source/input_slots.h"
#include "operators/verb.h"
#include "rows/program/program.h"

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
      history.slots.insert(slot);
      if (graph.has_weights(edge) || facts_of(graph.task(edge.to).fold).takes_upserts) history.changing.insert(slot);
    }
    if (edge.from == 0 || kept.contains(edge.from) || !history.groups.insert(edge.from).second) continue;
    const TaskSpec& task = graph.task(edge.from);
    history.missed.insert(task.missed_slots.begin(), task.missed_slots.end());
    history.needs_versions |= awaits_table(task);
    const VerbFacts facts = facts_of(task.fold);
    const GroupEdges earlier = graph.edges_into(edge.from);
    // A converter only follows the expiry of the aggregate before it, whose state lacks the same keys.
    const bool follows_kept_totals = facts.takes_upserts && kept.contains(earlier.at(0)->from) &&
                                     facts_of(graph.task(earlier[0]->from).fold).expiry_micros > 0;
    if (facts.expiry_micros > 0 && !follows_kept_totals)
      history.ttl_micros = std::min(history.ttl_micros, facts.expiry_micros);
    if (facts.unrepeatable != nullptr) history.unrepeatable = facts.unrepeatable;
    open.insert(open.end(), earlier.begin(), earlier.end());
  }
  return history;
}

}  // namespace rs
