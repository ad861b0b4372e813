// A key is traced back through the programs and joins before it, as long as each of its values comes from one column.
#include "operators/weighted/join_paths.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <span>
#include <utility>

#include "absl/strings/match.h"
#include "engine/task/line_limit.h"
#include "format/data_type.h"
#include "operators/join/later_range.h"
#include "operators/planning/symbolic_run.h"
#include "operators/weighted/specs.h"
#include "operators/weighted/stored_results.h"
#include "operators/weighted/table_rows.h"
#include "rows/program/pushdown.h"

namespace rs::weighted {
namespace {
// A value in a program. If there are cells, the slot holds a typed line, and the last number is the position in it.
// That cell may be a typed line again. The functions are applied to what is found there, beginning with the last one.
struct TracedValue {
  rows::Slot slot = rows::kLineSlot;
  std::vector<uint32_t> cells = {};
  std::vector<rows::Expression> functions = {};  // Each reads one column, which has neither a slot nor a name.

  bool operator==(const TracedValue& other) const {
    const auto bytes = [](const rows::Expression& function) { return write_fields(function); };
    return slot == other.slot && cells == other.cells &&
           std::ranges::equal(functions, other.functions, {}, bytes, bytes);
  }
};

// What a step seeks: the values of a key, followed by the two bounds of a range if there is one.
struct TracedValues {
  std::vector<TracedValue> all;
  bool has_bounds = false;
  bool is_half_open = false;  // The range has one comparison and no key, so it may have most rows of a table.

  size_t keys() const { return all.size() - (has_bounds ? 2 : 0); }
  bool operator==(const TracedValues&) const = default;
};

rows::Expression with_column(rows::Expression function, rows::Slot slot) {
  for (rows::Node& node : function.nodes)
    if (node.kind == rows::Node::Kind::kColumn) node = {.kind = node.kind, .slot = slot};
  return function;
}

bool trace_one_step(const rows::Step& step, TracedValue* value) {
  if (const auto* const compute = std::get_if<rows::Compute>(&step)) {
    const std::vector<rows::Slot> read = rows::slots_read(step);
    const bool is_copy = compute->value.nodes.back().kind == rows::Node::Kind::kColumn;
    if (read.empty() || std::ranges::count(read, read[0]) != std::ssize(read) || !(is_copy || value->cells.empty()))
      return false;
    if (!is_copy) value->functions.push_back(with_column(compute->value, 0));
    value->slot = read[0];
    return true;
  }
  if (const auto* const parse = std::get_if<rows::Parse>(&step)) {
    const auto column = std::ranges::find(parse->columns, value->slot, &rows::ParsedColumn::slot);
    if (parse->format.kind != rows::InputFormat::Kind::kTyped || column->mark != DecimalMark::kPlain) return false;
    value->cells.push_back(column->position);
    value->slot = parse->from;
    return true;
  }
  const auto* const write = std::get_if<rows::Write>(&step);
  if (write == nullptr || write->kind != rows::Write::Kind::kTyped || value->cells.empty() ||
      value->cells.back() >= write->columns.size())
    return false;
  value->slot = write->columns[value->cells.back()].slot;
  value->cells.pop_back();
  return true;
}

// Returns the earliest place in the program that has the same value. With `needs_slot`, it stops as soon as the value
// has a slot of its own.
TracedValue traced_back(const rows::Program& program, TracedValue value, bool needs_slot = false) {
  for (auto step = program.steps.rbegin(); step != program.steps.rend(); ++step) {
    if (needs_slot && value.cells.empty()) break;
    if (std::ranges::count(rows::slots_written(*step), value.slot) > 0 && !trace_one_step(*step, &value)) break;
  }
  return value;
}

bool only_converts(const rows::Step& step) {
  constexpr std::array<std::string_view, 6> kConversions = {"as_type", "cast_text", "cast_to",
                                                            "collate", "constrain", "untrimmed"};
  const auto converts = [&](const rows::Node& node) {
    return node.kind <= rows::Node::Kind::kConstant || std::ranges::count(kConversions, node.text) > 0;
  };
  const auto* const compute = std::get_if<rows::Compute>(&step);
  return compute != nullptr ? std::ranges::all_of(compute->value.nodes, converts)
                            : std::holds_alternative<rows::Parse>(step);
}

// A wrong answer costs only memory or time, because the index compares the two keys of each row.
bool has_columns_of(const IndexValues& key, const std::string& key_types) {
  const std::vector<DataType> columns = parse_schema(key_types).value_or(DataType()).children;
  const auto reads_column = [&key](rows::Slot slot, const DataType& column) {
    rows::Program program = key.program;
    rows::prune(&program, {&slot, 1});
    const std::optional<std::vector<JsonPath>> paths = rows::weighted_paths(program, {&slot, 1});
    return paths && paths->size() == 1 && absl::EqualsIgnoreCase(paths->front().back().name, column.name) &&
           (column.is_integer() || column.kind == DataType::Kind::kText || column.kind == DataType::Kind::kUuid);
  };
  return std::ranges::all_of(key.program.steps, only_converts) && std::ranges::equal(key.slots, columns, reads_column);
}

std::optional<IndexValues> index_values_of(const rows::Program& program, std::span<const TracedValue> values) {
  IndexValues key{program, {}};
  for (const TracedValue& value : values) {
    TracedValue place = traced_back(program, value, true);
    if (!place.cells.empty()) return std::nullopt;
    for (const rows::Expression& function : place.functions | std::views::reverse) {
      key.program.steps.emplace_back(rows::Compute{with_column(function, place.slot), key.program.slots});
      place.slot = key.program.slots++;
    }
    key.slots.push_back(place.slot);
  }
  const auto is_needless = [](const rows::Step& step) {
    const auto* const parse = std::get_if<rows::Parse>(&step);
    return std::holds_alternative<rows::Filter>(step) || std::holds_alternative<rows::Unnest>(step) ||
           std::holds_alternative<rows::EventTime>(step) || (parse != nullptr && parse->columns.empty());
  };
  do rows::prune(&key.program, key.slots);
  while (std::erase_if(key.program.steps, is_needless) > 0);
  const bool reads_row = !key.program.steps.empty() && std::holds_alternative<rows::Parse>(key.program.steps[0]);
  if (!reads_row || !rows::check_program(key.program, key.slots).ok()) return std::nullopt;
  const SymbolicRun run(key.program, {});
  for (const rows::Slot slot : key.slots) key.id = mixed_hashes(key.id, run.value(slot));
  return key;
}

// Every row that reaches the join has passed all steps that remain, so the key does not fail for such a row. A primary
// key leads to one row, which needs no order.
std::optional<IndexKey> index_key_of(const rows::Program& program, const TracedValues& values, const TaskSpec& table) {
  const std::span<const TracedValue> all(values.all);
  IndexKey index;
  if (values.keys() > 0) {
    index.key = index_values_of(program, all.first(values.keys()));
    if (!index.key) return std::nullopt;
    index.is_primary = has_columns_of(*index.key, options_of<UpsertsToWeights>(*table.fold)->key_types);
  }
  if (!values.has_bounds || index.is_primary) return index;
  index.bounds = index_values_of(program, all.subspan(values.keys()));
  return index.bounds ? std::optional(std::move(index)) : std::nullopt;
}

// SQL gives the key 1 to a join without an equality.
bool is_constant(const rows::Program& program, rows::Slot slot) {
  return std::ranges::any_of(program.steps, [slot = traced_back(program, {slot}).slot](const rows::Step& step) {
    const auto* const compute = std::get_if<rows::Compute>(&step);
    return compute != nullptr && compute->slot == slot && rows::slots_read(step).empty();
  });
}

// A verb that is no row program counts as one.
size_t count_conditions(const OperatorSpecPtr& verb) {
  const rows::Program* const program = verb->row_input().program;
  if (program == nullptr) return 1;
  size_t conditions = 0;
  for (const rows::Step& step : program->steps)
    if (const auto* const filter = std::get_if<rows::Filter>(&step))
      conditions += joins::conjuncts_of(filter->condition).size();
  return conditions;
}

// The other joins keep their rows in the order of time, or forget some.
const JoinSpec* plain_join_of(const TaskSpec& task) {
  const auto* const verb = dynamic_cast<const JoinVerb*>(task.fold.get());
  if (verb == nullptr) return nullptr;
  const JoinSpec& spec = verb->spec;
  const bool is_plain = !spec.is_timed() && spec.as_of == AsOf::kNo && (spec.range || !spec.has_flag);
  return spec.has_weights && is_plain && spec.expiry_micros == 0 ? &spec : nullptr;
}

class PathPlanner {
 public:
  PathPlanner(const Graph& graph, TaskId circuit) : graph_(graph), circuit_(circuit) {
    for (const TaskSpec& task : graph.tasks)
      facts_.push_back(task.circuit == circuit ? facts_of_result(task) : ResultFacts());
  }

  std::unique_ptr<const JoinPath> by_key(const TaskSpec& join, size_t side) const {
    const std::optional<Input> input = input_of(join, side);
    if (!input) return nullptr;
    const std::optional<JoinRange>& range = plain_join_of(join)->range;
    const std::optional<TracedValues> values = range ? with_bounds(*input, range->sides.at(side)) : keys_of(*input);
    return values ? by_values(*input, *values) : nullptr;
  }

  // True if a filter has selected among the rows, or among those of which an earlier join has made them. The
  // comparisons of a range belong to its join.
  bool is_filtered(const TaskSpec& join, size_t side) const {
    const std::optional<Input> input = input_of(join, side);
    if (!input) return false;
    const TaskSpec& sender = graph_.tasks[input->sender.value];
    const ResultFacts facts = input->sender.value < facts_.size() ? facts_[input->sender.value] : ResultFacts();
    size_t conditions = count_conditions(input->output->combine);
    for (const OperatorSpecPtr& verb : operators_of(sender, 0, input->output->fork))
      conditions += count_conditions(verb);
    return facts.is_filtered || conditions > facts.comparisons;
  }

  // True if each step of the path goes by a primary key. The path may be null.
  bool finds_one_row(const JoinPath* path) const {
    if (path == nullptr || path->index) return path != nullptr && path->index->is_primary;
    const TaskSpec& join = graph_.tasks[path->sender.value];
    return finds_one_row(by_key(join, 1 - path->side).get()) &&
           finds_one_row(path->to_side ? path->to_side.get() : by_key(join, path->side).get());
  }

 private:
  static constexpr size_t kMostVisits = 256;  // Views that read each other twice could take exponential time.
  struct ResultFacts {
    // A fill needs the rows that a join has not stored, and it can compute those of a left join only from its inputs.
    bool can_fill = false;
    bool is_filtered = false;
    size_t comparisons = 0;  // Of its range.
  };
  struct Input {
    TaskId sender;
    const OutputSpec* output = nullptr;
    const JoinInputSpec* spec = nullptr;
  };

  const TaskSpec& sender_of(ChannelId channel) const { return graph_.tasks[graph_.channels[channel.value].from.value]; }

  // Returns nothing if several tasks send to that side.
  std::optional<Input> input_of(const TaskSpec& join, size_t side) const {
    const std::span<const ChannelId> all(join.in);
    const auto channels = side == kLeftSide ? all.first(join.right_from) : all.subspan(join.right_from);
    if (channels.size() != 1) return std::nullopt;
    for (const OutputSpec& output : sender_of(channels[0]).outputs) {
      if (std::ranges::count(output.channels, channels[0]) == 0 || output.combine == nullptr) continue;
      if (const auto* const sender = options_of<WeightedJoinInput>(*output.combine))
        return Input{graph_.channels[channels[0].value].from, &output, &sender->input};
    }
    return std::nullopt;
  }

  static TracedValues keys_of(const Input& input) {
    TracedValues keys;
    for (const rows::Slot slot : input.spec->keys) keys.all.push_back({slot});
    return keys;
  }

  // Returns nothing if a bound is computed from several columns.
  static std::optional<TracedValues> with_bounds(const Input& input, const JoinRange::Side& range) {
    TracedValues values = keys_of(input);
    if (values.all.size() == 1 && is_constant(input.spec->program, values.all[0].slot)) values.all.clear();
    values.has_bounds = true;
    values.is_half_open = values.all.empty() && !(range.lower && range.upper);
    for (const rows::Slot slot : range.slots()) {
      TracedValue& bound = values.all.emplace_back(traced_back(range.program, {slot}));
      if (bound.slot != rows::kLineSlot || bound.cells.empty()) return std::nullopt;
      bound.slot = input.spec->carried.at(bound.cells.back());
      bound.cells.pop_back();
    }
    return values;
  }

  bool is_table(const TaskSpec& task) const {
    const auto is_from_source = [this](ChannelId channel) { return sender_of(channel).kind == TaskKind::kSource; };
    return table_layout_of(task.fold) != nullptr && facts_of(task.fold).expiry_micros == 0 &&
           std::ranges::all_of(task.in, is_from_source);
  }

  // An inner join with an aggregate counts as a filter, because SQL writes a semi join in that way.
  ResultFacts facts_of_result(const TaskSpec& task) const {
    const JoinSpec* const join = plain_join_of(task);
    const auto can_send = [this](ChannelId channel) {
      const TaskId sender = graph_.channels[channel.value].from;
      return stored_result_of(sender_of(channel)) != StoredResult::kNone ||
             (sender.value < facts_.size() && facts_[sender.value].can_fill);
    };
    const auto is_aggregate = [this](ChannelId channel) {
      return sender_of(channel).fold != nullptr && options_of<WeightedStats>(*sender_of(channel).fold) != nullptr;
    };
    ResultFacts facts{.can_fill = stored_result_of(task) != StoredResult::kNone};
    if (join == nullptr) return facts;
    facts.can_fill |= std::ranges::all_of(task.in, can_send);
    facts.is_filtered =
        is_filtered(task, kLeftSide) ||
        (!join->marks_matches() && (is_filtered(task, kRightSide) || std::ranges::any_of(task.in, is_aggregate)));
    if (!join->range) return facts;
    facts.is_filtered |= join->range->unused_side.has_value();
    facts.comparisons = join->range->sides[kLeftSide].lower && join->range->sides[kLeftSide].upper ? 2 : 1;
    return facts;
  }

  // The values are in the program of the input's combiner.
  std::unique_ptr<const JoinPath> by_values(const Input& input, TracedValues values) const {
    const TaskSpec& sender = graph_.tasks[input.sender.value];
    if (++visits_ > kMostVisits || sender.circuit != circuit_ || values.all.empty() ||
        !facts_[input.sender.value].can_fill)
      return nullptr;
    JoinPath path{input.sender, operators_of(sender, 0, input.output->fork), input.output->combine};
    const auto writes_lines = [](const OperatorSpecPtr& verb) { return facts_of(verb).line != rows::kLineSlot; };
    const auto first_writer = std::ranges::find_if(path.operators, writes_lines);
    const rows::Program* program = &input.spec->program;
    for (auto verb = path.operators.end(); verb != first_writer;) {
      const std::optional<rows::Slot> line = facts_of(*--verb).line;
      if (!line || !trace_to_line(*program, &values)) return nullptr;
      for (TracedValue& value : values.all) value.slot = *line;
      program = (*verb)->row_input().program;
    }
    path.first_reader = (path.operators.empty() ? path.combiner : path.operators[0])->row_input();
    path.operators.push_back(line_limit(graph_.max_line_bytes));
    if (is_table(sender)) path.index = index_key_of(*program, values, sender);
    const bool is_found = path.index || (plain_join_of(sender) != nullptr && trace_to_line(*program, &values) &&
                                         pass_join(sender, values, &path));
    return is_found ? std::make_unique<const JoinPath>(std::move(path)) : nullptr;
  }

  static bool trace_to_line(const rows::Program& program, TracedValues* values) {
    for (TracedValue& value : values->all) {
      value = traced_back(program, std::move(value));
      if (value.slot != rows::kLineSlot || value.cells.empty()) return false;
    }
    return true;
  }

  // Returns where one side has a cell of the join's lines. In an inner join, a key stands for that of the other side,
  // but a bound does not, because equal keys may have other types. A function such as coalesce() could give a key to
  // the nulls of a left join, which no right row has, and a bound that fails matches those nulls.
  static std::optional<TracedValue> value_on_side(const std::array<Input, 2>& inputs, size_t side, bool is_inner,
                                                  bool is_key, TracedValue value) {
    const size_t left_cells = std::max<size_t>(inputs[kLeftSide].spec->carried.size(), 1);
    const size_t own_side = value.cells.back() < left_cells ? kLeftSide : kRightSide;
    const size_t cell = value.cells.back() - (own_side == kLeftSide ? 0 : left_cells);
    const JoinInputSpec& own = *inputs.at(own_side).spec;
    const bool may_fill_nulls = !is_inner && own_side == kRightSide && (!is_key || !value.functions.empty());
    if (cell >= own.carried.size() || may_fill_nulls) return std::nullopt;
    value.cells.pop_back();
    value.slot = own.carried[cell];
    const TracedValue origin = traced_back(own.program, value);
    for (size_t key = 0; is_key && key < own.keys.size() && (is_inner || own_side == side); ++key)
      if (traced_back(own.program, {own.keys[key]}) == origin) return TracedValue{inputs.at(side).spec->keys.at(key)};
    return own_side == side ? std::optional(value) : std::nullopt;
  }

  // The values are cells of the join's lines. With an unused side, those lines depend on how a pair was found.
  bool pass_join(const TaskSpec& join, const TracedValues& values, JoinPath* path) const {
    const std::optional<Input> left = input_of(join, kLeftSide), right = input_of(join, kRightSide);
    const JoinSpec& spec = *plain_join_of(join);
    if (!left || !right || (spec.range && spec.range->unused_side)) return false;
    const std::array inputs = {*left, *right};
    const bool is_inner = spec.type == JoinType::kInner;
    if (is_inner && values.is_half_open) return false;  // The join may drop nearly all rows that a step would read.
    for (path->side = kLeftSide; path->side <= kRightSide; ++path->side) {
      TracedValues on_side{{}, values.has_bounds, values.is_half_open};
      for (size_t i = 0; i < values.all.size(); ++i)
        if (auto found = value_on_side(inputs, path->side, is_inner, i < values.keys(), values.all[i]))
          on_side.all.push_back(*std::move(found));
      if (on_side.all.size() < values.all.size()) continue;
      if (!spec.range && on_side == keys_of(inputs.at(path->side))) return true;
      path->to_side = by_values(inputs.at(path->side), std::move(on_side));
      if (path->to_side != nullptr) return true;
    }
    return false;
  }

  const Graph& graph_;
  const TaskId circuit_;
  std::vector<ResultFacts> facts_;  // By task.
  mutable size_t visits_ = 0;
};

// A left join must know at once whether a key has any right row, however many there are.
bool may_be_unstored(const TaskSpec& task, size_t side) {
  const JoinSpec* const spec = plain_join_of(task);
  return spec != nullptr && task.circuit && !(spec->marks_matches() && side == kRightSide);
}
}  // namespace

std::unique_ptr<const JoinPath> path_to_input(const Graph& graph, TaskId join, size_t side) {
  const TaskSpec& task = graph.tasks.at(join.value);
  return may_be_unstored(task, side) ? PathPlanner(graph, task.circuit.value()).by_key(task, side) : nullptr;
}

// An index has all rows of its table. A filtered input is therefore stored, unless a change reads only one row of each
// table for it. Otherwise a change could cost far more than its matches.
void choose_unstored_sides(Graph* graph) {
  for (uint32_t id = 0; id < graph->tasks.size(); ++id) {
    TaskSpec& task = graph->tasks[id];
    for (const size_t side : {kLeftSide, kRightSide}) {
      if (!may_be_unstored(task, side)) continue;
      const PathPlanner planner(*graph, task.circuit.value());
      const std::unique_ptr<const JoinPath> path = planner.by_key(task, side);
      if (path != nullptr && (!planner.is_filtered(task, side) || planner.finds_one_row(path.get())))
        task.unstored_sides |= 1U << side;
    }
  }
}

std::vector<uint64_t> order_of_rows(const TaskSpec& task) {
  const auto* const join = dynamic_cast<const JoinVerb*>(task.fold.get());
  std::vector<uint64_t> bounds;
  if (join == nullptr || !join->spec.range) return bounds;
  for (const JoinRange::Side& side : join->spec.range->sides) {
    const SymbolicRun run(side.program, {});
    for (const rows::Slot slot : side.slots()) bounds.push_back(run.value(slot));
  }
  return bounds;
}
}  // namespace rs::weighted
