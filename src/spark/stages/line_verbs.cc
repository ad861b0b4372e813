// `by`, `where` and the aggregates mean the same on a field of plain lines as on a column, so they are planned on rows
// here. The other verbs translate themselves (operators/spark_writer.h).
#include "spark/stages/line_verbs.h"

#include <utility>

#include "base/check.h"
#include "operators/planning/row_builder.h"
#include "operators/registry.h"
#include "operators/spark_writer.h"
#include "plan/syntax/spelling.h"
#include "spark/stages/groups.h"
#include "spark/stages/programs.h"
#include "spark/stages/steps.h"
#include "spark/values/expression.h"

namespace rs::spark {
namespace {
class LineStageTranslator {
 public:
  LineStageTranslator(const LineStage& line, Frame* frame) : line_(line), stage_(line.stage), frame_(*frame) {}

  Status translate() {
    const VerbDescriptor* const descriptor = verb_of_stage(stage_);
    if (descriptor != nullptr && descriptor->plan_rows != nullptr && descriptor->type != VerbType::kSort) {
      RS_RETURN_IF_ERROR(parse_verb(stage_.argv).status());
      return on_fields(*descriptor);
    }
    StatusOr<ParsedVerb> parsed = ParsedVerb(StandIn{stage_.argv});
    if (stage_.kind == StageSpec::Kind::kVerb) parsed = parse_verb(stage_.argv);
    RS_RETURN_IF_ERROR(parsed.status());
    const VerbPtr* const verb = std::get_if<VerbPtr>(&*parsed);
    return verb != nullptr ? on_text(**verb) : program(std::get<StandIn>(*parsed));
  }

 private:
  // Leaves the column `line`, and a column for each key. A filter needs no copy of a key that is the line itself.
  void select_line(bool keeps_lines) {
    if (frame_.phase == Frame::Phase::kStream) frame_.pending_order.clear();
    if (!frame_.pending_order.empty()) frame_.depend_on_order();
    const Value line = line_of(frame_.line);
    if (line.column == "line" && keeps_lines) return;
    std::vector<std::string> selected = {aliased(line, "line")};
    const bool has_other_columns = frame_.has_other_columns();
    frame_.forget_columns();
    frame_.reserve("line");
    for (Datum& key : frame_.keys) {
      for_each_value(&key, [&](Value& value) {
        const std::string name = frame_.new_column("key");
        selected.push_back(aliased(storable(value), name));
        value = stored_in(storable(value), name);
      });
    }
    if (selected.size() > 1 || line.column != "line" || has_other_columns) frame_.apply("select", selected);
    frame_.line = Datum::of(column_value("line", Type::kText));
  }

  SparkStage spark_stage() const {
    return {.text = stage_.text,
            .argv = stage_.argv,
            .frame = frame_.variable,
            .live = frame_.phase == Frame::Phase::kStream,
            .keyed = frame_.has_other_columns(),
            .endless = frame_.phase != Frame::Phase::kFinite,
            .observed = frame_.counts_missing};
  }

  Status take(SparkWriter* writer) {
    for (const std::string& statement : writer->statements) frame_.put(statement);
    for (std::string& note : writer->notes) frame_.stages.notes.push_back(std::move(note));
    return writer->refusal();
  }

  Status on_text(const Verb& verb) {
    const OperatorTraits traits = verb.traits();
    if (traits.keys != KeyEffect::kKeeps || !line_.key_is_used) frame_.keys.clear();
    select_line(traits.keeps_lines);
    SparkWriter writer(spark_stage());
    verb.to_spark(writer);
    if (traits.keys == KeyEffect::kSplits) frame_.keys = {frame_.line};
    return take(&writer);
  }

  Status program(const StandIn& program) {
    frame_.keys.clear();
    select_line(false);
    SparkWriter writer(spark_stage());
    const bool is_whole = put_program(stage_, program, line_.batches, &writer);
    const bool sorts = verb_of_stage(stage_) != nullptr && stage_.type() == VerbType::kSort;
    if (is_whole && program.spark.empty()) frame_.depend_on_order();
    if (is_whole || sorts) {
      const bool is_ordered = sorts || frame_.in_input_order || frame_.is_sorted;
      frame_.shuffle();
      frame_.is_sorted = is_ordered;
    }
    return take(&writer);
  }

  StatusOr<std::vector<Datum>> run(const rows::Program& program, SlotNames names = {}) {
    return translate_steps(program, {.names = std::move(names), .on_fields = true}, &frame_);
  }

  Status on_fields(const VerbDescriptor& verb) {
    if (verb.type == VerbType::kTop) return top(verb);
    RowBuilder rows;
    VerbCall call = call_of(stage_);
    call.arguments = {};
    if (!verb.traits.stateful) {
      RS_RETURN_IF_ERROR(verb.plan_rows(call, &rows).status());
      std::vector<rows::Slot> keys;
      SlotNames names;
      for (const RowColumn& key : rows.take_keys()) {
        keys.push_back(key.slot);
        names[key.slot] = key.name;
      }
      RS_ASSIGN_OR_RETURN(slots, run(rows.take_program(keys), std::move(names)));
      if (verb.traits.keys == KeyEffect::kSets) frame_.keys.clear();
      for (const rows::Slot key : keys) frame_.keys.push_back(slots[key]);
      return Ok();
    }
    // The field of `count` and `distinct` is their key. Otherwise the key is that of an earlier stage, or the line.
    const bool names_key = verb.names_key(stage_.argv);
    if (!names_key) rows.set_keys(rows.columns());
    RS_ASSIGN_OR_RETURN(planned, verb.plan_rows(call, &rows));
    const auto* const planned_spec = planned.verb->facts().aggregates;
    RS_CHECK(planned_spec != nullptr, "a simple aggregate with a key or a number is planned as stats");
    StatsSpec spec = *planned_spec;
    RS_ASSIGN_OR_RETURN(slots, run(spec.program));
    const bool keeps_lines = verb.type == VerbType::kDistinct && !names_key && frame_.keys.empty();
    if (!frame_.keys.empty() && !names_key) {
      spec.keys.clear();
      for (Datum& key : frame_.keys) {
        spec.keys.push_back(static_cast<rows::Slot>(slots.size()));
        slots.push_back(std::move(key));
      }
    }
    frame_.keys.clear();
    std::vector<std::string> names(spec.keys.size());
    names.emplace_back(verb.name);
    RS_RETURN_IF_ERROR(translate_stats(spec, {.slots = slots, .names = names}, &frame_));
    if (keeps_lines) {
      // The result is the line itself, which a sink of CSV still has to split into its cells.
      frame_.line = Datum(frame_.line.parts.front());
      return Ok();
    }
    frame_.line.kind = Datum::Kind::kRow;
    frame_.line.dialect = kUnquotedTabs;
    return Ok();
  }

  // It ranks by the number after the last tab, and then by the text before it.
  Status top(const VerbDescriptor& verb) {
    RowBuilder rows;
    RS_ASSIGN_OR_RETURN(planned, verb.plan_rows(call_of(stage_), &rows));
    TopSpec spec = *planned.verb->facts().ranking;
    const Datum& line = frame_.line;
    const bool follows_aggregate = line.kind == Datum::Kind::kRow && line.parts.size() > 1 &&
                                   line.dialect.separator == '\t' && value_of(line.parts.back()).type != Type::kText;
    Value number = follows_aggregate ? value_of(line.parts.back())
                                     : call(Type::kText, "text_after_last_tab", {line_of(line).argument()});
    if (!follows_aggregate) {
      number = frame_.add_column("the text after the last tab", number, true);
      const rows::Expression check = rows::call_expression("number", {rows::column_expression(0, number.name)});
      RS_ASSIGN_OR_RETURN(checked, translate_expression(check, [&number](rows::Slot) { return number; }));
      number = std::move(checked);
    }
    const std::vector<Datum> slots = {line, Datum::of(number)};
    spec.ranks = {{.slot = 1}};
    spec.tie_breaker = spec.row = 0;
    frame_.keys.clear();
    return translate_top(spec, {.slots = slots}, &frame_);
  }

  const LineStage& line_;
  const StageSpec& stage_;
  Frame& frame_;
};
}  // namespace

Status translate_line_stage(const LineStage& stage, Frame* frame) {
  return LineStageTranslator(stage, frame).translate();
}
}  // namespace rs::spark
