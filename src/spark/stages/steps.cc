#include "spark/stages/steps.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/check.h"
#include "base/error.h"
#include "format/text/python_text.h"
#include "rows/expr/bind.h"
#include "rows/value/convert.h"
#include "spark/stages/windows.h"
#include "spark/values/expression.h"

namespace rs::spark {
namespace {
class StepTranslator {
 public:
  StepTranslator(const rows::Program& program, StepOptions options, Frame* frame)
      : program_(program), options_(std::move(options)), frame_(*frame), slots_(program.slots) {
    options_.names.merge(slot_names(program));
    slots_[rows::kLineSlot] = frame->line;
  }

  StatusOr<std::vector<Datum>> translate() && {
    for (const rows::Step& step : program_.steps)
      RS_RETURN_IF_ERROR(std::visit([this](const auto& each) { return put(each); }, step));
    return std::move(slots_);
  }

 private:
  std::string name_of(rows::Slot slot) const {
    const auto found = options_.names.find(slot);
    return found == options_.names.end() ? "value" : found->second;
  }

  StatusOr<Value> value(const rows::Expression& expression) const {
    return translate_expression(expression, [this](rows::Slot slot) { return value_of(slots_[slot]); });
  }

  bool is_filtered(rows::Slot slot) const {
    return std::ranges::any_of(program_.steps, [slot](const rows::Step& step) {
      return std::holds_alternative<rows::Filter>(step) && std::ranges::count(rows::slots_read(step), slot) > 0;
    });
  }

  static std::string constant_text_of(const rows::Node& node) {
    rows::Arena arena;
    const std::optional<rows::Value> text = rows::read_typed(node.text, &arena);
    RS_CHECK(node.kind == rows::Node::Kind::kConstant && text, "the planner writes these arguments as constants");
    return std::string(text->text());
  }

  // The only constant object that the planner writes holds places for the bounds of a window.
  Datum object(const rows::Expression& expression, const rows::Node& node) const {
    if (node.kind == rows::Node::Kind::kColumn) return slots_[node.slot];
    if (node.kind == rows::Node::Kind::kConstant) return edited_object({}, {"window_start", "window_end"}, {{}, {}});
    RS_CHECK(node.text == "join_objects" && node.arguments.size() >= 3, "it merges two objects under a prefix");
    const auto argument = [&](size_t i) -> const rows::Node& { return expression.nodes[node.arguments[i]]; };
    std::vector<std::string> keys;
    for (size_t i = 3; i < node.arguments.size(); ++i) keys.push_back(constant_text_of(argument(i)));
    return merged_object(object(expression, argument(0)), object(expression, argument(1)),
                         constant_text_of(argument(2)), keys);
  }

  Status put(const rows::Compute& compute) {
    if (compute.slot == options_.skipped) return Ok();
    const rows::Node& root = compute.value.nodes.back();
    const bool is_call = root.kind == rows::Node::Kind::kCall;
    if (is_call && root.text == "join_objects") {
      slots_[compute.slot] = object(compute.value, root);
      return Ok();
    }
    RS_ASSIGN_OR_RETURN(result, value(compute.value));
    if (!result.column && !result.constant && !(is_call && checks_argument(root.text)))
      result = frame_.add_column(name_of(compute.slot), result, is_filtered(compute.slot));
    slots_[compute.slot] = Datum::of(std::move(result));
    return Ok();
  }

  Status put(const rows::Filter& filter) {
    RS_ASSIGN_OR_RETURN(result, value(filter.condition));
    RS_ASSIGN_OR_RETURN(condition, as_boolean(result));
    frame_.apply("where", {condition.code});
    return Ok();
  }

  Status put(const rows::Parse& parse) { return translate_parse(parse, options_, &frame_, slots_); }
  Status put(const rows::Lookup& lookup) { return translate_lookup(lookup, options_.names, &frame_, slots_); }

  Status put(const rows::Write& write) {
    std::vector<Datum> parts, objects;
    std::vector<std::string> names;
    for (const rows::WrittenColumn& column : write.columns) {
      parts.push_back(slots_[column.slot]);
      names.push_back(column.name);
      if (!write.objects.empty() && column.name.find('[') != std::string::npos)
        return cannot_translate("it replaces `" + column.name + "`, an element of an array",
                                "give the value a name of its own");
    }
    for (const rows::Slot slot : write.objects) objects.push_back(slots_[slot]);
    if (write.kind == rows::Write::Kind::kJson || write.kind == rows::Write::Kind::kJsonWithNan)
      slots_[write.slot] = edited_object(std::move(objects), names, std::move(parts));
    else if (write.kind == rows::Write::Kind::kTyped || write.kind == rows::Write::Kind::kPacked)
      slots_[write.slot] = Datum::tuple(std::move(parts));
    else
      slots_[write.slot] = {.kind = Datum::Kind::kRow, .parts = std::move(parts), .dialect = write.dialect};
    return Ok();
  }

  // Each element replaces the array in its record. Parsing the array again for each would take quadratic time.
  void remove_from_record(const rows::Unnest& unnest) {
    for (const rows::Step& step : program_.steps) {
      const auto* const parse = std::get_if<rows::Parse>(&step);
      if (parse == nullptr || parse->format.kind != rows::InputFormat::Kind::kJson) continue;
      const auto record = std::ranges::find(parse->columns, JsonPath(), &rows::ParsedColumn::path);
      const bool has_array = std::ranges::count(parse->columns, unnest.array, &rows::ParsedColumn::slot) > 0;
      if (!has_array || record == parse->columns.end() || unnest.name.find('[') != std::string::npos) continue;
      Datum& object = slots_[record->slot];
      if (object.has_known_members()) continue;
      object = Datum::of(frame_.add_column("record", value_of(edited_object({object}, {unnest.name}, {{}})), true));
    }
  }

  Status put(const rows::Unnest& unnest) {
    remove_from_record(unnest);
    RS_ASSIGN_OR_RETURN(array, as_json(value_of(slots_[unnest.array])));
    const Value elements = call(Type::kJson, "elements_of", {array.code, python_str(unnest.name)});
    const Value element = frame_.add_column(unnest.name, call(Type::kJson, "F.explode", {elements.code}));
    Value present = call(Type::kJson, "json_or_null", {element.argument()});
    present.name = unnest.name;
    slots_[unnest.slot] = Datum::of(std::move(present));
    return Ok();
  }

  // Spark infers no year, so the conversion that follows stops at a time without one.
  Status put(const rows::ReadTime& step) {
    Value value = value_of(slots_[step.from]);
    slots_[step.slot] = slots_[step.from];
    const std::string name = python_str(step.name);
    if (step.year.distrusts_1900) {
      RS_ASSIGN_OR_RETURN(time, as_dated_time(value));
      frame_.apply("where", {call(Type::kBoolean, "is_not_in_1900", {time.code, name}).code});
    }
    const bool is_computed = value.type == Type::kNumber;
    if (value.type == Type::kTime || value.type == Type::kDate || is_computed) return Ok();
    std::vector<std::string> arguments = {as_text(value).argument(), name};
    if (step.next) arguments.push_back(as_text(value_of(slots_[*step.next])).argument());
    if (step.numbers != rows::NameHint::kNothing)
      arguments.emplace_back(step.numbers == rows::NameHint::kDates ? R"(numbers="dates")" : R"(numbers="seconds")");
    if (step.next_may_be_compact) arguments.emplace_back("compact_clock=True");
    if (step.next && !step.needs_clock) arguments.emplace_back("needs_clock=False");
    frame_.apply("where", {call(Type::kBoolean, "is_clear_time", arguments).code});
    return Ok();
  }

  Status put(const rows::EventTime& step) {
    Value from = value_of(slots_[step.from]);
    from.name = step.name;
    RS_ASSIGN_OR_RETURN(time, event_time(from, options_.time, &frame_));
    slots_[step.slot] = Datum::of(std::move(time));
    return Ok();
  }

  const rows::Program& program_;
  StepOptions options_;
  Frame& frame_;
  std::vector<Datum> slots_;
};
}  // namespace

SlotNames slot_names(const rows::Program& program) {
  SlotNames names;
  for (const rows::Step& step : program.steps) {
    if (const auto* write = std::get_if<rows::Write>(&step)) {
      for (const rows::WrittenColumn& column : write->columns)
        if (!column.name.empty()) names.emplace(column.slot, column.name);
    }
    if (const auto* time = std::get_if<rows::EventTime>(&step)) names.emplace(time->from, time->name);
    if (const auto* time = std::get_if<rows::ReadTime>(&step)) {
      names.emplace(time->from, time->name);
      if (time->next) names.emplace(*time->next, time->next_name);
    }
    const rows::Expression* const expression = rows::expression_of(step);
    if (expression == nullptr) continue;
    for (const rows::Node& node : expression->nodes)
      if (node.kind == rows::Node::Kind::kColumn && !node.text.empty()) names.emplace(node.slot, node.text);
  }
  return names;
}

StatusOr<std::vector<Datum>> translate_steps(const rows::Program& program, const StepOptions& options, Frame* frame) {
  RS_CHECK(program.slots > rows::kLineSlot, "a program has its input line");
  return StepTranslator(program, options, frame).translate();
}

Status cannot_translate(const std::string& why, const std::string& next) {
  return make_error(ErrorId::kNotInSpark, why, {{"next", next}});
}
}  // namespace rs::spark
