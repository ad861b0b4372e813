#include "operators/join/later_range.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "operators/planning/error_names.h"

namespace rs::joins {
namespace {
void append_tree(const rows::Expression& from, rows::Node root, rows::Expression* to) {
  for (uint32_t& argument : root.arguments) {
    append_tree(from, from.nodes[argument], to);
    argument = static_cast<uint32_t>(to->nodes.size() - 1);
  }
  to->nodes.push_back(std::move(root));
}

rows::Expression argument_of(const rows::Expression& call, size_t index) {
  rows::Expression argument;
  append_tree(call, call.nodes[call.nodes.back().arguments.at(index)], &argument);
  return argument;
}

// A comparison of a value of each input. The operands read the slots of their own programs.
struct Comparison {
  size_t lesser_side = kLeftSide;
  std::array<rows::Expression, 2> operands = {};  // By side.
};

class RangeFinder {
 public:
  RangeFinder(const rows::Program& after, std::array<uint32_t, 2> values) : after_(after), values_(values) {
    for (const rows::ParsedColumn& column : std::get<rows::Parse>(after.steps.at(0)).columns) {
      if (column.position < values[kLeftSide])
        own_slots_[kLeftSide][column.slot] = 1 + column.position;
      else if (column.position < values[kLeftSide] + values[kRightSide])
        own_slots_[kRightSide][column.slot] = 1 + column.position - values[kLeftSide];
      else if (column.position + 1 < std::get<rows::Parse>(after.steps[0]).format.width)  // The weight is last.
        flag_ = column.slot;
    }
  }

  std::optional<JoinRange> find(std::span<const rows::Slot> results) {
    size_t step = 1;
    while (step < after_.steps.size() && take_filter(after_.steps[step])) ++step;
    if (found_.empty()) return std::nullopt;
    JoinRange range{{side_of(kLeftSide), side_of(kRightSide)}};
    std::vector<rows::Slot> used(results.begin(), results.end());
    for (const rows::Step& later : std::span(after_.steps).subspan(1 + flagged_steps_))
      std::ranges::copy(rows::slots_read(later), std::back_inserter(used));
    if (!flag_ || std::ranges::count(used, *flag_) > 0) return range;
    for (const uint32_t side : {kLeftSide, kRightSide})
      if (std::ranges::none_of(used, [&](rows::Slot slot) { return own_slots_[side].contains(slot); }))
        range.unused_side = side;
    return range;
  }

 private:
  // Returns true if the step is a filter of which the range covers all conjuncts.
  bool take_filter(const rows::Step& step) {
    const auto* const filter = std::get_if<rows::Filter>(&step);
    if (filter == nullptr) return false;
    const auto take = [this](const rows::Expression& conjunct) { return take_comparison(conjunct); };
    if (!flag_ || std::ranges::count(rows::slots_read(step), *flag_) == 0)
      return std::ranges::all_of(conjuncts_of(filter->condition), take);
    if (!take(argument_of(filter->condition, 1))) return false;
    ++flagged_steps_;
    return true;
  }

  // A second comparison must be opposite to the first.
  bool take_comparison(const rows::Expression& conjunct) {
    const rows::Node& root = conjunct.nodes.back();
    const bool is_less = root.text == "<" || root.text == "<=";
    if (root.kind != rows::Node::Kind::kCall || (!is_less && root.text != ">" && root.text != ">=")) return false;
    for (const size_t side_of_first : {kLeftSide, kRightSide}) {
      Comparison comparison{is_less ? side_of_first : 1 - side_of_first};
      comparison.operands[side_of_first] = argument_of(conjunct, 0);
      comparison.operands[1 - side_of_first] = argument_of(conjunct, 1);
      if (!move_to(kLeftSide, &comparison) || !move_to(kRightSide, &comparison)) continue;
      if (std::ranges::count(found_, comparison.lesser_side, &Comparison::lesser_side) > 0) return false;
      found_.push_back(std::move(comparison));
      return true;
    }
    return false;
  }

  // Returns false unless the operand of this side reads some of its values, and no others.
  bool move_to(size_t side, Comparison* comparison) const {
    bool reads_side = false;
    for (rows::Node& node : comparison->operands[side].nodes) {
      if (node.kind != rows::Node::Kind::kColumn) continue;
      if (!own_slots_[side].contains(node.slot)) return false;
      node.slot = own_slots_[side].at(node.slot);
      reads_side = true;
    }
    return reads_side;
  }

  JoinRange::Side side_of(size_t side) const {
    rows::Parse row{.format = {.kind = rows::InputFormat::Kind::kTyped}};
    for (uint32_t position = 0; position < values_[side]; ++position)
      row.columns.push_back({.position = position, .slot = 1 + position});
    JoinRange::Side bounds{{1 + values_[side], {std::move(row)}}};
    for (const Comparison& comparison : found_) {
      const rows::Expression& operand = comparison.operands[side];
      if (&comparison == found_.data() || write_fields(operand) != write_fields(found_[0].operands[side]))
        bounds.program.steps.emplace_back(rows::Compute{operand, bounds.program.slots++});
      (comparison.lesser_side == side ? bounds.lower : bounds.upper) = bounds.program.slots - 1;
    }
    rows::prune(&bounds.program, bounds.slots());
    clear_error_names(&bounds.program);  // The join reports no errors.
    return bounds;
  }

  const rows::Program& after_;
  const std::array<uint32_t, 2> values_;
  std::array<std::map<rows::Slot, rows::Slot>, 2> own_slots_;  // From those of `after` to those of each side.
  std::optional<rows::Slot> flag_;
  std::vector<Comparison> found_;
  size_t flagged_steps_ = 0;  // So many filters of flagged_condition() are among found_. They precede all others.
};
}  // namespace

rows::Expression flagged_condition(const rows::Expression& condition, rows::Slot flag) {
  const rows::Expression is_tested = rows::call_expression("is_null", {rows::column_expression(flag, "flag")});
  rows::Expression either = rows::call_expression("", {is_tested, condition});
  either.nodes.back().kind = rows::Node::Kind::kOr;
  return either;
}

std::vector<rows::Expression> conjuncts_of(const rows::Expression& condition) {
  if (condition.nodes.back().kind != rows::Node::Kind::kAnd) return {condition};
  std::vector<rows::Expression> conjuncts;
  for (size_t i = 0; i < condition.nodes.back().arguments.size(); ++i)
    std::ranges::move(conjuncts_of(argument_of(condition, i)), std::back_inserter(conjuncts));
  return conjuncts;
}

std::optional<JoinRange> later_range(const rows::Program& after, std::span<const rows::Slot> results,
                                     std::array<uint32_t, 2> values) {
  return RangeFinder(after, values).find(results);
}
}  // namespace rs::joins
