// A program is evaluated symbolically: each slot gets a hash of how it is computed from the line.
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

namespace rs {
namespace {

uint64_t mixed(uint64_t first, uint64_t second) {
  std::string bytes;
  for (const uint64_t part : {first, second}) put_fixed(&bytes, part);
  return hash64(bytes);
}

// The lines at some point of a path: how each is computed, and which of them exist.
struct SymbolicLines {
  uint64_t line = 0, rows = 0;
};

class SymbolicRun {
 public:
  SymbolicRun(rows::Program program, const SymbolicLines& input) : rows_(input.rows), values_(program.slots) {
    values_[rows::kLineSlot] = input.line;
    clear_error_names(&program);
    for (rows::Step& step : program.steps) std::visit([this](auto& each) { run(each); }, step);
  }

  uint64_t rows() const { return rows_; }
  uint64_t value(rows::Slot slot) const { return values_.at(slot); }

 private:
  uint64_t evaluate(rows::Expression& expression) const {
    // Each script has its own seed, and a new one applies to the rows that are appended later. See also seeds_of().
    for (const rows::Node& node : expression.nodes)
      if (node.kind == rows::Node::Kind::kCall && node.text.starts_with("seeded_"))
        expression.nodes.at(node.arguments.at(0)).text.clear();
    uint64_t inputs = 0;
    for (rows::Node& node : expression.nodes)
      if (node.kind == rows::Node::Kind::kColumn) inputs = mixed(inputs, value(std::exchange(node.slot, 0)));
    return hash64(write_fields(expression), inputs);
  }

  void run(rows::Filter& filter) { rows_ = mixed(rows_, evaluate(filter.condition)); }
  void run(rows::Compute& compute) { values_.at(compute.slot) = evaluate(compute.value); }

  // Only the parsers of logs skip lines.
  void run(rows::Parse& parse) {
    using Kind = rows::InputFormat::Kind;
    const uint64_t record = hash64(write_fields(parse.format), value(parse.from));
    const Kind kind = parse.format.kind;
    if (kind != Kind::kCsv && kind != Kind::kJson && kind != Kind::kTyped) rows_ = mixed(rows_, record);
    for (rows::ParsedColumn& column : parse.columns) {
      const rows::Slot slot = std::exchange(column.slot, 0);
      values_.at(slot) = hash64(write_fields(column), record);
    }
  }

  template <class Step>
  void run(Step& step) {
    const std::vector<rows::Slot> written = rows::slots_written(step);
    uint64_t hash = 0;
    for (const rows::Slot slot : rows::slots_read(step)) hash = mixed(hash, value(slot));
    forget_slots(step);
    hash = hash64(write_fields(step), hash);
    for (size_t i = 0; i < written.size(); ++i) values_.at(written[i]) = mixed(hash, i);
    if (std::is_same_v<Step, rows::Unnest> || std::is_same_v<Step, rows::EventTime>) rows_ = mixed(rows_, hash);
  }

  static void forget_slots(rows::Write& write) {
    for (rows::WrittenColumn& column : write.columns) {
      column.slot = 0;
      if (write.kind != rows::Write::Kind::kJson && write.kind != rows::Write::Kind::kJsonWithNan) column.name.clear();
    }
    std::ranges::fill(write.objects, write.slot = 0);
  }
  static void forget_slots(rows::Unnest& unnest) { unnest.array = unnest.slot = 0; }
  static void forget_slots(rows::Lookup& lookup) {
    std::ranges::fill(lookup.keys, 0);
    std::ranges::fill(lookup.slots, 0);
  }
  static void forget_slots(rows::EventTime& time) {
    time.from = time.slot = time.missed = 0;
    for (std::optional<rows::Slot>* slot : {&time.partition, &time.sequence})
      if (*slot) *slot = 0;
  }
  static void forget_slots(rows::ReadTime& time) {
    time.from = time.slot = 0;
    if (time.next) time.next = 0;
  }

  uint64_t rows_;
  std::vector<uint64_t> values_;
};

SymbolicLines lines_after(const OperatorSpecPtr& spec, const SymbolicLines& input) {
  const auto* const verb = dynamic_cast<const Verb*>(spec.get());
  std::string work = verb != nullptr ? verb->computation() : "";
  if (work.empty()) work = reading_form(*spec);
  if (work.empty()) work = work_of(spec);
  const RowInput row_input = spec->row_input();
  if (row_input.program == nullptr) {
    const uint64_t hash = hash64(work, mixed(input.line, input.rows));
    return {hash, hash};
  }
  const SymbolicRun run(*row_input.program, input);
  const VerbFacts facts = facts_of(spec);
  if (facts.line) return {run.value(*facts.line), facts.key ? mixed(run.rows(), run.value(*facts.key)) : run.rows()};
  uint64_t hash = hash64(work);
  for (const rows::Slot slot : row_input.results) hash = mixed(hash, run.value(slot));
  // Even an aggregate that reads no column, such as count(), is rebuilt if its lines change.
  if (facts.aggregates && std::ranges::count(facts.aggregates->aggregations, rows::kLineSlot, &Aggregation::order) > 0)
    hash = mixed(hash, input.line);
  return {hash, run.rows()};
}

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
    uint64_t hash = mixed(of_edges(graph.edges_into(group)), task.emit_changes ? 1 : 0);
    if (task.fold) hash = mixed(hash, lines_after(task.fold, {}).line);
    if (task.program) hash = hash64(write_fields(task.program->argv) + write_fields(task.program->env), hash);
    groups_.push_back(hash);
  }
}

uint64_t Fingerprints::of_edge(const GroupEdge& edge, std::optional<size_t> aggregates) const {
  const uint64_t sender = edge.from == 0 ? slot_of_input(graph_.graph(), edge.output->input) : groups_.at(edge.from);
  SymbolicLines lines{sender, sender};
  for (const OperatorSpecPtr& verb : edge.operators) lines = lines_after(verb, lines);
  OperatorSpecPtr combiner = edge.output->combine;
  if (aggregates) {
    StatsSpec first = *facts_of(combiner).aggregates;
    first.aggregations.resize(*aggregates);
    combiner = stats_verb(std::move(first));
  }
  if (combiner && !facts_of(combiner).gated_sink) lines = lines_after(combiner, lines);
  if (graph_.has_weights(edge)) {
    for (const OperatorSpecPtr& verb : edge.operators) lines.rows += seeds_of(verb);
    lines.rows += seeds_of(combiner);
  }
  return mixed(mixed(lines.line, lines.rows), (edge.is_right ? 1 : 0) | (edge.output->clock ? 2 : 0));
}

uint64_t Fingerprints::of_edges(const GroupEdges& edges) const {
  uint64_t sum = 0;
  for (const GroupEdge* edge : edges) sum += of_edge(*edge);
  return sum;
}

std::vector<uint64_t> Fingerprints::of_aggregates(uint32_t group) const {
  const VerbFacts facts = facts_of(graph_.task(group).fold);
  if (facts.aggregates == nullptr || facts.timing != nullptr || !graph_.task(group).emit_changes) return {};
  std::vector<uint64_t> prefixes(facts.aggregates->aggregations.size() + 1);
  for (size_t count = 0; count < prefixes.size(); ++count)
    for (const GroupEdge* edge : graph_.edges_into(group)) prefixes[count] += of_edge(*edge, count);
  return prefixes;
}

}  // namespace rs
