#include "lifecycle/kept_measures.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "operators/aggregate/stats/specs.h"
#include "rows/value/convert.h"

namespace rs {
namespace {

const Term* term_of_hash(uint64_t hash, Terms* terms) { return terms->make(Term::Kind::kColumn, absl::StrCat(hash)); }

// A zero has one spelling, by which only_adds_guards() knows it. Any other constant keeps its type.
const Term* term_of_constant(const std::string& typed, Terms* terms) {
  rows::Arena arena;
  const rows::Value value = rows::read_typed(typed, &arena).value_or(rows::Value());
  const bool is_zero = value.type == rows::Type::kInteger && value.integer == 0;
  return terms->make(Term::Kind::kLiteral, is_zero ? "0" : typed);
}

// Follows the rows of an edge through its operators, and gives each slot of the last program its term.
class ProgramTerms {
 public:
  ProgramTerms(const GroupEdge& edge, const Fingerprints& prints, Terms* terms) : terms_(*terms) {
    line_ = term_of_hash(prints.lines_of({.from = edge.from, .to = edge.to, .output = edge.output}).line, terms);
    selection_.push_back(line_);
    for (const OperatorSpecPtr& verb : edge.operators) {
      const VerbFacts facts = facts_of(verb);
      if (const rows::Program* const program = verb->row_input().program; program != nullptr && facts.line) {
        run(*program);
        line_ = of(*facts.line);
        if (facts.key) selection_.push_back(of(*facts.key));
      } else {
        const SymbolicLines alone = lines_after(verb, {});
        selection_.push_back(line_ = call(mixed_hashes(alone.line, alone.rows), {line_}));
      }
    }
  }

  // Only expressions can have guards, so any other step is a call that is named by the hash of that step alone.
  void run(const rows::Program& program) {
    slots_.assign(program.slots, line_);
    rows::Program alone = program;
    for (const rows::Step& step : program.steps) {
      if (const auto* const compute = std::get_if<rows::Compute>(&step)) {
        slots_.at(compute->slot) = of(compute->value);
      } else if (const auto* const filter = std::get_if<rows::Filter>(&step)) {
        selection_.push_back(of(filter->condition));
      } else {
        alone.steps = {step};
        const SymbolicRun run(alone, {});
        std::vector<const Term*> read;
        for (const rows::Slot slot : rows::slots_read(step)) read.push_back(of(slot));
        for (const rows::Slot slot : rows::slots_written(step)) slots_.at(slot) = call(run.value(slot), read);
        if (run.rows() != 0) selection_.push_back(call(run.rows(), read));
      }
    }
  }

  const Term* of(rows::Slot slot) const { return slots_.at(slot); }
  const Term* line() const { return line_; }  // After the operators of the edge.
  const Term* selection() {
    return terms_.make(Term::Kind::kCall, "where", selection_);
  }  // It decides which rows exist.

 private:
  const Term* call(uint64_t name, std::vector<const Term*> arguments) {
    return terms_.make(Term::Kind::kCall, absl::StrCat(name), std::move(arguments));
  }

  const Term* of(const rows::Expression& expression) {
    std::vector<const Term*> nodes;
    for (const rows::Node& node : expression.nodes) {
      std::vector<const Term*> arguments;
      for (const uint32_t argument : node.arguments) arguments.push_back(nodes.at(argument));
      // Each script has its own seed, and a new one applies to the rows that are appended later.
      if (node.kind == rows::Node::Kind::kCall && node.text.starts_with("seeded_"))
        arguments.at(0) = of(rows::kLineSlot);
      nodes.push_back(of(node, std::move(arguments)));
    }
    return nodes.back();
  }

  const Term* of(const rows::Node& node, std::vector<const Term*> arguments) {
    using enum rows::Node::Kind;
    if (node.kind == kColumn) return of(node.slot);
    if (node.kind == kConstant) return term_of_constant(node.text, &terms_);
    const std::string name = node.kind == kCall   ? node.text
                             : node.kind == kAnd  ? "and"
                             : node.kind == kOr   ? "or"
                             : node.kind == kCase ? "case"
                                                  : "coalesce";
    return terms_.make(Term::Kind::kCall, name, std::move(arguments));
  }

  Terms& terms_;
  const Term* line_ = nullptr;
  std::vector<const Term*> slots_, selection_;
};

// The name of the call has the function and all its options.
const Term* term_of_measure(Aggregation measure, const ProgramTerms& program, Terms* terms) {
  std::vector<const Term*> arguments;
  for (const rows::Slot slot : used_slots(StatsSpec{.aggregations = {measure}})) arguments.push_back(program.of(slot));
  measure.argument = measure.order = 0;
  std::ranges::fill(measure.place, 0);
  return terms->make(Term::Kind::kCall, write_fields(measure), std::move(arguments));
}

}  // namespace

bool KeptMeasures::is_complete() const { return std::ranges::count(origins, std::optional<size_t>()) == 0; }

bool KeptMeasures::keeps_places() const {
  for (size_t place = 0; place < origins.size(); ++place)
    if (origins[place] != (place < old_count ? std::optional(place) : std::nullopt)) return false;
  return origins.size() >= old_count && !gains_expiry && !loses_expiry;
}

// With several edges, as after a union, each term has one argument for each of them.
MeasureTerms::MeasureTerms(const GroupGraph& graph, const Fingerprints& prints, uint32_t group) {
  const VerbFacts facts = facts_of(graph.task(group).fold);
  expires_ = facts.expiry_micros > 0;
  if (facts.aggregates == nullptr || (facts.timing != nullptr && !expires_) || !graph.task(group).emit_changes) return;
  has_exact_quantile_ = facts.aggregates->has_exact_quantile();
  std::vector<const Term*> inputs;
  std::vector<std::vector<const Term*>> measures(facts.aggregates->aggregations.size());
  for (const GroupEdge* edge : graph.edges_into(group)) {
    const StatsSpec& spec = *facts_of(edge->output->combine).aggregates;
    ProgramTerms program(*edge, prints, &terms_);
    program.run(spec.program);
    std::vector<const Term*> keys;
    for (const rows::Slot key : spec.keys) keys.push_back(program.of(key));
    inputs.push_back(program.selection());
    inputs.push_back(terms_.make(Term::Kind::kCall, spec.simple_verb ? "simple by" : "by", std::move(keys)));
    for (size_t place = 0; place < measures.size(); ++place)
      measures[place].push_back(term_of_measure(spec.aggregations.at(place), program, &terms_));
  }
  input_ = terms_.make(Term::Kind::kCall, "input", std::move(inputs));
  for (std::vector<const Term*>& each : measures)
    measures_.push_back(terms_.make(Term::Kind::kCall, "measure", std::move(each)));
}

// Of two equal measures, the later one may have been added without the earlier rows, so a measure prefers its place.
std::optional<size_t> MeasureTerms::origin_of(size_t place, const MeasureTerms& old) const {
  const Term& measure = *measures_[place];
  for (const bool is_exact : {true, false}) {
    const auto matches = [&](const Term* other) {
      return is_exact ? other->hash == measure.hash : only_adds_guards(measure, *other);
    };
    if (place < old.measures_.size() && matches(old.measures_[place])) return place;
    if (const auto found = std::ranges::find_if(old.measures_, matches); found != old.measures_.end())
      return static_cast<size_t>(found - old.measures_.begin());
  }
  return std::nullopt;
}

// Exact quantiles share their parts, so those cannot move.
std::optional<KeptMeasures> MeasureTerms::kept_from(const MeasureTerms& old) const {
  if (input_ == nullptr || old.input_ == nullptr || !only_adds_guards(*input_, *old.input_)) return std::nullopt;
  if (expires_ && old.expires_) return std::nullopt;
  KeptMeasures kept{{}, old.measures_.size(), expires_, old.expires_};
  for (size_t place = 0; place < measures_.size(); ++place) kept.origins.push_back(origin_of(place, old));
  if (!kept.is_complete() && kept.origins.size() > kept.old_count)  // All that follow the old ones then start empty.
    std::fill(kept.origins.begin() + static_cast<std::ptrdiff_t>(kept.old_count), kept.origins.end(), std::nullopt);
  const bool can_move = kept.is_complete() && !old.has_exact_quantile_;
  if (measures_.empty() || old.measures_.empty() || !(kept.keeps_places() || can_move)) return std::nullopt;
  return kept;
}

bool only_gains_guards(const GroupEdges& edges, const Fingerprints& prints, const GroupEdges& old_edges,
                       const Fingerprints& old_prints) {
  Terms terms;
  const auto guards = [&](const GroupEdge* edge, const GroupEdge* old_edge) {
    if (edge->output->appended_errors != AppendedErrors::kKept || old_edge->from != 0) return false;
    ProgramTerms own(*edge, prints, &terms), old(*old_edge, old_prints, &terms);
    return only_adds_guards(*own.selection(), *old.selection()) && only_adds_guards(*own.line(), *old.line());
  };
  return std::ranges::equal(edges, old_edges, guards);
}

bool fill_replaces_state(const TaskSpec& task) { return facts_of(task.fold).aggregates != nullptr; }

}  // namespace rs
