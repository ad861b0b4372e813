#include "lifecycle/fingerprint.h"

#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "base/hash.h"
#include "engine/source/input_slots.h"
#include "lifecycle/result_history.h"
#include "operators/aggregate/stats/specs.h"
#include "operators/ends/rows/rows.h"
#include "operators/planning/error_names.h"
#include "operators/planning/symbolic_run.h"

namespace rs {

SymbolicLines lines_after(const OperatorSpecPtr& spec, const SymbolicLines& input) {
  const auto* const verb = dynamic_cast<const Verb*>(spec.get());
  std::string work = verb != nullptr ? verb->computation() : "";
  if (work.empty()) work = reading_form(*spec);
  if (work.empty()) work = work_of(spec);
  const RowInput row_input = spec->row_input();
  if (row_input.program == nullptr) {
    const uint64_t hash = hash64(work, mixed_hashes(input.line, input.rows));
    return {hash, hash};
  }
  const SymbolicRun run(*row_input.program, input);
  const VerbFacts facts = facts_of(spec);
  if (facts.line)
    return {run.value(*facts.line), facts.key ? mixed_hashes(run.rows(), run.value(*facts.key)) : run.rows()};
  uint64_t hash = hash64(work);
  for (const rows::Slot slot : row_input.results) hash = mixed_hashes(hash, run.value(slot));
  // Even an aggregate that reads no column, such as count(), is rebuilt if its lines change.
  if (facts.aggregates && std::ranges::count(facts.aggregates->aggregations, rows::kLineSlot, &Aggregation::order) > 0)
    hash = mixed_hashes(hash, input.line);
  return {hash, run.rows()};
}

namespace {

// The deletion of a row must get the random values of its insertion (R3).
uint64_t seeds_of(const OperatorSpecPtr& verb) {
  uint64_t sum = 0;
  for (const std::string& seed : random_seeds(verb)) sum += hash64(seed);
  return sum;
}

}  // namespace

Fingerprints::Fingerprints(const GroupGraph& graph) : graph_(graph) {
  for (uint32_t group = 0; group < graph.size(); ++group) {
    const TaskSpec& task = graph.task(group);
    uint64_t hash = mixed_hashes(of_edges(graph.edges_into(group)), task.emit_changes ? 1 : 0);
    if (task.fold) hash = mixed_hashes(hash, lines_after(task.fold, {}).line);
    if (task.program) hash = hash64(write_fields(task.program->argv) + write_fields(task.program->env), hash);
    groups_.push_back(hash);
  }
}

SymbolicLines Fingerprints::lines_of(const GroupEdge& edge) const {
  const uint64_t sender = edge.from == 0 ? slot_of_input(graph_.graph(), edge.output->input) : groups_.at(edge.from);
  SymbolicLines lines{sender, sender};
  for (const OperatorSpecPtr& verb : edge.operators) lines = lines_after(verb, lines);
  return lines;
}

uint64_t Fingerprints::of_edge(const GroupEdge& edge) const {
  SymbolicLines lines = lines_of(edge);
  const OperatorSpecPtr& combiner = edge.output->combine;
  if (combiner && !facts_of(combiner).gated_sink) lines = lines_after(combiner, lines);
  if (graph_.has_weights(edge)) {
    for (const OperatorSpecPtr& verb : edge.operators) lines.rows += seeds_of(verb);
    lines.rows += seeds_of(combiner);
  }
  return mixed_hashes(mixed_hashes(lines.line, lines.rows), (edge.is_right ? 1 : 0) | (edge.output->clock ? 2 : 0));
}

uint64_t Fingerprints::of_edges(const GroupEdges& edges) const {
  uint64_t sum = 0;
  for (const GroupEdge* edge : edges) sum += of_edge(*edge);
  return sum;
}

}  // namespace rs
