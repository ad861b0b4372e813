#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/rules.h"
#include "format/change_lines.h"
#include "operators/join/join.h"
#include "operators/join/later_condition.h"
#include "operators/join/later_range.h"
#include "operators/join/specs.h"
#include "operators/planning/error_names.h"
#include "operators/planning/event_time.h"
#include "operators/planning/passed_times.h"
#include "operators/planning/row_join.h"
#include "operators/weighted/plan.h"
#include "rows/expr/bind.h"
#include "rows/expr/caret.h"

namespace rs {
namespace joins {
namespace {
constexpr int64_t kMaxWindowsOfJoinedRow = 100;  // A row is stored and logged once for each of its windows.
constexpr int64_t kDefaultTableIdleMicros = 5'000'000;

// Appends the comparisons between the two inputs that are conjuncts of this node.
void add_inequalities(std::span<const rows::Node> nodes, const rows::Node& node, const rows::Parse& line,
                      size_t left_values, std::vector<JoinInequality>* found) {
  if (node.kind == rows::Node::Kind::kAnd)
    for (const uint32_t argument : node.arguments) add_inequalities(nodes, nodes[argument], line, left_values, found);
  const bool is_less = node.text == "<" || node.text == "<=";
  const bool is_equality = node.text == "=" || (node.text == "in" && node.arguments.size() == 2);
  if (node.kind != rows::Node::Kind::kCall || (!is_less && !is_equality && node.text != ">" && node.text != ">="))
    return;
  std::array<uint32_t, 2> positions = {};
  for (size_t i = 0; i < positions.size(); ++i) {
    const rows::Node& operand = nodes[node.arguments.at(i)];
    const auto column = std::ranges::find(line.columns, operand.slot, &rows::ParsedColumn::slot);
    if (operand.kind != rows::Node::Kind::kColumn || column == line.columns.end()) return;
    positions[i] = column->position;
  }
  const auto [left, right] = std::ranges::minmax(positions);
  if (left >= left_values || right < left_values) return;
  const JoinInequality inequality{{left, right - static_cast<uint32_t>(left_values)},
                                  is_less == (positions[0] == left)};
  // An equality is two inequalities, and it selects fewer pairs than any others.
  if (is_equality) found->insert(found->begin(), {inequality, {inequality.cells, !inequality.is_left_lesser}});
  if (!is_equality) found->push_back(inequality);
}

// Two opposite inequalities enclose a range.
std::vector<JoinInequality> best_inequalities(std::vector<JoinInequality> found) {
  if (found.size() <= kMostJoinInequalities) return found;
  const auto opposite = std::ranges::find(found, !found[0].is_left_lesser, &JoinInequality::is_left_lesser);
  return {found[0], opposite != found.end() ? *opposite : found[1]};
}

// Returns up to two inequalities of the filters that directly follow a join.
std::vector<JoinInequality> inequalities_after(const rows::Program& after, size_t left_values) {
  std::vector<JoinInequality> found;
  for (const rows::Step& step : std::span(after.steps).subspan(1)) {
    const auto* const filter = std::get_if<rows::Filter>(&step);
    if (filter == nullptr) break;
    add_inequalities(filter->condition.nodes, filter->condition.nodes.back(), std::get<rows::Parse>(after.steps[0]),
                     left_values, &found);
  }
  return best_inequalities(std::move(found));
}

// The first filter after the join is that of flagged_condition().
void take_condition(const rows::Program& after, size_t left_values, JoinSpec* spec) {
  const auto is_filter = [](const rows::Step& step) { return std::holds_alternative<rows::Filter>(step); };
  const auto last = std::ranges::find_if(after.steps, is_filter);
  RS_CHECK(last != after.steps.end(), "the condition follows the join");
  rows::prune(&spec->condition.emplace(rows::Program{after.slots, {after.steps.begin(), last + 1}}), {});
  clear_error_names(&*spec->condition);  // The join reports no errors, and a name must not count as a change of it.
  const std::vector<rows::Node>& nodes = std::get<rows::Filter>(*last).condition.nodes;
  std::vector<JoinInequality> found;
  add_inequalities(nodes, nodes[nodes.back().arguments.back()], std::get<rows::Parse>(after.steps[0]), left_values,
                   &found);
  if (!spec->within_micros) spec->inequalities = best_inequalities(std::move(found));
}

// An input that carries no values contributes one null to the joined line.
std::array<uint32_t, 2> values_in(const std::array<JoinInputProgram, 2>& programs) {
  const auto of = [&](size_t side) {
    return static_cast<uint32_t>(std::max<size_t>(programs[side].carried.size(), 1));
  };
  return {of(kLeftSide), of(kRightSide)};
}

class JoinPlanner {
 public:
  JoinPlanner(JoinArguments arguments, const StageContext& stage, RowBuilder* left)
      : join_(std::move(arguments)),
        stage_(stage),
        rows_{left, stage.second_rows},
        window_(left->take_window()),
        names_{kLeftInputName, join_.name.value_or(default_name(*left))} {}

  StatusOr<PlannedVerb> plan() {
    RS_RETURN_IF_ERROR(join_.as_of == AsOf::kNo ? choose_bounds() : choose_as_of());
    RS_RETURN_IF_ERROR(choose_weights());
    RS_RETURN_IF_ERROR(choose_expiry());
    for (const JoinArguments::Pair& key : join_.keys) RS_RETURN_IF_ERROR(add_key(key));
    for (const size_t side : {kLeftSide, kRightSide}) RS_RETURN_IF_ERROR(add_time(side));
    inputs_[kLeftSide].keeps_null_keys = emits_unmatched(spec_.type);
    const Rules& rules = *rows_[kLeftSide]->rules;
    const bool has_buckets = !spec_.has_ordered_state() && !(tests_pairs() && spec_.within_micros);
    for (JoinInputSpec& input : inputs_) input.packs_words = rules.packs_words && has_buckets;
    const bool has_range = rules.joins_ranges && spec_.type == JoinType::kInner && !spec_.is_timed() && has_buckets;
    const bool may_filter = rules.uses_statistics && !spec_.is_timed() && has_buckets;
    const bool has_weighted_range = rules.joins_weighted_ranges && spec_.may_have_range();
    spec_.has_flag = has_weighted_range && join_.condition;
    spec_.shift_micros = inputs_[kLeftSide].shift_micros = moves_[kLeftSide] - moves_[kRightSide];
    if (std::abs(spec_.shift_micros) > kMaxSpanMicros)
      return refuse("the two times are moved apart by more than ten years", "use at most 3660d");

    const auto verb = std::make_shared<JoinVerb>(spec_);
    verb->stores_right = join_.stores_right || verb->traits().awaits_table;
    RowJoin join{
        .inputs = {input_of(kLeftSide), input_of(kRightSide)},
        .right_name = names_[kRightSide],
        .is_named = join_.name.has_value(),
        .shared_keys = shared_keys_,
        .windowed = window_.has_value(),
        .has_weights = spec_.has_weights,
        .has_flag = tests_pairs() || spec_.has_flag,
        .complete = [verb, has_range, has_weighted_range, may_filter, tests = tests_pairs(), inputs = senders(),
                     keys = key_names_](std::array<JoinInputProgram, 2> programs, const rows::Program& after,
                                        std::span<const rows::Slot> results) {
          if (tests) take_condition(after, programs[kLeftSide].carried.size(), &verb->spec);
          if (has_range) verb->spec.inequalities = inequalities_after(after, programs[kLeftSide].carried.size());
          if (has_weighted_range) verb->spec.range = later_range(after, results, values_in(programs));
          complete(inputs, keys, std::move(programs), verb.get());
          if (may_filter) add_filtering_inputs(after, verb.get());
        }};
    RowBuilder& joined = *rows_[kLeftSide];
    rows_[kRightSide]->take_program(join.inputs[kRightSide].results);
    const std::optional<rows::Slot> flag = joined.read_join(std::move(join));
    if (join_.condition) {
      RS_ASSIGN_OR_RETURN(condition, rows::bind_condition(*join_.condition, stage_.text, joined.scope()));
      // An `and` within flagged_condition() would go on after a null, unlike a filter.
      for (const rows::Expression& each : spec_.has_flag ? conjuncts_of(condition) : std::vector{condition})
        joined.add_step(rows::Filter{tests_pairs() || spec_.has_flag ? flagged_condition(each, flag.value()) : each});
    }
    if (!emits_pairs(spec_.type)) joined.forget_right_input();
    if (!spec_.has_weights) mark_times(&joined);
    return PlannedVerb{verb, time_uses_[kLeftSide], nullptr, spec_.has_weights, time_uses_[kRightSide], right_keys_};
  }

 private:
  // The condition of an inner join is only a filter after it.
  bool tests_pairs() const { return join_.condition && join_.type != JoinType::kInner; }
  bool waits_for_right() const { return tests_pairs() || !emits_pairs(join_.type); }
  Status refuse(const std::string& message, const char* next) const {
    return rows::expression_error(join_.within_at, message, next);
  }
  std::string kind_of_join() const {
    return join_.type == JoinType::kLeft ? "`join left` with `where`"
                                         : "`join " + std::string(word_of(join_.type)) + "`";
  }

  static std::string default_name(const RowBuilder& left) {
    return left.joins() == 0 ? "right" : absl::StrCat("right", left.joins() + 1);
  }

  std::array<weighted::WeightedJoinInput, 2> senders() const {
    return {{{inputs_[kLeftSide], rows_[kLeftSide]->weight()},
             {inputs_[kRightSide], rows_[kRightSide]->weight(), true, has_versions(spec_.as_of), ends_, join_.deletes,
              deleted_at_}}};
  }

  static void complete(std::array<weighted::WeightedJoinInput, 2> senders, const std::string& keys,
                       std::array<JoinInputProgram, 2> programs, JoinVerb* verb) {
    verb->spec.right_values = values_in(programs)[kRightSide];
    verb->spec.stored_form = absl::StrCat("keys", keys, "; left ", absl::StrJoin(programs[kLeftSide].labels, ", "),
                                          "; right ", absl::StrJoin(programs[kRightSide].labels, ", "));
    if (verb->spec.tests_matches()) verb->spec.stored_form += "; " + std::string(word_of(verb->spec.type));
    if (verb->spec.as_of != AsOf::kNo) verb->spec.stored_form += "; asof";
    for (const size_t side : {kLeftSide, kRightSide}) {
      JoinInputSpec& input = senders[side].input;
      input.program = std::move(programs[side].program);
      input.carried = std::move(programs[side].carried);
      verb->inputs[side] = verb->spec.has_ordered_state() ? weighted::weighted_verb(std::move(senders[side]))
                                                          : make_join_input_verb(std::move(input));
    }
  }

  // A right row that is left out would turn its pairs into unmatched rows of a left join.
  static void add_filtering_inputs(const rows::Program& after, JoinVerb* verb) {
    size_t first = 0;
    for (size_t side = kLeftSide; side <= (verb->spec.type == JoinType::kInner ? kRightSide : kLeftSide); ++side) {
      const JoinInputSpec& plain = *options_of<JoinInputSpec>(*verb->inputs[side]);
      std::optional<rows::Expression> condition = later_condition(after, plain.carried, first);
      first += std::max<size_t>(plain.carried.size(), 1);
      verb->filtering_inputs[side] = nullptr;
      if (!condition) continue;
      JoinInputSpec filtering = plain;
      filtering.later_condition = std::move(condition);
      verb->filtering_inputs[side] = make_join_input_verb(std::move(filtering));
    }
  }

  Status choose_bounds() {
    if (window_ && window_->is_session())
      return rows::expression_error(0, "a join cannot follow sessions", "use a fixed window, or `within`");
    if (window_ && window_->row_count > 0)
      return rows::expression_error(0, "a join cannot follow a window of rows", "use a window of time, or `within`");
    if (window_ && window_->fixed.is_cumulative)
      return rows::expression_error(0, "a join cannot follow cumulative windows", "aggregate them before the join");
    if (window_ && window_->update_micros > 0)
      return rows::expression_error(0, "a join cannot follow a window with late=update", "raise delay= instead");
    if (window_ && window_->shows_open)
      return rows::expression_error(0, "a join cannot follow a window with emit=changes", "remove emit=");
    if (window_ && window_->fill.is_on())
      return rows::expression_error(
          0, "a join cannot follow a window with fill=", "remove fill=, or move it to the window of a later aggregate");
    if (window_ && (window_->fixed.size - 1) / window_->fixed.step >= kMaxWindowsOfJoinedRow)
      return rows::expression_error(0,
                                    absl::StrCat("a joined row can be in at most ", kMaxWindowsOfJoinedRow, " windows"),
                                    "use a longer step after `every`, or `within`");
    if (window_ && join_.within_micros) return refuse("a join takes either a window or `within`", "remove one of them");
    if (join_.time && !join_.within_micros && !(window_ && window_->time))
      return refuse("`of` needs `within`, or a window in event time", "write: within 10m of TIME");
    if (window_ && join_.time && (*join_.time)[0].begin != (*join_.time)[1].begin)
      return refuse("the window already names the time of the left input", "name only that of the right: of TIME");
    if (waits_for_right() && window_) return refuse(kind_of_join() + " takes no window", "write: within 10m of TIME");
    if (waits_for_right() && !rows_[kLeftSide]->rules->joins_ranges)
      return rows::expression_error(0, "a job under the rules of an older version lacks " + kind_of_join(),
                                    "start a new job, on a cluster after upgrading all nodes");
    spec_.type = join_.type;
    spec_.within_micros = join_.within_micros;
    if (window_) spec_.windows = window_->fixed;
    if (window_ && window_->time)
      spec_.windows->takes_late_rows = rows_[kLeftSide]->rules->fills_open_windows && window_->fixed.overlap();
    spec_.follows_epoch_time = window_ ? !window_->time : join_.within_micros && !join_.time;
    if (join_.options.any() && (!spec_.is_timed() || spec_.follows_epoch_time))
      return refuse("delay= and idle= need event time", "add: within 10m of TIME");
    return Ok();
  }

  Status choose_as_of() {
    if (window_ || join_.within_micros || join_.expiry_micros || join_.stores_right)
      return refuse("a temporal join takes no window, `within`, expire= or store=", "remove that");
    if (waits_for_right())
      return refuse("a temporal join is an inner or a left join, and only an inner one takes `where`",
                    "write `join left`, and test its result in the next stage");
    if (join_.options.any() && join_.as_of == AsOf::kNow)
      return refuse("delay= and idle= need event time", "write: asof TIME");
    if (join_.as_of == AsOf::kNow && rows_[kLeftSide]->weight())
      return weighted::refuse_changes("a join with the table as it is now",
                                      "a deletion could meet another row of the table than its insertion did",
                                      "use an ordinary join, whose result follows the changes of both inputs");
    spec_.type = join_.type;
    spec_.as_of = join_.as_of;
    spec_.table_delay_micros = join_.options.delay_micros.value_or(kDefaultDelayMicros);
    spec_.table_idle_micros = join_.options.idle_micros.value_or(kDefaultTableIdleMicros);
    return Ok();
  }

  // Without weights, two rows match if they arrive within the time to live, which is what `within` alone means.
  Status choose_expiry() {
    if (!join_.expiry_micros) return Ok();
    if (spec_.is_timed() || (emits_unmatched(spec_.type) && waits_for_right()))
      return refuse("this join takes no expire=", "bound it with `within` alone");
    if (!spec_.has_weights) {
      if (spec_.marks_matches()) return Ok();  // Its right input ends, and it then keeps no left rows.
      spec_.within_micros = join_.expiry_micros;
      spec_.follows_epoch_time = true;
      return Ok();
    }
    spec_.expiry_micros = *join_.expiry_micros;
    spec_.expires = {!rows_[kLeftSide]->weight(), !rows_[kRightSide]->weight()};
    return Ok();
  }

  // A left join needs weights even for appended rows, if a match can come after the row has been emitted without one.
  Status choose_weights() {
    if (spec_.as_of != AsOf::kNo) {
      const bool follows_changes =
          rows_[kLeftSide]->weight() || rows_[kRightSide]->weight() || (join_.takes_any_order && stage_.emits_changes);
      spec_.has_weights = has_versions(spec_.as_of) && follows_changes;
      if (!spec_.has_weights || !join_.deletes) return Ok();
      return weighted::refuse_changes("a join with deletes=", "it depends on the order of the versions", "write ends=");
    }
    spec_.has_weights = rows_[kLeftSide]->weight() || rows_[kRightSide]->weight() ||
                        (spec_.marks_matches() && !tests_pairs() && !spec_.is_timed() && stage_.second_emits_changes);
    if (spec_.has_weights && waits_for_right())
      return weighted::refuse_changes(kind_of_join(), "it decides each row only once",
                                      "write the job in SQL, whose EXISTS and LEFT JOIN also take rows that change");
    if (!spec_.has_weights || !(window_ || spec_.follows_epoch_time)) return Ok();
    return weighted::refuse_changes("a join in windows or in the time of arrival",
                                    "it forgets rows that may yet be deleted",
                                    "join on (time_bucket(1h, TIME)) as a further key, or write: within 10m of TIME");
  }

  static StatusOr<RowColumn> compile_word(const StageWord& word, RowBuilder* rows) {
    if (word.text.find_first_of("(`'\"") == word.text.npos) return rows->find(std::string(word.text));
    const std::string text = word.at_its_offset();
    RS_ASSIGN_OR_RETURN(tree, rows::parse_expression(text));
    return rows->compile_item({.value = std::move(tree)}, text);
  }

  // A column may have the name of its input before it, as in SQL. Errors about the right input say so.
  StatusOr<RowColumn> compile(size_t side, StageWord word) {
    RowBuilder& rows = *rows_[side];
    const std::string qualifier = names_[side] + ".";
    if (word.text.starts_with(qualifier) && !rows.has_column(word.text))
      word = {word.text.substr(qualifier.size()), word.begin + qualifier.size()};
    const StatusOr<RowColumn> column = compile_word(word, &rows);
    if (column.ok() && word.text.find('(') == word.text.npos) used_[side].push_back(column->name);
    if (column.ok()) return column;
    const Status error = rows::with_offset(column.status(), word.begin);
    const std::optional<rows::PlacedError> placed = rows::placed_error(error);
    if (side == kLeftSide || !placed) return error;
    return rows::with_offset(make_error(placed->id, placed->message + " in the second input", {{"next", placed->next}}),
                             placed->offset);
  }

  Status add_key(const JoinArguments::Pair& key) {
    std::array<std::string, 2> names;
    for (const size_t side : {kLeftSide, kRightSide}) {
      RS_ASSIGN_OR_RETURN(column, compile(side, key[side]));
      inputs_[side].keys.push_back(column.slot);
      names[side] = column.name;
    }
    right_keys_.push_back(names[kRightSide]);
    if (names[kLeftSide] == names[kRightSide]) shared_keys_.push_back(names[kLeftSide]);
    absl::StrAppend(&key_names_, " ", names[kLeftSide], "=", names[kRightSide]);
    return Ok();
  }

  // The window keeps the text of an expression without its parentheses.
  std::string time_of_window(const RowBuilder& rows) const {
    const std::string& text = window_->time_text;
    const StatusOr<rows::Syntax> tree = rows::parse_expression(text);
    return rows.has_column(text) || !tree.ok() || tree->kind == rows::Syntax::Kind::kColumn ? text : "(" + text + ")";
  }

  StatusOr<RowColumn> time_of(size_t side) {
    const size_t used = used_[side].size();
    const bool is_of_window = window_ && (side == kLeftSide || !join_.time);
    const std::string text = is_of_window ? time_of_window(*rows_[side]) : "";
    StatusOr<RowColumn> column = compile(side, is_of_window ? StageWord{text} : StageWord((*join_.time)[side]));
    if (column.ok() && used_[side].size() > used) time_names_[side] = column->name;
    if (column.ok() || !is_of_window) return column;
    return refuse("the second input has no `" + window_->time_text + "`",
                  "name its time at the end of the stage: of COLUMN");
  }

  Status add_time(size_t side) {
    inputs_[side].is_timed = spec_.is_timed() || has_versions(spec_.as_of);
    if (spec_.follows_epoch_time) time_uses_[side] = TimeUse();
    if (spec_.follows_epoch_time || !inputs_[side].is_timed) return Ok();
    const bool is_table = spec_.as_of != AsOf::kNo && side == kRightSide;
    if (is_table && join_.ends) {
      RS_ASSIGN_OR_RETURN(ends, compile(side, *join_.ends));
      ends_ = rows_[side]->apply("cast_boolean", ends);
      if (join_.deletes) add_deletion_time(rows_[side]);
    }
    // A stage between the window and the join may have dropped or replaced the column.
    StatusOr<RowColumn> column =
        window_ && side == kLeftSide ? RowColumn{.name = window_->time_text, .slot = *window_->time} : time_of(side);
    if (!column.ok()) return column.status();
    if (is_table && !spec_.has_weights && lag_of_time(column->slot, *rows_[side]))
      return refuse("the versions of a temporal join cannot wait for a watermark",
                    "add late=update, so that the result follows them whenever they come");
    if (spec_.has_weights || is_table) {
      inputs_[side].time = rows_[side]->apply("cast_time", *column);
      return Ok();
    }
    TimeOptions options = join_.options;
    if (window_ && !options.delay_micros) options.delay_micros = window_->options.delay_micros;
    if (window_ && !options.idle_micros) options.idle_micros = window_->options.idle_micros;
    if (spec_.as_of != AsOf::kNo) {
      // Only in verbs can a wrong name go unnoticed.
      inputs_[side].passes_null_times =
          column->type == rows::Type::kTime || rows_[side]->joins() > 0 || rows_[side]->labels != nullptr;
    } else if (!window_ && rows_[side]->rules->holds_watermarks) {
      column = unmoved_time(side, *column);
    }
    std::ranges::move(passed_times(column->slot, *rows_[side]), std::back_inserter(passed_[side]));
    const rows::EventTime step{.from = column->slot, .name = column->name, .windows = spec_.windows};
    inputs_[side].time = use_event_time(step, options, rows_[side], &time_uses_[side]).slot;
    return Ok();
  }

  void add_deletion_time(RowBuilder* table) {
    const auto column = std::ranges::find(table->columns(), kDeletionTimeColumn, &RowColumn::name);
    if (column == table->columns().end() || !table->rules->ends_versions_at_deletion) return;
    deleted_at_ = table->apply("cast_time", *column);
  }

  // The clocks follow the times as the input has them. On a moved time, an idle input would take the watermark of the
  // other one, and find its next rows late (T5).
  RowColumn unmoved_time(size_t side, const RowColumn& time) {
    RowBuilder& rows = *rows_[side];
    const auto [base, micros] = without_constant_move(time, &rows);
    const bool is_typed = base.type == rows::Type::kTime;
    // A time that is absent from rows of unknown form is more likely a wrong name.
    inputs_[side].passes_null_times = is_typed || rows.joins() > 0;
    // A long move corrects the time zone of a log, unless it has the cast with which SQL writes a range.
    if (micros == 0 || (std::abs(micros) > spec_.within_micros.value() && !is_typed)) return time;
    moves_[side] = micros;
    if (!rows.is_open() || rows.expression_in(base.slot) != nullptr) return base;
    const StatusOr<RowColumn> member = rows.find(base.name);  // The members of a record are known only by name.
    if (member.ok() && member->slot == base.slot) passed_[side].push_back({base.name, true});
    return base;
  }

  RowJoin::Input input_of(size_t side) const {
    RowJoin::Input input{.rows = *rows_[side], .results = inputs_[side].keys, .used = used_[side]};
    if (side == kRightSide && ends_) input.results.push_back(*ends_);
    if (side == kRightSide && deleted_at_) input.results.push_back(*deleted_at_);
    if (inputs_[side].time) input.results.push_back(*inputs_[side].time);
    if (const weighted::WeightSlot weight = rows_[side]->weight()) input.results.push_back(*weight);
    return input;
  }

  // T7: a row is emitted no later than the watermark passes its time by the join's reach.
  void mark_times(RowBuilder* joined) const {
    if (has_versions(spec_.as_of)) {  // The task holds its watermark back for the events that wait.
      mark_passed_times(passed_[kLeftSide], kAmongTimes, names_[kLeftSide] + ".", joined);
      if (const std::optional<std::string>& name = time_names_[kLeftSide])
        mark_passed_times({{*name, true}}, kAmongTimes, names_[kLeftSide] + ".", joined);
      return;
    }
    const bool has_lags = spec_.is_timed() && !spec_.follows_epoch_time;
    int64_t reach = spec_.within_micros.value_or(0);
    if (window_) reach = joined->rules->has_times_within_windows ? kWithinWindow : window_->fixed.longest_micros();
    if (window_) {
      RS_CHECK(joined->columns().size() >= 2, "the bounds of the window come first");
      const rows::Slot start = joined->columns()[0].slot, end = joined->columns()[1].slot;
      joined->set_window_bound(end);  // Later stages use the first mark, and two windows can start together.
      joined->set_window_bound(start);
      if (has_lags) joined->set_lag(start, reach);
      if (has_lags) joined->set_lag(end, 0);
    }
    for (const size_t side : {kLeftSide, kRightSide}) {
      if (side == kRightSide && !emits_pairs(spec_.type)) break;
      // A stored row waits for the latest row of the other input that it can match.
      const int64_t shift = side == kLeftSide ? spec_.shift_micros : -spec_.shift_micros;
      const int64_t among = joined->rules->holds_watermarks ? kAmongTimes : reach;
      const int64_t lag = window_ ? among : std::max<int64_t>(0, reach + shift);
      mark_passed_times(passed_[side], lag, names_[side] + ".", joined);
      // A pause would not advance far enough for a time that has been moved forward (T5).
      if (time_names_[side] && moves_[side] <= 0)
        mark_passed_times({{*time_names_[side], true}}, lag - moves_[side], names_[side] + ".", joined);
    }
  }

  const JoinArguments join_;
  const StageContext stage_;
  const std::array<RowBuilder*, 2> rows_;
  const std::optional<PendingWindow> window_;
  const std::array<std::string, 2> names_;
  JoinSpec spec_;
  std::array<JoinInputSpec, 2> inputs_;
  std::array<std::vector<std::string>, 2> used_;
  std::vector<std::string> shared_keys_, right_keys_;
  std::array<std::optional<TimeUse>, 2> time_uses_;
  std::array<std::optional<std::string>, 2> time_names_;  // Of the times that are columns.
  std::array<int64_t, 2> moves_ = {};                     // What the user has added to each of the two times.
  std::array<std::vector<PassedTime>, 2> passed_;
  std::optional<rows::Slot> ends_, deleted_at_;
  std::string key_names_;
};

const JoinVerb& planned_join(const Verb& verb) {
  const auto* join = dynamic_cast<const JoinVerb*>(&verb);
  RS_CHECK(join != nullptr && join->inputs[kLeftSide] != nullptr, "the verb is a complete join");
  return *join;
}
}  // namespace
}  // namespace joins

StatusOr<PlannedVerb> plan_join(JoinArguments join, const StageContext& stage, RowBuilder* rows) {
  RS_RETURN_IF_ERROR(check_span(
      std::max({join.within_micros, join.options.delay_micros, join.options.idle_micros, join.expiry_micros})));
  return joins::JoinPlanner(std::move(join), stage, rows).plan();
}

JoinFacts join_facts(const Verb& join) {
  const auto* verb = dynamic_cast<const JoinVerb*>(&join);
  RS_CHECK(verb != nullptr, "the verb is a join");
  const JoinSpec& spec = verb->spec;
  return {
      .emits_unmatched = emits_unmatched(spec.type),
      .waits_for_right = spec.waits_for_right(),
      .keeps_all_rows = !spec.is_timed() && (spec.as_of == AsOf::kNo || spec.has_weights) && spec.expiry_micros == 0,
      .stores_right = verb->stores_right};
}

VerbPtr join_input_verb(const Verb& join, size_t side, bool filters) {
  const JoinVerb& verb = joins::planned_join(join);
  return filters && verb.filtering_inputs.at(side) != nullptr ? verb.filtering_inputs[side] : verb.inputs.at(side);
}
}  // namespace rs
