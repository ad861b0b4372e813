// Walks through the plan that the embedded engine would run, so that names, short forms and checks are the same.
#include "spark/stages/stages.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "format/text/python_text.h"
#include "operators/order/limit/limit.h"
#include "operators/over/spec.h"
#include "operators/planning/run_rows.h"
#include "operators/spark_writer.h"
#include "plan/bind/bind.h"
#include "plan/bind/partitioned_output.h"
#include "plan/sample/short_rows.h"
#include "plan/syntax/spelling.h"
#include "rows/value/convert.h"
#include "spark/stages/groups.h"
#include "spark/stages/join.h"
#include "spark/stages/line_verbs.h"
#include "spark/stages/over.h"
#include "spark/stages/steps.h"
#include "spark/stages/tables.h"
#include "spark/stages/union.h"

namespace rs::spark {
namespace {
// The row program of a verb, and the slots that the verb reads afterwards.
struct VerbProgram {
  const rows::Program* program = nullptr;
  std::vector<rows::Slot> results = {}, keys = {};
};

// Unlike used_slots(), it leaves out the slots that an aggregation does not have, which would stand for the line.
std::vector<rows::Slot> slots_of_stats(const StatsSpec& spec) {
  std::vector<rows::Slot> slots = spec.keys;
  for (const Aggregation& aggregation : spec.aggregations) {
    if (aggregation.kind != Aggregation::Kind::kCountRows) slots.push_back(aggregation.argument);
    if (aggregation.kind >= Aggregation::Kind::kArgMin) slots.push_back(aggregation.order);
  }
  return slots;
}

VerbProgram program_of(const Verb& verb) {
  RowInput input = verb.row_input();
  if (const StatsSpec* stats = verb.facts().aggregates) return {input.program, slots_of_stats(*stats), stats->keys};
  return {input.program, std::move(input.results)};
}

// Returns the arguments of the call that computes the slot.
std::vector<const rows::Node*> arguments_of(const rows::Expression& expression, const rows::Node& call) {
  std::vector<const rows::Node*> arguments;
  for (const uint32_t index : call.arguments) arguments.push_back(&expression.nodes[index]);
  return arguments;
}

const rows::Expression& expression_of_slot(const rows::Program& program, rows::Slot slot) {
  const auto found = std::ranges::find_if(program.steps, [slot](const rows::Step& step) {
    const auto* compute = std::get_if<rows::Compute>(&step);
    return compute != nullptr && compute->slot == slot;
  });
  RS_CHECK(found != program.steps.end(), "the planner has computed this slot");
  return std::get<rows::Compute>(*found).value;
}

class StageTranslator {
 public:
  StageTranslator(const JobSpec& job, const LogicalPlan& plan, const std::vector<SourceFrame>& sources, bool batches)
      : job_(job), plan_(plan), batches_(batches), texts_(job.pipelines()) {
    RS_CHECK(sources.size() == plan.sources && plan.nodes.size() == plan.sources + job.stages.size() + 1,
             "the plan is this job's");
    stages_.needs_order.resize(sources.size());
    stages_.json_members.resize(sources.size());
    for (size_t input = 0; input < sources.size(); ++input) {
      Frame& frame = frames_.try_emplace(input, input, sources[input], &stages_).first->second;
      frame.keeps_json_types = job.sink.json || job.sink.is_container();
    }
    for (size_t index = 0; index <= job.stages.size(); ++index) list_actions(index);
  }

  StatusOr<Stages> translate() && {
    for (auto& [input, frame] : frames_) RS_RETURN_IF_ERROR(placed("the source", read_table(&frame)));
    for (size_t number = 0; number < actions_.size(); ++number) {
      const Action& action = actions_[number];
      Frame& frame = frames_.at(action.pipeline);
      std::vector<std::string>& texts = texts_[action.pipeline];
      const LogicalNode& node = plan_.stage(action.index);
      const bool sorts_rows = node.on_rows && node.stand_in;
      if (action.is_stage && node.stage.is_tee()) {
        begin_branch(node.stage);
        continue;
      }
      const bool unites = action.is_stage && node.stage.link == StageSpec::Link::kUnion;
      if (action.is_stage) texts.push_back(unites ? node.stage.argv[0] : node.stage.text);
      if (action.is_stage && node.fused && !unites) continue;
      const bool sorts_next = !action.is_stage && sorts_rows && is_last_before(number);
      if (sorts_next) texts.push_back(node.stage.text);
      const std::string text = absl::StrJoin(std::exchange(texts, {}), " | ");
      if (action.is_stage && sorts_rows) continue;
      if (!text.empty()) begin_block(text, &frame);
      RS_RETURN_IF_ERROR(
          placed(text.empty() ? "the job" : "`" + text + "`", sorts_next ? sort(number) : perform(number, text)));
    }
    if (!texts_[0].empty()) begin_block(absl::StrJoin(texts_[0], " | "), &frames_.at(0));
    RS_RETURN_IF_ERROR(translate_result(job_, plan_.sink(), &frames_.at(0)));
    return std::move(stages_);
  }

 private:
  // A stage, or a verb that the planner has put before stage `index`. One input of a join is an action of its own.
  struct Action {
    size_t index = 0, pipeline = 0;
    const Verb* verb = nullptr;  // Null for a stage on plain lines.
    bool is_stage = false;
    size_t side = kLeftSide;
    const JoinVerb* join = nullptr;
  };

  void list_actions(size_t index) {
    const LogicalNode& node = plan_.stage(index);
    const size_t pipeline = job_.pipeline_of(node.stage), other = job_.other_pipeline(node.stage);
    for (const VerbPtr& verb : node.before) actions_.push_back({index, pipeline, verb.get()});
    for (const VerbPtr& verb : node.before_second) actions_.push_back({index, other, verb.get()});
    if (node.kind == LogicalNode::Kind::kSink) return;
    const Verb* verb = node.on_rows ? node.verb.get() : nullptr;
    const auto* const join = dynamic_cast<const JoinVerb*>(verb);
    if (join != nullptr) actions_.push_back({index, other, join->inputs[kRightSide].get(), false, kRightSide, join});
    actions_.push_back(
        {index, pipeline, join != nullptr ? join->inputs[kLeftSide].get() : verb, true, kLeftSide, join});
  }

  // The branch repeats the row stages that no program has taken yet, so it also gets their comments.
  void begin_branch(const StageSpec& tee) {
    const size_t own = job_.pipeline_of(tee), branch = job_.other_pipeline(tee);
    frames_.emplace(branch, frames_.at(own).branch(absl::StrCat("branch", tee.other_branch)));
    texts_[branch] = texts_[own];
  }

  bool is_last_before(size_t number) const {
    return actions_[number].side == kLeftSide && (number + 1 == actions_.size() || actions_[number + 1].is_stage);
  }

  // Returns the number of the next action in this pipeline that does anything, or that of all actions.
  size_t next_action(size_t from, size_t pipeline) const {
    const auto is_fused = [this](const Action& action) {
      const LogicalNode& node = plan_.stage(action.index);
      return action.is_stage && node.fused && node.stage.link == StageSpec::Link::kNone;
    };
    while (from < actions_.size() && (actions_[from].pipeline != pipeline || is_fused(actions_[from]))) ++from;
    return from;
  }
  VerbProgram program_at(size_t number) const {
    return number < actions_.size() && actions_[number].verb != nullptr ? program_of(*actions_[number].verb)
                                                                        : VerbProgram();
  }

  static void begin_block(const std::string& text, Frame* frame) {
    frame->put("");
    frame->put("begin_stage(" + python_str(text) + ")");
  }

  // Puts the name of the stage before a refusal that has none.
  static Status placed(const std::string& what, const Status& status) {
    if (error_id(status) != ErrorId::kNotInSpark) return status;
    const ErrorReport report = report_of(status);
    if (report.message.find(" cannot run on Spark: ") != std::string::npos) return status;
    return make_error(ErrorId::kNotInSpark, absl::StrCat(what, " cannot run on Spark: ", report.message),
                      report.details);
  }

  Status read_table(Frame* frame) const {
    const VerbPtr& reader = plan_.nodes[frame->input].verb;
    if (reader == nullptr || frame->source.parquet) return Ok();
    const auto* const table = read_table_of(*reader);
    RS_CHECK(table != nullptr, "the job is planned on rows");
    const VerbProgram first = program_at(next_action(0, frame->input));
    if (table->rows.names.empty() && first.program != nullptr && use_json_reader(*first.program, first.results, frame))
      return Ok();
    return translate_table_reader(*table, has_only_short_rows(job_.source_of(frame->input).options), frame);
  }

  // The next program shows what the job calls the values that an aggregate emits.
  std::vector<std::string> result_names(size_t number) const {
    const size_t next = next_action(number + 1, actions_[number].pipeline);
    const VerbProgram reader = program_at(next);
    if (reader.program == nullptr || reader.program->steps.empty()) return {};
    const auto* parse = std::get_if<rows::Parse>(reader.program->steps.data());
    if (parse == nullptr || parse->format.kind != rows::InputFormat::Kind::kTyped) return {};
    SlotNames known = key_names(next);
    known.merge(slot_names(*reader.program));
    std::vector<std::string> names(parse->format.width);
    for (const rows::ParsedColumn& column : parse->columns) names.at(column.position) = known[column.slot];
    return names;
  }

  SlotNames key_names(size_t number) const {
    const std::vector<rows::Slot> keys = program_at(number).keys;
    if (keys.empty()) return {};
    const Timing* const timing = actions_[number].verb->facts().timing;
    const size_t first = timing != nullptr && timing->adds_bounds() ? 2 : 0;
    const std::vector<std::string> results = result_names(number);
    SlotNames names;
    for (size_t i = 0; i < keys.size() && first + i < results.size(); ++i)
      if (!results[first + i].empty()) names[keys[i]] = results[first + i];
    return names;
  }

  StatusOr<std::vector<Datum>> run_program(size_t number, std::optional<rows::Slot> skipped = {}) {
    const Action& action = actions_[number];
    Frame& frame = frames_.at(action.pipeline);
    StepOptions options{.names = key_names(number), .skipped = skipped};
    const std::optional<TimedStage>& timed = plan_.stage(action.index).timed;
    if (timed && action.side < timed->uses.size()) options.time = timed->uses[action.side].value_or(TimeUse()).options;
    const VerbProgram verb = program_at(number);
    RS_CHECK(verb.program != nullptr, "the verb has a program");
    return translate_steps(*verb.program, options, &frame);
  }

  std::string window_zone(const Action& action) const {
    for (const LogicalNode* node = &plan_.stage(action.index); !node->inputs.empty();) {
      node = &plan_.nodes[node->inputs[0]];
      if (!node->inputs.empty() && node->stage.type() == VerbType::kWindow) return zone_of_window(node->stage);
    }
    return "";
  }

  bool key_is_used(size_t index) const {
    return plan_.on_any_path(plan_.stage(index), [](const LogicalNode& later, size_t, bool*) -> std::optional<bool> {
      if (later.is_sink()) return later.sink.scheme == "kafka";
      const VerbDescriptor* const verb = verb_of_stage(later.stage);
      if (verb == nullptr || verb->type == VerbType::kSort) return false;
      return verb->traits.stateful ? std::optional(true) : std::nullopt;
    });
  }

  Status perform(size_t number, const std::string& text) {
    const Action& action = actions_[number];
    Frame& frame = frames_.at(action.pipeline);
    if (const StageSpec& stage = plan_.stage(action.index).stage;
        action.is_stage && stage.link == StageSpec::Link::kUnion) {
      translate_union(plan_.stage(action.index).output, &frame, &frames_.at(job_.other_pipeline(stage)));
      return Ok();
    }
    if (action.verb == nullptr) return line_stage(action.index, &frame);
    if (action.verb->facts().line) return run_rows(number);
    if (const auto* input = options_of<JoinInputSpec>(*action.verb)) return join_input(number, *input);
    if (action.verb->traits().stateful) return group(number, text);
    RS_CHECK(action.verb->form() == keys_into_lines_verb()->form(), "the planner inserts no other verb");
    frame.keys.push_back(frame.line);
    frame.line = Datum::tuple(std::exchange(frame.keys, {}));
    return Ok();
  }

  Status line_stage(size_t index, Frame* frame) {
    // A later program that expects keys gets them even if it does not use them.
    const bool restores_keys = std::ranges::any_of(actions_, [&](const Action& later) {
      return later.index > index && later.verb != nullptr && later.verb->form() == keys_into_lines_verb()->form();
    });
    RS_RETURN_IF_ERROR(
        translate_line_stage({job_.stages[index], batches_, restores_keys || key_is_used(index)}, frame));
    if (const VerbPtr& check = plan_.stage(index).after) translate_row_check(*options_of<ReadRows>(*check), frame);
    return Ok();
  }

  Status run_rows(size_t number) {
    const Action& action = actions_[number];
    const VerbFacts run = action.verb->facts();
    const rows::Slot line_slot = run.line.value();
    Frame& frame = frames_.at(action.pipeline);
    // The last line is the partition, a tab and the result, unless the partition is a cell of CSV.
    const bool has_partition = number + 1 == actions_.size() && !job_.sink.partitions.empty() && !job_.sink.csv;
    RS_ASSIGN_OR_RETURN(slots, run_program(number, has_partition ? std::optional(line_slot) : std::nullopt));
    frame.line = slots[line_slot];
    frame.keys = run.key ? slots[*run.key].parts : line_slot == rows::kLineSlot ? frame.keys : std::vector<Datum>();
    if (line_slot != rows::kLineSlot) frame.forget_records();
    if (!has_partition) return Ok();
    const rows::Expression& line = expression_of_slot(*program_at(number).program, line_slot);
    const std::vector<const rows::Node*> parts = arguments_of(line, line.nodes.back());
    frame.line = Datum::tuple({slots[parts.front()->slot], slots[parts.back()->slot]});
    return Ok();
  }

  // The planner sorts lines that consist of order_key(sortable(COLUMN), DESCENDING) for each key, a tab and the row.
  Status sort(size_t number) {
    const rows::Slot line_slot = actions_[number].verb->facts().line.value();
    Frame& frame = frames_.at(actions_[number].pipeline);
    if (frame.phase != Frame::Phase::kFinite) return cannot_translate("the input never ends", "use a window and `top`");
    RS_ASSIGN_OR_RETURN(slots, run_program(number, line_slot));
    const rows::Expression& line = expression_of_slot(*program_at(number).program, line_slot);
    const std::vector<const rows::Node*> parts = arguments_of(line, line.nodes.back());
    RS_CHECK(parts.size() >= 3, "there is a key");
    frame.keys.clear();
    std::vector<std::string> order;
    for (const rows::Node* key : std::span(parts).first(parts.size() - 2)) {
      const std::vector<const rows::Node*> arguments = arguments_of(line, *key);
      rows::Arena arena;
      const bool descending = rows::read_typed(arguments[1]->text, &arena).value_or(rows::Value()).is_true();
      add_sort_order(value_of(slots[arguments_of(line, *arguments[0])[0]->slot]), descending, &order);
    }
    frame.line = slots[parts.back()->slot];
    if (parts.back()->slot != rows::kLineSlot) frame.forget_records();
    order.push_back(line_of(frame.line).argument());
    frame.drop_unused_columns(order);
    frame.sort(order);
    return Ok();
  }

  Status join_input(size_t number, const JoinInputSpec& input) {
    const Action& action = actions_[number];
    RS_ASSIGN_OR_RETURN(slots, run_program(number));
    frames_.at(action.pipeline).keys.clear();
    joined_[action.side] = {&frames_.at(action.pipeline), &input, std::move(slots)};
    if (action.side == kRightSide) return Ok();
    return translate_join(action.join->spec, joined_, window_zone(action));
  }

  Status group(size_t number, const std::string& text) {
    const Action& action = actions_[number];
    const VerbFacts facts = action.verb->facts();
    const auto* const over = options_of<over::OverSpec>(*action.verb);
    const auto* const limit = options_of<LimitSpec>(*action.verb);
    const auto* const timed = options_of<TimedSpec>(*action.verb);
    const auto* const dedup = timed ? std::get_if<DedupSpec>(&timed->inner) : options_of<DedupSpec>(*action.verb);
    if (!over && !limit && !dedup && !facts.aggregates && !facts.ranking) {
      SparkWriter spark({.text = text, .argv = job_.stages[action.index].argv});
      action.verb->to_spark(spark);
      RS_CHECK(!spark.refusal().ok(), "to_spark() translates only verbs on plain lines");
      return spark.refusal();
    }
    Frame* const frame = &frames_.at(action.pipeline);
    RS_ASSIGN_OR_RETURN(slots, run_program(number));
    frame->keys.clear();
    if (over != nullptr) return translate_over(*over, slots, frame);
    if (limit != nullptr) return translate_limit(*limit, slots, frame);
    const GroupContext context{.slots = slots,
                               .timed = timed,
                               .zone = window_zone(action),
                               .names = result_names(number),
                               .keeps_order = job_.stages[action.index].type() != VerbType::kDistinct};
    if (facts.aggregates != nullptr) return translate_stats(*facts.aggregates, context, frame);
    RS_RETURN_IF_ERROR(dedup ? translate_dedup(*dedup, context, frame) : translate_top(*facts.ranking, context, frame));
    if (frame->line.value.column != "line") frame->forget_records();
    return Ok();
  }

  const JobSpec& job_;
  const LogicalPlan& plan_;
  const bool batches_;
  Stages stages_;
  std::map<size_t, Frame> frames_;  // By JobSpec::pipeline(). That of a branch is added at its tee.
  std::vector<Action> actions_;
  std::vector<std::vector<std::string>> texts_;  // For each pipeline, the stages that have no comment yet.
  std::array<JoinInput, 2> joined_;
};
}  // namespace

StatusOr<Stages> translate_stages(const JobSpec& job, const std::vector<SourceFrame>& sources, bool batches) {
  RS_ASSIGN_OR_RETURN(plan, bind_job(job));
  for (const LogicalNode& node : plan.nodes)
    if (node.output.has_weights || node.converter)
      return not_in_spark("a result that changes", "Spark cannot take a row back", "omit --engine spark");
  if (facts_of(plan.sink().verb).writes_header)
    return not_in_spark("writing JSON records as CSV", "Spark does not flatten them",
                        "select the columns: ... | select A,B > csv:FILE");
  return StageTranslator(job, plan, sources, batches).translate();
}
}  // namespace rs::spark
