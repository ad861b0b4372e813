#include "operators/weighted/plan.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/rules.h"
#include "base/variants.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/aggregate/stats/results.h"

namespace rs::weighted {
namespace {
// Returns a slot with the numbers from 0 up to `count`, and a row for each.
rows::Slot repeat_rows(int64_t count, RowBuilder* rows) {
  RS_CHECK(count > 1, "a row in one window needs no copies");
  std::vector<int64_t> numbers(static_cast<size_t>(count));
  std::iota(numbers.begin(), numbers.end(), 0);
  const std::string array = absl::StrCat("[", absl::StrJoin(numbers, ","), "]");
  const rows::Slot all = rows->compute(rows::constant_expression(rows::Value::of_json(array))), each = rows->new_slot();
  rows->add_step(rows::Unnest{all, "window", each});
  return each;
}

// R6: takes the pending window, and returns its bounds as ordinary columns. Without one, the result is empty.
StatusOr<std::vector<RowColumn>> window_columns(RowBuilder* rows) {
  const std::optional<PendingWindow> window = rows->take_window();
  if (!window) return std::vector<RowColumn>();
  if (!window->time)
    return refuse_changes("a window in the time of arrival", "a deletion does not arrive when its row did",
                          "name the time of the rows: window SIZE on TIME");
  if (window->is_session() || window->row_count > 0 || window->fill.is_on())
    return refuse_changes("a window with sessions, a number of rows or fill=", "it depends on the rows around it",
                          "use a window of a fixed length, or window functions such as lag()");
  const rows::FixedWindows& fixed = window->fixed;
  const int64_t copies = (fixed.size - 1) / fixed.step + 1;
  const rows::Expression number =
      copies == 1 ? integer_constant(0) : rows::column_expression(repeat_rows(copies, rows), "window");
  const std::string form = absl::BytesToHexString(write_fields(fixed));
  std::vector<RowColumn> bounds;
  for (const char* name : {"window_start", "window_end"}) {
    const rows::Expression bound =
        rows::call_expression("window_bound", {rows::column_expression(*window->time, window->time_text),
                                               text_constant(form), number, integer_constant(std::ssize(bounds))});
    bounds.push_back({.name = name, .slot = rows->compute(bound), .type = rows::Type::kTime});
  }
  const rows::Expression end = column_value(bounds[1]);
  if (copies > 1) rows->add_step(rows::Filter{rows::call_expression("=", {end, end})});  // It drops the nulls.
  if (broken(Variant::kLateDeletionDropped)) rows->add_step(rows::Filter{compare_weight(">", *rows)});
  rows->set_window_bound(bounds[1].slot);
  if (!fixed.is_cumulative) rows->set_window_bound(bounds[0].slot);
  return bounds;
}

template <class Spec>
VerbPtr finish_keyed_rows(Spec spec, RowBuilder* rows) {
  spec.input.weight = take_weight(rows);
  const rows::Slot row = rows->pack();
  if (!spec.input.messages) spec.input.row = row;
  rows::Program program = rows->take_program(used_slots(spec));
  if (!spec.input.messages) spec.input.program = std::move(program);
  return weighted_verb(std::move(spec));
}
}  // namespace

StatusOr<PlannedVerb> plan_stats(StatsSpec stats, std::vector<RowColumn> columns, const StageContext& stage,
                                 RowBuilder* rows) {
  const auto needs_order = [](const Aggregation& each) {
    return each.follows_order() && aggregate_of(each.kind).method.for_weights == nullptr;
  };
  if (!rows->weight() && stats.follows_order())
    return make_error(ErrorId::kVerbUse,
                      "on live input, first, last, list and string_agg cannot be in one stage with an exact quantile "
                      "or with distinct",
                      {{"next", "compute them in another stage, or use quantile(x, 0.5) or count_distinct(x)"}});
  if (std::ranges::any_of(stats.aggregations, needs_order))
    return refuse_changes("first or last", "such rows have no order", "use arg_min(x, time) or arg_max(x, time)");
  RS_ASSIGN_OR_RETURN(bounds, window_columns(rows));
  if (!bounds.empty() && std::ranges::any_of(columns, is_bound_column))
    return make_error(ErrorId::kVerbUse, "the new window has its own window_start and window_end",
                      {{"next", "give the key another name, as in: by minute = window_start"}});
  columns.insert(columns.begin(), bounds.begin(), bounds.end());
  if (!bounds.empty()) stats.keys.insert(stats.keys.begin(), {bounds[0].slot, bounds[1].slot});
  std::vector<size_t> window_keys;
  for (size_t i = stats.keys.size(); i-- > 0;)
    if (rows->is_window_bound(stats.keys[i])) window_keys.push_back(i);
  const bool marks_empty_groups = stage.marks_empty_groups && bounds.empty() && !stats.aggregations.empty();
  WeightedStats spec{std::move(stats), rows->weight() ? rows->weight() : take_weight(rows), marks_empty_groups};
  spec.pairs_lists = rows->rules->lists_current_rows && spec.has_several_lists();
  spec.stats.program = rows->take_program(used_slots(spec));
  rows->read_results(std::move(columns), spec.stats.keys.size());
  for (const size_t key : window_keys) rows->set_window_bound(rows->columns()[key].slot);
  return PlannedVerb{.verb = weighted_verb(std::move(spec)), .has_deletions = !bounds.empty()};
}

StatusOr<PlannedVerb> plan_top(TopSpec top, uint64_t skipped, RowBuilder* rows) {
  top.tie_breaker = rows->line();
  if (rows->window()) rows->forget_time_marks();
  RS_ASSIGN_OR_RETURN(columns, window_columns(rows));
  if (!columns.empty()) top.keys.push_back(columns[1].slot);
  if (const std::optional<rows::Slot> window = rows->inherited_window();
      window && columns.empty() && !top.ranks.empty())
    top.keys.push_back(*window);
  if (!columns.empty()) rows->set_leading_bounds(columns[0], columns[1]);
  WeightedTop spec{std::move(top), take_weight(rows), skipped};
  if (!spec.weight) spec.expiry_micros = rows->take_expiry().value_or(0);
  spec.top.row = rows->pack();
  spec.top.program = rows->take_program(used_slots(spec));
  return PlannedVerb{.verb = weighted_verb(std::move(spec)), .has_deletions = !columns.empty()};
}

VerbPtr plan_upserts(UpsertsToWeights spec, RowBuilder* rows) {
  RS_CHECK(!rows->weight(), "upserts have no weights yet");
  return finish_keyed_rows(std::move(spec), rows);
}

VerbPtr plan_final_rows(FinalRows spec, RowBuilder* rows) { return finish_keyed_rows(std::move(spec), rows); }

VerbPtr plan_kept_rows(RowBuilder* rows) { return finish_keyed_rows(KeptRows{}, rows); }

VerbPtr plan_sink_rows(std::vector<rows::Slot> keys, rows::Slot line, RowBuilder* rows) {
  RS_CHECK(rows->weight().has_value(), "rows without weights go to the sink as they are");
  rows->forget_time_marks();
  rows->take_keys();
  rows->select({{.name = "row", .slot = line, .type = rows::Type::kText}});
  return finish_keyed_rows(WeightsToUpserts{{.keys = std::move(keys)}}, rows);
}

VerbPtr plan_converter(UpsertsToWeights spec, RowBuilder* rows) {
  RS_CHECK(rows->facts.aggregated, "the rows are those of an aggregate");
  for (const RowColumn& key : std::span(rows->columns()).first(rows->facts.keys)) spec.input.keys.push_back(key.slot);
  return plan_upserts(std::move(spec), rows);
}

std::string result_without_input(const StatsSpec& spec) {
  if (!spec.keys.empty() || stats::required_slot(spec)) return "";
  stats::Accumulators accumulators;
  const std::unique_ptr<stats::GroupResults> results = stats::make_results(spec, &accumulators);
  accumulators.grow(1);
  std::vector<std::string_view> lines;
  RS_CHECK(results->print("", 0, &lines).ok() && lines.size() == 1, "an empty group has one result");
  return std::string(lines[0]) + '\t';
}

WeightSlot take_weight(RowBuilder* rows) {
  const WeightSlot weight = rows->weight();
  rows->set_weight(rows->compute(rows::constant_expression({})));
  return weight;
}

rows::Expression compare_weight(const char* sign, const RowBuilder& rows) {
  return rows::call_expression(sign, {rows::column_expression(rows.weight().value(), "weight"), integer_constant(0)});
}

Status refuse_changes(const std::string& subject, const std::string& reason, const std::string& next) {
  return make_error(ErrorId::kNeedsRetractions,
                    absl::StrCat(subject, " cannot take rows that change, because ", reason), {{"next", next}});
}
}  // namespace rs::weighted
