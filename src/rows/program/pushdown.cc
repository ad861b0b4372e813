#include "rows/program/pushdown.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "rows/program/lookup_table.h"
#include "rows/value/reading.h"

namespace rs::rows {
namespace {
const Parse* parse_of_json_line(const Step& step) {
  const auto* parse = std::get_if<Parse>(&step);
  return parse != nullptr && parse->from == kLineSlot && parse->format.kind == InputFormat::Kind::kJson ? parse
                                                                                                        : nullptr;
}

// True if `VALUE sign constant` may hold, or may be refused, for a value of the range that is not null.
bool may_compare(const ValueRange& range, std::string_view sign, const Value& constant) {
  if (!range.may_have_values) return false;
  const Reading wanted = read_value(constant);
  if (range.is_text) {  // Texts such as 9 and 10 are not ordered by their bytes, so only equality can be ruled out.
    if (sign != "=" || constant.type != Type::kText || may_equal_other_text(wanted)) return true;
    if (constant.text().find("\ufffd") != std::string_view::npos) return true;  // It stands for any invalid byte.
    return (range.least.is_null() || range.least.text() <= constant.text()) &&
           (range.greatest.is_null() || range.greatest.text() >= constant.text());
  }
  const Reading least = read_value(range.least), greatest = read_value(range.greatest);
  const auto is_time = [](const Reading& reading) { return reading.kind == Reading::Kind::kTime; };
  if (!(constant.is_number() && range.least.is_number()) && !(is_time(wanted) && is_time(least) && is_time(greatest)))
    return true;
  const Order low = order_of(least, wanted), high = order_of(greatest, wanted);
  const bool all_above = low == Order::kGreater || (low == Order::kEqual && sign == "<");
  const bool all_below = high == Order::kLess || (high == Order::kEqual && sign == ">");
  return !(all_above && sign[0] != '>') && !(all_below && sign[0] != '<');
}

class RangeTest {
 public:
  explicit RangeTest(const RangeOfPath& range_of) : range_of_(range_of) {}
  void add_columns(const Parse& parse) {
    for (const ParsedColumn& column : parse.columns) paths_[column.slot] = &column.path;
  }
  // If no key of the table lies in the range, the step gives only nulls.
  void add_columns(const Lookup& lookup) {
    const auto path = paths_.find(lookup.keys.at(0));
    const auto keys = path != paths_.end() ? LookupTable(lookup).integer_range() : std::nullopt;
    if (!keys) return;
    const ValueRange values = range_of_(*path->second);
    if (!may_compare(values, ">=", Value::of_integer(keys->first)) ||
        !may_compare(values, "<=", Value::of_integer(keys->second)))
      null_slots_.insert(lookup.slots.begin(), lookup.slots.end());
  }
  bool may_hold(const Expression& condition) {
    RS_CHECK(!condition.nodes.empty(), "an expression has a root");
    nodes_ = condition.nodes;
    return may_hold(nodes_.back());
  }

 private:
  static bool is_ordering(std::string_view sign) {
    return sign == "=" || sign == "<" || sign == "<=" || sign == ">" || sign == ">=";
  }
  ValueRange range(uint32_t node) const {
    // SQL reads the doubles of a binary format through this cast, which changes none of them.
    const bool is_cast = nodes_[node].kind == Node::Kind::kCall && nodes_[node].text == "conform";
    if (is_cast && nodes_[nodes_[node].arguments[1]].text == "s:double") node = nodes_[node].arguments[0];
    const auto path = nodes_[node].kind == Node::Kind::kColumn ? paths_.find(nodes_[node].slot) : paths_.end();
    return path == paths_.end() ? ValueRange() : range_of_(*path->second);
  }
  Value constant(uint32_t node) {  // It is null for any other kind of node.
    return nodes_[node].kind == Node::Kind::kConstant ? read_typed(nodes_[node].text, &arena_).value_or(Value())
                                                      : Value();
  }

  bool may_hold(const Node& node) {
    const std::span<const uint32_t> arguments = node.arguments;
    const auto holds = [this](uint32_t argument) { return may_hold(nodes_[argument]); };
    if (node.kind == Node::Kind::kAnd) return std::ranges::all_of(arguments, holds);
    if (node.kind == Node::Kind::kOr) return std::ranges::any_of(arguments, holds);
    if (node.kind != Node::Kind::kCall) return true;
    if (node.text == "is_null") return range(arguments[0]).may_have_nulls;
    if (const Node& test = nodes_[arguments.empty() ? 0 : arguments[0]];
        node.text == "not" && test.kind == Node::Kind::kCall && test.text == "is_null") {
      const Node& tested = nodes_[test.arguments[0]];
      return tested.kind != Node::Kind::kColumn || !null_slots_.contains(tested.slot);
    }
    if (node.text == "where") return may_hold_short(arguments);
    if (node.text == "in") {
      const ValueRange values = range(arguments[0]);
      return std::ranges::any_of(arguments.subspan(1),
                                 [&](uint32_t item) { return may_compare(values, "=", constant(item)); });
    }
    if (!is_ordering(node.text)) return true;
    RS_CHECK(arguments.size() == 2, "a comparison is binary");
    std::string mirrored = node.text;
    if (mirrored != "=") mirrored[0] = mirrored[0] == '<' ? '>' : '<';
    return may_compare(range(arguments[0]), node.text, constant(arguments[1])) &&
           may_compare(range(arguments[1]), mirrored, constant(arguments[0]));
  }

  // In a ShortCondition, these four words also match a null, or ignore case.
  bool may_hold_short(std::span<const uint32_t> arguments) {
    RS_CHECK(arguments.size() == 4, "the call has been checked");
    const std::string_view sign = constant(arguments[1]).text(), word = constant(arguments[2]).text();
    if (!is_ordering(sign) || word.empty() || word == "null" || word == "true" || word == "false") return true;
    const Value text = Value::of_text(word);
    return may_compare(range(arguments[0]), sign,
                       constant(arguments[3]).is_true() ? as_number(text).value_or(Value()) : text);
  }

  const RangeOfPath& range_of_;
  std::map<Slot, const JsonPath*> paths_;
  std::set<Slot> null_slots_;
  std::span<const Node> nodes_;
  Arena arena_;
};

std::optional<std::vector<JsonPath>> paths_within(Slot object, std::span<const Step> steps,
                                                  std::span<const Slot> results) {
  const auto is_text = [object](Slot slot) { return slot == kLineSlot || slot == object; };
  if (std::ranges::any_of(results, is_text)) return std::nullopt;
  std::vector<JsonPath> paths;
  for (const Step& step : steps) {
    const auto* const parse = std::get_if<Parse>(&step);
    if (parse != nullptr && parse->from == object && parse->format.kind == InputFormat::Kind::kJson) {
      for (const ParsedColumn& column : parse->columns) paths.push_back(column.path);
    } else if (std::ranges::any_of(slots_read(step), is_text)) {
      return std::nullopt;
    }
  }
  return std::ranges::any_of(paths, &JsonPath::empty) ? std::nullopt : std::optional(paths);
}

const Parse* parse_of_weighted_line(const Program& program) {
  const Parse* const parse = program.steps.empty() ? nullptr : std::get_if<Parse>(program.steps.data());
  const bool is_typed = parse != nullptr && parse->from == kLineSlot && parse->format.kind == InputFormat::Kind::kTyped;
  return is_typed && parse->format.width == 2 ? parse : nullptr;
}
}  // namespace

std::optional<std::vector<JsonPath>> typed_paths(const Program& program, std::span<const Slot> results) {
  return paths_within(kLineSlot, program.steps, results);
}

std::optional<std::vector<JsonPath>> weighted_paths(const Program& program, std::span<const Slot> results) {
  if (parse_of_weighted_line(program) == nullptr) return std::nullopt;
  return paths_within(weighted_object(program), std::span(program.steps).subspan(1), results);
}

Slot weighted_object(const Program& program) {
  const Parse* const parse = parse_of_weighted_line(program);
  const bool has_object = parse != nullptr && !parse->columns.empty() && parse->columns[0].position == 0;
  return has_object ? parse->columns[0].slot : kMaxSlots;
}

bool may_select(const Program& program, const RangeOfPath& range_of) {
  RangeTest test(range_of);
  for (const Step& step : program.steps) {
    const bool refuses_nothing = parse_of_json_line(step) != nullptr || std::holds_alternative<Lookup>(step);
    if (!refuses_nothing && !std::holds_alternative<Filter>(step)) break;
    if (const Parse* const parse = parse_of_json_line(step)) test.add_columns(*parse);
    if (const auto* lookup = std::get_if<Lookup>(&step)) test.add_columns(*lookup);
    if (const auto* filter = std::get_if<Filter>(&step); filter != nullptr && !test.may_hold(filter->condition))
      return false;
  }
  return true;
}
}  // namespace rs::rows
