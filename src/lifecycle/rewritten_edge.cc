#include "lifecycle/rewritten_edge.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "lifecycle/fingerprint.h"
#include "operators/planning/run_rows.h"
#include "operators/weighted/unordered_rows.h"

namespace rs {
namespace {

// Follows the steps of an edge, and copies those whose inputs it has into a program that begins with a view's columns.
class EdgeRewriter {
 public:
  // The program leaves the slots before `first_slot` free.
  EdgeRewriter(const ViewTerms& view, rows::Slot first_slot) : view_(view), program_{.slots = first_slot} {
    rows::Parse parse{.format = {.kind = rows::InputFormat::Kind::kTyped}};
    for (uint32_t index = 0; index < view.columns.size(); ++index)
      if (const uint64_t term = view.columns[index].term; !slots_.contains(term))
        parse.columns.push_back({.position = index, .slot = add_slot(term)});
    program_.steps.emplace_back(std::move(parse));
  }

  void follow(const OperatorSpecPtr& verb) {
    const VerbFacts facts = facts_of(verb);
    if (const rows::Program* const program = verb->row_input().program;
        program != nullptr && facts.line && !facts.key) {
      follow(*program);
      line_ = terms_.at(*facts.line);
    } else {
      const SymbolicLines lines = lines_after(verb, {line_, 0});
      line_ = mixed_hashes(line_, mixed_hashes(lines.line, lines.rows));
      require(line_);
    }
  }

  void follow(const rows::Program& program) {
    terms_.assign(program.slots, line_);
    for (const rows::Step& step : program.steps) std::visit([this](auto each) { follow_step(std::move(each)); }, step);
  }

  ViewTerms view_terms() const {
    ViewTerms terms{selection_, {}};
    for (uint32_t place = 0; place < binary_row_.size(); ++place)
      terms.columns.push_back({place, binary_row_[place], json_members_.contains(binary_row_[place])});
    return terms;
  }

  // These two compute a value that the followed steps have computed, in this slot. They return false if they cannot.
  bool put_line(rows::Slot slot) { return put(line_, slot); }
  bool put_result(rows::Slot slot) { return put(terms_.at(slot), slot); }

  // Also lists the columns that the program reads.
  std::optional<rows::Program> take_program(const std::vector<rows::Slot>& results, RewrittenEdge* edge) {
    if (!has_all_rows_ || !std::ranges::includes(selection_, view_.selection)) return std::nullopt;
    rows::prune(&program_, results);
    for (rows::ParsedColumn& column : std::get<rows::Parse>(program_.steps.at(0)).columns) {
      edge->columns.push_back(view_.columns.at(column.position));
      column.position = static_cast<uint32_t>(edge->columns.size() - 1);
    }
    return rows::check_program(program_, results).ok() ? std::optional(std::move(program_)) : std::nullopt;
  }

 private:
  rows::Slot add_slot(uint64_t term) {
    slots_.try_emplace(term, program_.slots);
    return program_.slots++;
  }

  bool put(uint64_t term, rows::Slot slot) {
    if (!slots_.contains(term)) return false;
    program_.steps.emplace_back(rows::Compute{rows::column_expression(slots_.at(term), "value"), slot});
    return true;
  }

  // Replaces a slot of the followed program with that of the same value in the new one, if there is one.
  bool move_slot(rows::Slot* slot) const {
    const auto found = slots_.find(terms_.at(*slot));
    if (found != slots_.end()) *slot = found->second;
    return found != slots_.end();
  }

  // Notes a step that selects rows. Returns true if the view's rows have not passed it.
  bool selects_further(uint64_t term) {
    selection_.insert(term);
    return !view_.selection.contains(term);
  }
  void require(uint64_t term) { has_all_rows_ &= !selects_further(term); }  // The step cannot be repeated.

  uint64_t term_of_inputs(const rows::Step& step) const {
    uint64_t term = step.index();
    for (const rows::Slot slot : rows::slots_read(step)) term = mixed_hashes(term, terms_.at(slot));
    return term;
  }

  std::vector<uint64_t> terms_of_nodes(const rows::Expression& expression) const {
    std::vector<uint64_t> terms;
    for (const rows::Node& node : expression.nodes) {
      uint64_t term = hash64(absl::StrCat(static_cast<int>(node.kind), " ", node.rules.bits, " ", node.text));
      for (const uint32_t argument : node.arguments) term = mixed_hashes(term, terms.at(argument));
      terms.push_back(node.kind == rows::Node::Kind::kColumn ? terms_.at(node.slot) : term);
    }
    return terms;
  }

  // Returns the expression up to this node, in which each known value is a column. Constant arguments stay constant.
  std::optional<rows::Expression> rewritten(const rows::Expression& expression, const std::vector<uint64_t>& terms,
                                            uint32_t root) const {
    const std::vector<rows::Node>& nodes = expression.nodes;
    std::vector<bool> varies, is_needed(root + 1);
    for (const rows::Node& node : nodes)
      varies.push_back(node.kind == rows::Node::Kind::kColumn ||
                       std::ranges::any_of(node.arguments, [&](uint32_t argument) { return varies[argument]; }));
    const auto is_known = [&](uint32_t index) { return varies[index] && slots_.contains(terms[index]); };
    is_needed[root] = true;
    for (uint32_t index = root + 1; index-- > 0;)
      if (is_needed[index] && !is_known(index))
        for (const uint32_t argument : nodes[index].arguments) is_needed[argument] = true;
    rows::Expression result;
    std::vector<uint32_t> places(root + 1);
    for (uint32_t index = 0; index <= root; ++index) {
      if (!is_needed[index]) continue;
      const bool is_column = nodes[index].kind == rows::Node::Kind::kColumn;
      if (is_column && !is_known(index)) return std::nullopt;
      places[index] = static_cast<uint32_t>(result.nodes.size());
      rows::Node& node = result.nodes.emplace_back(nodes[index]);
      if (is_known(index)) node = {rows::Node::Kind::kColumn, is_column ? node.text : "value", slots_.at(terms[index])};
      for (uint32_t& argument : node.arguments) argument = places[argument];
    }
    return result;
  }

  void follow_step(const rows::Compute& compute) {
    const std::vector<uint64_t> terms = terms_of_nodes(compute.value);
    terms_.at(compute.slot) = terms.back();
    if (slots_.contains(terms.back())) return;
    if (auto value = rewritten(compute.value, terms, static_cast<uint32_t>(terms.size() - 1)))
      program_.steps.emplace_back(rows::Compute{*std::move(value), add_slot(terms.back())});
  }

  // The optimizer joins the conditions of a view with those of its reader, so each operand of AND counts by itself.
  void follow_step(const rows::Filter& filter) {
    const std::vector<uint64_t> terms = terms_of_nodes(filter.condition);
    for (std::vector open = {static_cast<uint32_t>(terms.size() - 1)}; !open.empty();) {
      const uint32_t index = open.back();
      open.pop_back();
      if (const rows::Node& node = filter.condition.nodes[index]; node.kind == rows::Node::Kind::kAnd) {
        open.insert(open.end(), node.arguments.rbegin(), node.arguments.rend());
      } else if (selects_further(terms[index])) {
        std::optional<rows::Expression> condition = rewritten(filter.condition, terms, index);
        has_all_rows_ &= condition.has_value();
        if (condition) program_.steps.emplace_back(rows::Filter{*std::move(condition)});
      }
    }
  }

  // A typed line gives back the values that it was written from. Only the parsers of logs skip lines.
  void follow_step(rows::Parse parse) {
    using Kind = rows::InputFormat::Kind;
    const Kind kind = parse.format.kind;
    const uint64_t text = terms_.at(parse.from), record = hash64(write_fields(parse.format), text);
    if (const auto values = typed_lines_.find(text); kind == Kind::kTyped && values != typed_lines_.end()) {
      for (const rows::ParsedColumn& column : parse.columns)
        terms_.at(column.slot) = values->second.at(column.position);
      return;
    }
    const bool selects = kind != Kind::kCsv && kind != Kind::kJson && kind != Kind::kTyped && selects_further(record);
    const bool has_text = parse.from != rows::kLineSlot && move_slot(&parse.from);  // A blank line is no blank value.
    has_all_rows_ &= has_text || !selects;
    for (rows::ParsedColumn& column : parse.columns) {
      const rows::Slot slot = std::exchange(column.slot, 0);
      terms_.at(slot) = hash64(write_fields(column), record);
      if (kind == Kind::kJson) json_members_.insert(terms_[slot]);
      if (has_text) column.slot = add_slot(terms_[slot]);
    }
    if (has_text) program_.steps.emplace_back(std::move(parse));
  }

  void follow_step(rows::Write write) {
    using Kind = rows::Write::Kind;
    std::vector<uint64_t> values;
    std::string form =
        absl::StrCat(static_cast<int>(write.kind), " ", write.objects.size(), write_fields(write.dialect));
    for (const rows::WrittenColumn& column : write.columns) {
      values.push_back(terms_.at(column.slot));
      absl::StrAppend(&form, " ", column.name.size(), " ", column.name);
    }
    const uint64_t term = terms_.at(write.slot) = hash64(form, term_of_inputs(write));
    if (write.kind == Kind::kTyped || write.kind == Kind::kPacked) typed_lines_[term] = values;
    if (write.kind == Kind::kBinaryRow && write.objects.empty()) binary_row_ = values;
    bool has_values = true;
    for (rows::WrittenColumn& column : write.columns) has_values &= move_slot(&column.slot);
    for (rows::Slot& object : write.objects) has_values &= move_slot(&object);
    if (!has_values) return;
    write.slot = add_slot(term);
    program_.steps.emplace_back(std::move(write));
  }

  // A second step on the same array multiplies the rows again, so it gets another term.
  void follow_step(rows::Unnest unnest) {
    uint64_t term = term_of_inputs(unnest);
    while (selection_.contains(term)) term = mixed_hashes(term, 1);
    terms_.at(unnest.slot) = term;
    if (!move_slot(&unnest.array)) return require(term);
    if (!selects_further(term)) return;
    unnest.slot = add_slot(term);
    program_.steps.emplace_back(std::move(unnest));
  }

  void follow_step(rows::Lookup lookup) {
    uint64_t term = hash64(lookup.table, term_of_inputs(lookup));
    bool has_keys = true;
    for (rows::Slot& key : lookup.keys) has_keys &= move_slot(&key);
    for (rows::Slot& slot : lookup.slots) {
      terms_.at(slot) = term = mixed_hashes(term, 1);
      if (has_keys) slot = add_slot(term);
    }
    if (has_keys) program_.steps.emplace_back(std::move(lookup));
  }

  // The steps that read event times depend on the order of the rows, which a view has not kept.
  template <class TimeStep>
  void follow_step(TimeStep step) {
    uint64_t term = hash64(write_fields(step), term_of_inputs(step));
    require(term);
    for (const rows::Slot slot : rows::slots_written(step)) terms_.at(slot) = term = mixed_hashes(term, 1);
  }

  const ViewTerms& view_;
  uint64_t line_ = 0;            // The term of the line that enters the next operator.
  std::vector<uint64_t> terms_;  // By the slots of the program that was followed last.
  std::set<uint64_t> selection_, json_members_;
  std::map<uint64_t, std::vector<uint64_t>> typed_lines_;  // The terms of the values of each.
  std::vector<uint64_t> binary_row_;                       // Those of the last one that was written.
  rows::Program program_;
  std::map<uint64_t, rows::Slot> slots_;  // Of program_, by their terms.
  bool has_all_rows_ = true;              // Each step that selects rows is either the view's or part of program_.
};

}  // namespace

ViewTerms terms_of_view(const GroupEdge& edge) {
  const ViewTerms none;
  EdgeRewriter rewriter(none, 1);
  for (const OperatorSpecPtr& verb : edge.operators) rewriter.follow(verb);
  return rewriter.view_terms();
}

// The new program takes the place of the combiner's. If that needs its whole line, it replaces only the operators.
std::optional<RewrittenEdge> rewritten_edge(const GroupEdge& edge, const ViewTerms& view) {
  constexpr rows::Slot kNewLineSlot = 1;
  RewrittenEdge result{{}, {edge.from, edge.to, edge.output, {}, edge.prefix, edge.is_right}, edge.output->combine};
  const RowInput input = result.combiner ? result.combiner->row_input() : RowInput();
  const bool replaces_combiner = input.program != nullptr && std::ranges::count(input.results, rows::kLineSlot) == 0;
  EdgeRewriter rewriter(view, replaces_combiner ? input.program->slots : kNewLineSlot + 1);
  for (const OperatorSpecPtr& verb : edge.operators) rewriter.follow(verb);
  if (!replaces_combiner) {
    if (!rewriter.put_line(kNewLineSlot)) return std::nullopt;
    std::optional<rows::Program> program = rewriter.take_program({kNewLineSlot}, &result);
    if (!program) return std::nullopt;
    result.edge.operators = {run_rows_verb({*std::move(program), kNewLineSlot})};
    return result;
  }
  rewriter.follow(*input.program);
  for (const rows::Slot slot : std::set(input.results.begin(), input.results.end()))
    if (!rewriter.put_result(slot)) return std::nullopt;
  const std::optional<rows::Program> program = rewriter.take_program(input.results, &result);
  result.combiner = program ? weighted::combiner_with_program(*result.combiner, *program) : nullptr;
  return result.combiner ? std::optional(std::move(result)) : std::nullopt;
}

}  // namespace rs
