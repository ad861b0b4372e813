#include "rows/expr/evaluator.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "format/text/field.h"
#include "rows/expr/syntax.h"
#include "rows/functions/attempt.h"
#include "rows/value/convert.h"

namespace rs::rows {
namespace {
// The binder adds a level for each step of a path, and the planner wraps expressions in conversions.
constexpr uint32_t kMaxStoredDepth = 3 * kMaxExpressionDepth;

// The constant nodes have been checked. Returns null if the arguments are wrong for every row.
std::unique_ptr<Kernel> make_kernel(const std::vector<Node>& nodes, const Node& call, Arena* constants) {
  const Function* function = find_function(call.text);
  RS_CHECK(function != nullptr, "the function has been checked");
  std::vector<ArgumentShape> shapes(call.arguments.size());
  for (size_t i = 0; i < shapes.size(); ++i) {
    const Node& argument = nodes[call.arguments[i]];
    shapes[i].rules = call.rules;
    if (argument.kind != Node::Kind::kConstant) continue;
    shapes[i].constant = read_typed(argument.text, constants);
    RS_CHECK(shapes[i].constant.has_value(), "the constant has been checked");
    shapes[i].type = shapes[i].constant->type;
  }
  CallProblem problem;
  return function->make(shapes, &problem);
}

Status damaged_expression(const std::string& what) {
  return make_error(ErrorId::kStateDamaged, "an expression of the stored plan has " + what);
}

Status check_node(const std::vector<Node>& nodes, const Node& node, Arena* arena) {
  const size_t count = node.arguments.size();
  if (node.kind == Node::Kind::kConstant && !read_typed(node.text, arena))
    return damaged_expression("a malformed constant");
  if (node.kind != Node::Kind::kCall) {
    const bool is_leaf = node.kind == Node::Kind::kColumn || node.kind == Node::Kind::kConstant;
    return is_leaf == (count == 0) ? Ok() : damaged_expression("a node with the wrong number of arguments");
  }
  const Function* function = find_function(node.text);
  if (function == nullptr)
    return make_error(ErrorId::kJournalFormat,
                      "the plan uses the function `" + shown_line(node.text) + "` of a newer version",
                      {{"next", "upgrade RainStorm"}});
  if (count < function->least_arguments || count > function->most_arguments || !make_kernel(nodes, node, arena))
    return damaged_expression("a call of `" + node.text + "` with wrong arguments");
  return Ok();
}

void add_column_names(const std::vector<Node>& nodes, uint32_t index, std::vector<std::string_view>* names) {
  constexpr size_t kMostNames = 3;
  const Node& node = nodes[index];
  if (names->size() == kMostNames) return;
  if (node.kind == Node::Kind::kColumn && std::ranges::count(*names, node.text) == 0) names->push_back(node.text);
  for (const uint32_t argument : node.arguments) add_column_names(nodes, argument, names);
}

// Returns the column of `COLUMN is not null`, which follows every inner join that is a lookup.
std::optional<Slot> column_tested_for_values(const std::vector<Node>& nodes, const Node& condition) {
  const Node* node = &condition;
  for (const std::string_view function : {"not", "is_null"}) {
    if (node->kind != Node::Kind::kCall || node->text != function) return std::nullopt;
    node = &nodes[node->arguments[0]];
  }
  return node->kind == Node::Kind::kColumn ? std::optional(node->slot) : std::nullopt;
}
}  // namespace

Status check_expression(const Expression& expression) {
  const std::vector<Node>& nodes = expression.nodes;
  if (nodes.empty()) return damaged_expression("no nodes");
  Arena arena;
  // A node's height is reset when a parent takes it. A shared node could make evaluation exponential.
  std::vector<uint32_t> heights(nodes.size(), 1);
  for (size_t index = 0; index < nodes.size(); ++index) {
    for (const uint32_t argument : nodes[index].arguments) {
      if (argument >= index || heights[argument] == 0) return damaged_expression("nodes that do not form a tree");
      heights[index] = std::max(heights[index], heights[argument] + 1);
      heights[argument] = 0;
    }
    if (heights[index] > kMaxStoredDepth) return damaged_expression("too many levels");
    RS_RETURN_IF_ERROR(check_node(nodes, nodes[index], &arena));
  }
  return Ok();
}

std::string shown_value(const Value& value) {
  if (value.is_null()) return "null";
  Arena arena;
  const std::string text = shown_line(to_text(value, &arena));
  return value.type == Type::kText || value.type == Type::kCell ? '"' + text + '"' : text;
}

Status value_error(const BadValue& bad, std::string_view line) {
  RS_CHECK(!bad.problem.empty(), "a refusal says what is wrong");
  constexpr std::string_view kGeneralAdvice =
      "filter out such rows with `where`, turn such values into null with try_cast, or use --on-error quarantine";
  std::string message(bad.subject);
  if (!message.empty()) message += ": ";
  message.append(shown_value(bad.value)).append(" ").append(bad.problem);
  return make_error(bad.id, message,
                    {{"tuple", shown_line(line)}, {"next", std::string(bad.next.empty() ? kGeneralAdvice : bad.next)}});
}

Evaluator::Evaluator(const Expression& expression) : nodes_(expression.nodes), states_(nodes_.size()) {
  RS_CHECK(!nodes_.empty(), "an expression has a root");
  for (size_t index = 0; index < nodes_.size(); ++index) {
    const Node& node = nodes_[index];
    NodeState& state = states_[index];
    if (node.kind == Node::Kind::kConstant) {
      const std::optional<Value> constant = read_typed(node.text, &constants_);
      RS_CHECK(constant.has_value(), "the constant has been checked");
      state.constant = *constant;
    } else if (node.kind == Node::Kind::kCall) {
      state.kernel = make_kernel(nodes_, node, &constants_);
      RS_CHECK(state.kernel != nullptr, "the call has been checked");
      state.vectors.resize(node.arguments.size());
      state.arguments.resize(node.arguments.size());
      if (state.kernel->reads_numbers()) state.cell_words.resize(node.arguments.size());
      const auto varies = [this](uint32_t argument) { return nodes_[argument].kind != Node::Kind::kConstant; };
      if (std::ranges::count_if(node.arguments, varies) == 1)
        state.only_varying = std::ranges::find_if(node.arguments, varies) - node.arguments.begin();
    }
  }
  std::vector<uint32_t> enclosing;
  connect_lambdas(static_cast<uint32_t>(nodes_.size() - 1), &enclosing);
}

Vector Evaluator::compute(const Input& input, Selected rows, Value* space) {
  input_ = input;
  return evaluate(static_cast<uint32_t>(nodes_.size() - 1), rows, space);
}

void Evaluator::filter(const Input& input, std::vector<uint32_t>* rows) {
  input_ = input;
  keep_true(static_cast<uint32_t>(nodes_.size() - 1), rows);
}

template <class Visit>
void Evaluator::for_each_truth(uint32_t index, Selected rows, Visit visit) {
  const Vector vector = evaluate(index, rows);
  if (vector.form.type == WordType::kBoolean) {
    static_assert(static_cast<int>(Truth::kFalse) == 0 && static_cast<int>(Truth::kTrue) == 1);
    for (const uint32_t row : rows)
      visit(row, vector.has_null_word(row) ? Truth::kUnknown : static_cast<Truth>(vector.words[row]));
  } else if (vector.dictionary != nullptr) {
    const Value* const entries = vector.dictionary->values.data();
    for (const uint32_t row : rows) visit(row, truth(index, row, entries[vector.codes[row]]));
  } else {
    const Argument values = values_of(index, vector, rows);
    for (const uint32_t row : rows) visit(row, truth(index, row, values[row]));
  }
}

// A filter drops null as well as false, so each term of `and` is a filter of its own.
void Evaluator::keep_true(uint32_t index, std::vector<uint32_t>* rows) {
  if (rows->empty()) return;
  if (nodes_[index].kind == Node::Kind::kAnd) {
    for (const uint32_t term : nodes_[index].arguments) keep_true(term, rows);
    return;
  }
  uint32_t* kept = rows->data();
  if (const std::optional<Slot> slot = column_tested_for_values(nodes_, nodes_[index])) {
    if (const Vector vector = input_.slots->vector(*slot); vector.has_words()) {
      if (vector.nulls == nullptr) return;
      for (const uint32_t row : *rows) {
        *kept = row;
        kept += 1 - vector.nulls[row];
      }
      return rows->resize(static_cast<size_t>(kept - rows->data()));
    }
  }
  for_each_truth(index, *rows, [&kept](uint32_t row, Truth found) {
    *kept = row;
    kept += found == Truth::kTrue;
  });
  rows->resize(static_cast<size_t>(kept - rows->data()));
}

Vector Evaluator::evaluate(uint32_t index, Selected rows, Value* space) {
  RS_CHECK(!rows.empty(), "nothing is evaluated for no rows");
  switch (nodes_[index].kind) {
    case Node::Kind::kConstant:
      return {.values = &states_[index].constant, .is_constant = true};
    case Node::Kind::kColumn:
      return input_.slots->vector(nodes_[index].slot);
    case Node::Kind::kCall:
      return call(index, rows, space);
    case Node::Kind::kAnd:
    case Node::Kind::kOr:
      return junction(index, rows);
    case Node::Kind::kCase:
      return choose(index, rows, space);
    case Node::Kind::kCoalesce:
      break;
  }
  return coalesce(index, rows, space);
}

Vector Evaluator::evaluate(uint32_t index, Selected rows) {
  const bool is_leaf = nodes_[index].kind == Node::Kind::kConstant || nodes_[index].kind == Node::Kind::kColumn;
  return evaluate(index, rows, is_leaf ? nullptr : room_in(&states_[index].values, rows.back() + size_t{1}));
}

// The vector is what evaluate(index, rows) has returned.
Argument Evaluator::values_of(uint32_t index, const Vector& vector, Selected rows) {
  if (vector.values != nullptr) return {.values = vector.values, .mask = vector.is_constant ? 0 : UINT32_MAX};
  if (nodes_[index].kind == Node::Kind::kColumn)
    return {.values = (*input_.slots)[nodes_[index].slot].data(), .mask = UINT32_MAX};
  copy_values(vector, rows, input_.arena, states_[index].values.data());
  return {.values = states_[index].values.data(), .mask = UINT32_MAX};
}

std::optional<Vector> Evaluator::call_on_vectors(NodeState* state, Selected rows) const {
  if (!state->cell_words.empty()) state->numbers = state->vectors;
  for (size_t i = 0; i < state->cell_words.size(); ++i) {
    Vector& argument = state->numbers[i];
    if (argument.values == nullptr || argument.is_constant) continue;
    argument = state->cell_words[i].read(argument.values, rows).value_or(argument);
    if (!argument.has_words()) break;
  }
  const std::vector<Vector>& vectors = state->cell_words.empty() ? state->vectors : state->numbers;
  if (!state->cell_words.empty() || std::ranges::any_of(vectors, &Vector::has_words)) {
    if (std::optional<Vector> result = state->kernel->run_vectors(vectors, rows)) return result;
  }
  // The runner shortens the batches of a large program, so this bounds the memory of all its calls together.
  constexpr size_t kMostEntriesPerRow = 32;
  if (!state->only_varying) return std::nullopt;
  const Dictionary* const dictionary = state->vectors[*state->only_varying].dictionary;
  if (dictionary == nullptr || dictionary->values.size() > kMostEntriesPerRow * (*input_.slots)[0].size())
    return std::nullopt;
  if (!state->by_entry) state->by_entry = std::make_unique<DictionaryCall>();
  return state->by_entry->run(state->kernel.get(), state->vectors, *state->only_varying, rows);
}

Vector Evaluator::call(uint32_t index, Selected rows, Value* space) {
  const std::vector<uint32_t>& arguments = nodes_[index].arguments;
  NodeState& state = states_[index];
  if (state.lambda != nullptr) return apply_lambda(index, rows, space);
  if (state.lambda_argument != nullptr) return {.values = state.lambda_argument->data()};
  if (nodes_[index].text == kAttemptCall) {
    Refusals& refusals = *input_.refusals;
    const auto earlier = std::ssize(refusals);
    const Argument values = values_of(arguments[0], evaluate(arguments[0], rows), rows);
    for (const uint32_t row : rows) space[row] = values[row];
    for (const Refusal& own : std::span(refusals.begin() + earlier, refusals.end()))
      space[own.row] = states_[arguments[1]].constant;
    refusals.erase(refusals.begin() + earlier, refusals.end());
    return {.values = space};
  }
  for (size_t i = 0; i < arguments.size(); ++i) state.vectors[i] = evaluate(arguments[i], rows);
  if (const std::optional<Vector> result = call_on_vectors(&state, rows)) return *result;
  for (size_t i = 0; i < arguments.size(); ++i) state.arguments[i] = values_of(arguments[i], state.vectors[i], rows);
  state.kernel->run(
      {.arguments = state.arguments, .rows = rows, .result = space, .arena = input_.arena, .faults = &faults_});
  for (const Fault& fault : faults_) {
    RS_CHECK(fault.argument < arguments.size(), "a fault names an argument");
    // A constant tells the user less than the columns that it was combined with.
    const bool is_constant = nodes_[arguments[fault.argument]].kind == Node::Kind::kConstant;
    refuse(is_constant ? index : arguments[fault.argument], fault.row,
           {{}, state.arguments[fault.argument][fault.row], fault.problem, fault.next, fault.id});
  }
  faults_.clear();
  return {.values = space};
}

// One false term decides `and`, and one true term decides `or`. Otherwise a null term makes the result null.
Vector Evaluator::junction(uint32_t index, Selected rows) {
  const Truth decisive = nodes_[index].kind == Node::Kind::kOr ? Truth::kTrue : Truth::kFalse;
  NodeState& state = states_[index];
  state.undecided.assign(rows.begin(), rows.end());
  state.truths.assign(rows.back() + size_t{1}, static_cast<int64_t>(decisive));
  state.nulls.assign(state.truths.size(), 0);
  uint8_t* const nulls = state.nulls.data();
  for (const uint32_t term : nodes_[index].arguments) {
    if (state.undecided.empty()) break;
    // The outcome of a test cannot be predicted, so this loop and that of choose() do not branch on it.
    uint32_t* kept = state.undecided.data();
    for_each_truth(term, state.undecided, [&](uint32_t row, Truth found) {
      nulls[row] = (nulls[row] | (found == Truth::kUnknown ? 1 : 0)) & (found == decisive ? 0 : 1);
      *kept = row;
      kept += found == decisive ? 0 : 1;
    });
    state.undecided.resize(static_cast<size_t>(kept - state.undecided.data()));
  }
  for (const uint32_t row : state.undecided) state.truths[row] = 1 - static_cast<int64_t>(decisive);
  return {.form = {WordType::kBoolean}, .words = state.truths.data(), .nulls = nulls};
}

Vector Evaluator::choose(uint32_t index, Selected rows, Value* space) {
  const std::vector<uint32_t>& arguments = nodes_[index].arguments;
  NodeState& state = states_[index];
  state.undecided.assign(rows.begin(), rows.end());
  state.branches.begin(rows, space, input_.arena);
  for (size_t i = 0; i + 1 < arguments.size() && !state.undecided.empty(); i += 2) {
    state.taken.resize(state.undecided.size());
    size_t taken = 0, kept = 0;
    for_each_truth(arguments[i], state.undecided, [&](uint32_t row, Truth found) {
      const size_t holds = found == Truth::kTrue ? 1 : 0;
      state.taken[taken] = state.undecided[kept] = row;
      taken += holds;
      kept += 1 - holds;
    });
    state.taken.resize(taken);
    state.undecided.resize(kept);
    if (taken > 0) state.branches.add(evaluate(arguments[i + 1], state.taken, space), state.taken);
  }
  if (arguments.size() % 2 == 1 && !state.undecided.empty())
    state.branches.add(evaluate(arguments.back(), state.undecided, space), state.undecided);
  else
    state.branches.add_nulls(state.undecided);
  return state.branches.end();
}

Vector Evaluator::coalesce(uint32_t index, Selected rows, Value* space) {
  NodeState& state = states_[index];
  state.undecided.assign(rows.begin(), rows.end());
  state.branches.begin(rows, space, input_.arena);
  for (const uint32_t argument : nodes_[index].arguments) {
    if (state.undecided.empty()) break;
    Vector vector = evaluate(argument, state.undecided, space);
    // A column that a file lacks costs nothing.
    if (vector.is_constant && vector.values->is_null()) continue;
    if (vector.has_words() && state.undecided.size() == rows.size() && argument == nodes_[index].arguments.back())
      return vector;
    if (!vector.has_words() && vector.values == nullptr) {
      copy_values(vector, state.undecided, input_.arena, space);
      vector = {.values = space};
    }
    state.taken.clear();
    std::erase_if(state.undecided, [&](uint32_t row) {
      if (vector.has_words() ? vector.has_null_word(row) : is_missing(vector.values[vector.is_constant ? 0 : row]))
        return false;
      state.taken.push_back(row);
      return true;
    });
    state.branches.add(vector, state.taken);
  }
  state.branches.add_nulls(state.undecided);
  return state.branches.end();
}

Evaluator::Truth Evaluator::converted_truth(uint32_t index, uint32_t row, const Value& value) {
  if (const std::optional<Value> converted = as_boolean(value)) {
    RS_CHECK(converted->is_null() || converted->type == Type::kBoolean, "the conversion yields a boolean");
    return truth(index, row, *converted);
  }
  const Reason reason = why_not(Type::kBoolean, value);
  refuse(index, row, {{}, value, reason.problem, reason.next});
  return Truth::kUnknown;
}

void Evaluator::refuse(uint32_t index, uint32_t row, BadValue bad) {
  const Columns& slots = *input_.slots;
  RS_CHECK(slots.size() > 0 && row < slots[0].size(), "every row has its line");
  const std::string subject = subject_of(index);
  bad.subject = subject;
  input_.refusals->push_back({row, value_error(bad, slots[0][row].text())});
}

std::string Evaluator::subject_of(uint32_t index) const {
  const Node& node = nodes_[index];
  if (node.kind == Node::Kind::kColumn) return "column " + node.text;
  const bool keeps_value = node.kind == Node::Kind::kCall
                               ? node.text == "conform" || node.text == "collate"
                               : node.kind == Node::Kind::kCoalesce && node.arguments.size() == 1;
  if (keeps_value) return subject_of(node.arguments[0]);
  if (node.kind == Node::Kind::kCall && node.text == "field") {
    const uint32_t number = node.arguments.back();
    if (nodes_[number].kind == Node::Kind::kConstant) return "field " + shown_value(states_[number].constant);
  }
  std::vector<std::string_view> names;
  add_column_names(nodes_, index, &names);
  std::string subject;
  for (const std::string_view name : names) subject.append(subject.empty() ? "an expression of " : ", ").append(name);
  return subject;
}
}  // namespace rs::rows
