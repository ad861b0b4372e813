#include "operators/window/plan_groups.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "operators/planning/event_time.h"
#include "operators/planning/passed_times.h"
#include "operators/weighted/plan.h"
#include "operators/window/timed_spec.h"

namespace rs {
namespace {
// Keys that have gone must be forgotten soon, but a total has only one row in each window.
void choose_filled_windows(bool has_keys, const Rules& rules, WindowFill* fill) {
  if (!fill->is_on() || fill->windows > 0) return;
  fill->windows = has_keys || !rules.refuses_misleading_jobs ? WindowFill::kDefaultWindows : WindowFill::kMostWindows;
}

std::vector<RowColumn> bound_columns(const Timing& timing) {
  const rows::Type type = timing.kind == Timing::Kind::kRows ? rows::Type::kInteger : rows::Type::kTime;
  return {{.name = "window_start", .type = type}, {.name = "window_end", .type = type}};
}

// No row is late if the watermark comes from an earlier stage, or if finite input has none.
bool updates_windows(const PendingWindow& window, const StageContext& stage, const RowBuilder& rows) {
  return window.update_micros > 0 && !lag_of_time(window.time.value(), rows) &&
         (stage.emits_changes || window.options.delay_micros);
}

// Returns the spec for a pending window, or for a pending expiry, without its inner verb.
std::optional<TimedSpec> take_timing(bool can_expire, const StageContext& stage, RowBuilder* rows,
                                     std::optional<TimeUse>* use) {
  const std::optional<PendingWindow> window = rows->take_window();
  if (!window) {
    const std::optional<int64_t> expiry = can_expire ? rows->take_expiry() : std::nullopt;
    if (!expiry) return std::nullopt;
    *use = TimeUse();
    return TimedSpec{.inner = {}, .timing = {.kind = Timing::Kind::kExpiry, .span_micros = *expiry}};
  }
  TimedSpec spec{.inner = {}, .timing = {.windows = window->fixed, .fill = window->fill}};
  if (window->is_session()) spec.timing = {.kind = Timing::Kind::kSessions, .span_micros = window->gap_micros};
  if (window->row_count > 0) spec.timing = {.kind = Timing::Kind::kRows, .row_count = window->row_count};
  if (!window->time) {
    *use = TimeUse();
    return spec;
  }
  rows::EventTime step{.from = *window->time, .name = window->time_text};
  if (spec.timing.kind == Timing::Kind::kFixed) {
    spec.timing.windows.takes_late_rows = rows->rules->fills_open_windows && window->fixed.overlap();
    step.windows = spec.timing.windows;
  }
  TimeOptions options = window->options;
  if (updates_windows(*window, stage, *rows))
    options.delay_micros = options.delay_micros.value_or(kDefaultDelayMicros) + window->update_micros;
  step = use_event_time(std::move(step), options, rows, use);
  RS_CHECK(step.partition && step.sequence, "the step numbers the rows");
  spec.time = step.slot;
  spec.order = {step.slot, step.partition.value_or(0), step.sequence.value_or(0)};
  return spec;
}

// `verb` emits rows or keys of its input, and computes no values.
Status check_window_without_aggregate(const std::string& verb, const RowBuilder& rows) {
  if (!rows.window()) return Ok();
  if (rows.window()->fill.is_on())
    return make_error(ErrorId::kVerbUse, verb + ": fill= needs an aggregate, whose values it can fill in",
                      {{"next", "remove fill=, or use stats, count, sum, avg, min or max"}});
  if (rows.window()->update_micros > 0)
    return make_error(ErrorId::kVerbUse, verb + ": late=update needs an aggregate, whose values it can correct",
                      {{"next", "remove late=, or use stats, count, sum, avg, min or max"}});
  if (rows.window()->shows_open)
    return make_error(ErrorId::kVerbUse, verb + ": emit=changes needs an aggregate, whose values it can update",
                      {{"next", "remove the option emit, or aggregate the rows of each window first"}});
  if (rows.window()->row_count > 0)
    return make_error(ErrorId::kVerbUse, verb + ": only an aggregate can follow a window of rows",
                      {{"next", "use stats, count, sum, avg, min or max, or a window of time"}});
  return Ok();
}

TimedSpec within_inherited(rows::Slot bound) {
  return {.inner = {}, .timing = {.kind = Timing::Kind::kInherited}, .time = bound};
}

void take_inner_program(TimedSpec* spec, RowBuilder* rows) {
  if (!std::holds_alternative<DedupSpec>(spec->inner) && spec->timing.kind != Timing::Kind::kRows) spec->order.clear();
  rows::Program program = rows->take_program(used_slots(*spec));
  std::visit([&](auto& inner) { inner.program = std::move(program); }, spec->inner);
}

// The end is marked first, so that later stages prefer it. Around a skipped hour, two windows can start together.
void mark_bounds(const TimedSpec& spec, rows::Slot start, rows::Slot end, RowBuilder* rows) {
  const bool has_times = spec.time && spec.timing.kind != Timing::Kind::kRows;
  if (has_times) rows->set_lag(end, 0);
  if (spec.timing.kind == Timing::Kind::kFixed) {
    rows->set_window_bound(end);
    if (!spec.timing.windows.is_cumulative) rows->set_window_bound(start);
    if (has_times) rows->set_lag(start, spec.timing.windows.longest_micros());
  }
  if (has_times && rows->rules->has_times_within_windows) rows->set_lag(start, kWithinWindow);
}

// The bounds follow the packed row, where the builder expects the keys of a packed row.
template <class Inner>
VerbPtr finish_whole_rows(TimedSpec spec, Inner inner, RowBuilder* rows) {
  RS_CHECK(rows->keys().empty(), "the verb has taken the keys");
  const bool adds_bounds = spec.timing.adds_bounds();
  if (adds_bounds) rows->forget_time_marks();
  inner.row = rows->pack();
  spec.row_is_record = adds_bounds && inner.row == rows->line();
  spec.inner = std::move(inner);
  if (adds_bounds) rows->set_keys(bound_columns(spec.timing));
  take_inner_program(&spec, rows);
  if (!adds_bounds) return timed_verb(std::move(spec));

  std::vector<RowColumn> columns = rows->take_keys();
  mark_bounds(spec, columns[0].slot, columns[1].slot, rows);
  rows->set_leading_bounds(columns[0], columns[1]);
  return timed_verb(std::move(spec));
}

// Returns for how long before a window closes its result is shown and updated. See UpsertsToWeights::update_micros.
int64_t span_of_updates(const StageContext& stage, const RowBuilder& rows) {
  if (!stage.emits_changes || !rows.window()) return 0;
  if (rows.window()->shows_open) return weighted::UpsertsToWeights::kWholeWindow;
  return updates_windows(*rows.window(), stage, rows) ? rows.window()->update_micros : 0;
}

// The windows emit each change. With late=update they stay open for longer, and the converter withholds the changes
// until the usual end, unless the window has emit=changes.
StatusOr<VerbPtr> update_window_results(int64_t update_micros, TimedSpec* spec, RowBuilder* rows) {
  if (const char* const why = why_not_early(*spec)) {
    const std::string option =
        update_micros == weighted::UpsertsToWeights::kWholeWindow ? "emit=changes" : "late=update";
    return make_error(
        ErrorId::kVerbUse, "these windows cannot take " + option + ", because " + why,
        {{"next", "remove " + option.substr(0, option.find('=') + 1) + ", or use a longer step after `every`"}});
  }
  spec->emits_early = true;
  return weighted::plan_converter({.input = {}, .window_end = rows->columns()[1].slot, .update_micros = update_micros},
                                  rows);
}

// The keys of the result keep what is known about their times.
void read_inherited_results(TimedSpec* spec, std::vector<RowColumn> columns, RowBuilder* rows) {
  const std::vector<rows::Slot> keys = spec->keys();
  const RowProperties before = *rows;
  take_inner_program(spec, rows);
  rows->read_results(std::move(columns), keys.size());
  for (size_t i = 0; i < keys.size(); ++i) rows->copy_time_marks(before, keys[i], rows->columns()[i].slot);
}
}  // namespace

bool can_keep_values(const StageContext& stage, const RowBuilder& rows) {
  return rows.rules->accumulates_live_values &&
         (rows.weight() || (stage.emits_changes && !rows.window() && !rows.expiry_micros()));
}

StatusOr<PlannedVerb> finish_stats(StatsSpec spec, std::vector<RowColumn> columns, const StageContext& stage,
                                   RowBuilder* rows) {
  const size_t keys = spec.keys.size();
  RS_CHECK(columns.size() == keys + spec.aggregations.size(), "each key and aggregate has a column");
  if (spec.aggregations.empty()) RS_RETURN_IF_ERROR(check_window_without_aggregate("distinct", *rows));
  const bool keeps_values =
      spec.has_exact_quantile() || std::ranges::any_of(spec.aggregations, &Aggregation::is_distinct);
  if (keeps_values && can_keep_values(stage, *rows))
    return weighted::plan_stats(std::move(spec), std::move(columns), stage, rows);
  if (spec.has_exact_quantile() &&
      (rows->weight() || stage.emits_changes || rows->window() || rows->inherited_window()))
    return make_error(ErrorId::kVerbUse,
                      "value_below, value_above and value_reaching take neither windows nor keys that expire",
                      {{"next", "use quantile(x, 0.5) or quantile_cont(x, 0.5)"}});
  if (rows->weight()) return weighted::plan_stats(std::move(spec), std::move(columns), stage, rows);
  const bool needs_weights = stage.needs_weights && !spec.aggregations.empty();
  const int64_t update_micros = span_of_updates(stage, *rows);
  const bool updates = update_micros > 0;
  const auto bound = std::ranges::find_if(spec.keys, [&](rows::Slot key) { return rows->is_window_bound(key); });
  std::optional<TimeUse> use;
  std::optional<TimedSpec> timed = take_timing(true, stage, rows, &use);
  if (timed) choose_filled_windows(!spec.keys.empty(), *rows->rules, &timed->timing.fill);
  if (!timed && bound == spec.keys.end()) {
    spec.is_bounded = rows->rules->bounds_combiners && !stage.emits_changes && !needs_weights;
    spec.program = rows->take_program(used_slots(spec));
    rows->read_results(std::move(columns), keys);
    const VerbPtr converter =
        needs_weights ? weighted::plan_converter({.input = {}, .first_row = weighted::result_without_input(spec)}, rows)
                      : nullptr;
    return PlannedVerb{.verb = stats_verb(std::move(spec)), .converter = converter};
  }
  if (!timed) {
    TimedSpec inherited = within_inherited(*bound);
    inherited.inner = std::move(spec);
    read_inherited_results(&inherited, std::move(columns), rows);
    return PlannedVerb{timed_verb(std::move(inherited))};
  }

  const std::vector<RowColumn> bounds =
      timed->timing.adds_bounds() ? bound_columns(timed->timing) : std::vector<RowColumn>();
  if (!bounds.empty() && std::ranges::any_of(columns, is_bound_column))
    return make_error(ErrorId::kVerbUse, "the new window has its own window_start and window_end",
                      {{"next", "give the key another name, as in: by minute = window_start"}});
  // A zero that follows a null has no unit.
  for (RowColumn& result : std::span(columns).subspan(keys))
    if (timed->timing.fill.kind == WindowFill::Kind::kZero && result.declared && result.declared->is_interval())
      result.declared = nullptr;
  columns.insert(columns.begin(), bounds.begin(), bounds.end());
  for (Aggregation& aggregation : spec.aggregations)
    if (aggregation.follows_order()) aggregation.place = timed->order;
  timed->inner = std::move(spec);
  take_inner_program(&*timed, rows);
  rows->read_results(std::move(columns), bounds.size() + keys);
  if (!bounds.empty()) mark_bounds(*timed, rows->columns()[0].slot, rows->columns()[1].slot, rows);
  RS_ASSIGN_OR_RETURN(converter, updates ? update_window_results(update_micros, &*timed, rows) : VerbPtr());
  if (needs_weights && timed->timing.kind == Timing::Kind::kExpiry)
    converter = weighted::plan_converter({.input = {}, .expiry_micros = timed->timing.span_micros}, rows);
  return PlannedVerb{timed_verb(std::move(*timed)), use, converter, updates};
}

StatusOr<PlannedVerb> finish_top(TopSpec spec, const StageContext& stage, RowBuilder* rows) {
  RS_RETURN_IF_ERROR(check_window_without_aggregate("top", *rows));
  if (rows->weight() || (stage.emits_changes && !rows->window() && !rows->inherited_window())) {
    // As after an aggregate, a row that only expires does not count as deleted.
    const bool deletes = !rows->expiry_micros() || spec.limit != 1 || spec.with_ties;
    RS_ASSIGN_OR_RETURN(planned, weighted::plan_top(std::move(spec), 0, rows));
    planned.has_deletions |= deletes;
    return planned;
  }
  spec.tie_breaker = rows->line();
  const std::optional<rows::Slot> bound = rows->inherited_window();
  std::optional<TimeUse> use;
  std::optional<TimedSpec> timed = take_timing(false, stage, rows, &use);
  if (!timed && bound) {
    timed = within_inherited(*bound);
    if (rows->facts.aggregated && rows->facts.keys == 2)
      rows->notes.emplace_back(
          "`top` ranks the rows within each window, and each window has only one; to rank the windows, use `sort`");
  }
  if (timed) return PlannedVerb{finish_whole_rows(std::move(*timed), std::move(spec), rows), use};
  spec.row = rows->pack();
  spec.program = rows->take_program(used_slots(spec));
  return PlannedVerb{top_verb(std::move(spec))};
}

StatusOr<PlannedVerb> finish_dedup(DedupSpec spec, const StageContext& stage, RowBuilder* rows) {
  RS_RETURN_IF_ERROR(check_window_without_aggregate("dedup", *rows));
  if (spec.keys.empty()) spec.keys.push_back(rows->line());
  if (rows->weight()) return weighted::plan_top({.keys = spec.keys, .limit = 1}, 0, rows);
  if (spec.keep_last && stage.needs_weights && !rows->window())
    return PlannedVerb{
        weighted::plan_upserts({.input = {.keys = spec.keys}, .expiry_micros = rows->take_expiry().value_or(0)}, rows)};
  std::optional<TimeUse> use;
  if (std::optional<TimedSpec> timed = take_timing(true, stage, rows, &use))
    return PlannedVerb{finish_whole_rows(std::move(*timed), std::move(spec), rows), use};
  spec.row = rows->pack();
  spec.program = rows->take_program(used_slots(spec));
  return PlannedVerb{dedup_verb(std::move(spec))};
}
}  // namespace rs
