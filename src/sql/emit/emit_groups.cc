// Aggregates, ranking, sorting and window functions.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "rows/expr/printer.h"
#include "sql/emit/emitter.h"
#include "sql/optimize/event_order.h"

namespace rs::sql {
namespace {
constexpr const char* kOpenWindows = "the open windows";

// The verbs put nulls last, so a further key moves them.
std::vector<rows::ListItem> order_items(const std::vector<SortKey>& order, const Pipeline& rows) {
  std::vector<rows::ListItem> keys;
  for (const SortKey& key : order) {
    if (key.nulls_first) keys.push_back({.value = rows.syntax(test_expr("is_null", {key.value})), .descending = true});
    // A bare literal would be the number or the name of a column.
    const Expr value = uses_only(key.value, {}) ? wrapped("coalesce", key.value) : key.value;
    keys.push_back({.value = rows.syntax(value), .descending = key.descending});
  }
  return keys;
}

// The verbs take the first argument as a column, and refuse a constant there.
struct PreparedCall {
  const Call* call = nullptr;
  std::vector<std::optional<size_t>> arguments = {};  // Indexes into the selection. A literal has none.
  std::optional<size_t> filter = {};

  rows::Syntax function(const std::vector<Selected>& columns, const Pipeline& rows) const {
    std::vector<rows::Syntax> values;
    for (size_t i = 0; i < arguments.size(); ++i)
      values.push_back(arguments[i] ? columns[*arguments[i]].column() : rows.syntax(call->arguments[i]));
    rows::Syntax tree = rows::call_syntax(call->function, std::move(values));
    tree.distinct = call->is_distinct;
    return tree;
  }

  rows::Syntax over(std::vector<rows::OrderKey> order, const std::vector<Selected>& columns,
                    const Pipeline& rows) const {
    const rows::Syntax bare = function(columns, rows), condition = filter ? columns[*filter].column() : rows::Syntax();
    rows::CallClauses clauses{.function = &bare,
                              .ignores_nulls = call->ignores_nulls,
                              .filter = filter ? &condition : nullptr,
                              .has_over = true,
                              .order = std::move(order)};
    rows::Syntax start, end;
    const auto bound_of = [&rows](const Frame::Bound& bound, rows::Syntax* offset) {
      if (bound.offset) *offset = rows.syntax(*bound.offset);
      return rows::FrameBound{bound.kind, bound.offset ? offset : nullptr};
    };
    if (const std::optional<Frame>& frame = call->frame)
      clauses.frame = {frame->unit, bound_of(frame->start, &start), bound_of(frame->end, &end)};
    return rows::with_clauses(clauses);
  }
};

std::vector<PreparedCall> prepare_calls(const Relation& relation, const ColumnSet& wanted,
                                        std::vector<Selected>* columns) {
  std::map<Expr, size_t> places;  // Pipeline::include() would search the columns for each of thousands of calls.
  for (size_t i = 0; i < columns->size(); ++i) places.emplace((*columns)[i].value, i);
  const auto include = [&](const Expr& value) {
    const auto [place, is_new] = places.try_emplace(value, columns->size());
    if (is_new) columns->push_back({value});
    return place->second;
  };
  std::vector<PreparedCall> calls;
  for (const Call& call : relation.calls) {
    if (!wanted.contains(call.id)) continue;
    PreparedCall& prepared = calls.emplace_back(PreparedCall{&call});
    for (const Expr& argument : call.arguments) {
      const bool is_value =
          (prepared.arguments.empty() && call.function != "ntile") || call.function.starts_with("arg_");
      const bool needs_column = is_value || !uses_only(argument, {});
      prepared.arguments.push_back(needs_column ? std::optional(include(argument)) : std::nullopt);
    }
    if (!call.filter.empty()) prepared.filter = include(call.filter[0]);
  }
  return calls;
}

std::vector<Expr> results_of(const std::vector<PreparedCall>& calls, const PlanBuilder& builder) {
  std::vector<Expr> results;
  results.reserve(calls.size());
  for (const PreparedCall& each : calls) results.push_back(builder.column(each.call->id));
  return results;
}

bool has_exact_quantile(const Relation& aggregate) {
  return std::ranges::any_of(aggregate.calls, [](const Call& call) { return call.function.starts_with("value_"); });
}

const Relation* window_before(const Relation& relation) {
  return relation.input()->kind == Relation::Kind::kTimeWindow ? relation.input().get() : nullptr;
}

// Returns the name that the verbs give the key, if it is a bound of these windows.
std::optional<std::string> bound_name(const Expr& key, const Relation* windows) {
  if (windows == nullptr || !key.is_column()) return std::nullopt;
  if (key.column == windows->window.start) return "window_start";
  return key.column == windows->window.end ? std::optional<std::string>("window_end") : std::nullopt;
}

// The result refers to *values. Event time is never null.
std::vector<rows::OrderKey> order_keys(const Relation& relation, const std::vector<size_t>& order,
                                       const std::vector<Selected>& columns, bool has_event_time,
                                       std::vector<rows::Syntax>* values) {
  std::vector<rows::OrderKey> keys;
  values->reserve(order.size());
  for (size_t i = 0; i < order.size(); ++i)
    keys.push_back({&values->emplace_back(columns[order[i]].column()), relation.order[i].descending,
                    relation.order[i].nulls_first && !(i == 0 && has_event_time)});
  return keys;
}

std::optional<size_t> include_time(const Relation* windows, std::vector<Selected>* columns) {
  if (windows == nullptr || windows->order.empty()) return std::nullopt;
  return Pipeline::include(windows->order[0].value, columns);
}
}  // namespace

std::optional<int64_t> Emitter::declared_delay(const Expr& time) const {
  return time.is_column() ? builder_.facts(time.column).delay_micros : std::nullopt;
}

void Emitter::add_key(const std::vector<size_t>& keys, const std::vector<Selected>& columns, const Relation& relation,
                      Pipeline* rows) const {
  std::vector<rows::ListItem> names;
  std::vector<Expr> values;
  std::set<size_t> seen;
  for (const size_t key : keys) {
    if (!seen.insert(key).second) continue;
    names.push_back({columns[key].column()});
    values.push_back(columns[key].value);
  }
  if (names.empty()) return;
  rows->add("by", ColumnArguments{std::move(names)}, first_place(values, relation.at),
            (relation.kind == Relation::Kind::kAggregate ? "GROUP BY " : "PARTITION BY ") + wording_.of(values));
}

void Emitter::open_window(const Relation& windows, const Selected* time, Pipeline* rows) {
  const TimeWindow& window = windows.window;
  const bool is_cumulative = window.kind == TimeWindow::Kind::kCumulate;
  const bool has_step = is_cumulative || window.kind == TimeWindow::Kind::kHop;
  WindowArguments operands{.is_session = window.kind == TimeWindow::Kind::kSession,
                           .is_cumulative = is_cumulative,
                           .size = StageWord{window.size}};
  if (has_step) operands.step.text = window.step;
  for (const auto& [name, value] : window.options) operands.options[name].text = value;
  if (time != nullptr) operands.time = rows::ListItem{time->column()};
  if (time != nullptr && !window.options.contains("delay"))
    operands.time_options.delay_micros = declared_delay(windows.order[0].value);
  if (const std::optional<int64_t> idle = idle_timeout(windows);
      idle && time != nullptr && !flows_.at(windows.input().get()).is_time(windows.order[0].value))
    operands.options.try_emplace("idle", StageWord{*idle == 0 ? "off" : rows::duration_literal(*idle)});
  constexpr const char* kFunctions[] = {"tumble(", "hop(", "session(", "cumulate("};
  rows->add("window", std::move(operands), windows.at,
            absl::StrCat(kFunctions[static_cast<size_t>(window.kind)],
                         time == nullptr ? "proctime()" : wording_.of(windows.order), ", ",
                         has_step ? window.step + ", " : "", window.size, ")"));
}

Pipeline Emitter::aggregate(const Relation& relation) {
  const Relation* const windows = window_before(relation);
  const RelationPtr& input = windows != nullptr ? windows->input() : relation.input();
  Pipeline rows = emit(input);
  const Flow& flow = flow_of(input, rows);
  if (flow.changes && relation.input()->kind == Relation::Kind::kSort)
    builder_.fail(relation.at, needs_retractions("these rows change, so an aggregate cannot take them in order",
                                                 "use arg_min(x, t), arg_max(x, t), or list(x) OVER (ORDER BY t)"));
  std::vector<Selected> columns;
  std::vector<size_t> keys;
  for (const Output& key : relation.outputs) {
    if (bound_name(key.value, windows)) continue;
    keys.push_back(columns.size());
    columns.push_back({key.value, key.id});
  }
  const std::vector<PreparedCall> calls = prepare_calls(relation, needed(relation), &columns);
  const std::optional<size_t> time = include_time(windows, &columns);
  rows.select(&columns, relation.at);
  const auto is_bound = [&flow](const Output& key) { return flow.is_bound(key.value); };
  const bool ends = !flow.changes && (windows != nullptr || std::ranges::any_of(relation.outputs, is_bound));
  const bool expires =
      time_to_live(relation) && !ends && !flow.changes && !keys.empty() && !has_exact_quantile(relation);
  // A key that came again after its expiry would be joined or shown twice, so its first row must be deleted.
  const bool is_first_of_key = relation.calls.empty() && !relation.outputs.empty() && !relation.has_windows &&
                               !(expires && joined_.contains(&relation));
  const auto is_view = [](const Sink& sink) { return sink.spec.is_view(); };
  if (relation.is_live && ends && windows != nullptr && windows->window.options.contains("emit") &&
      std::ranges::any_of(sinks_, is_view))
    states_[&relation] = "the open windows, and the result of every closed one, WITHOUT BOUND";
  else if (!relation.is_live || ends)
    states_[&relation] = relation.is_live ? kOpenWindows : "one row for each group";
  else if (expires)
    add_expiry(relation, &rows);
  else if (has_exact_quantile(relation))
    note_unbounded_state(relation, "all values", "an exact quantile");
  else
    note_unbounded_state(relation, "every key",
                         keys.empty() ? "an aggregate without GROUP BY" : "an aggregate of rows that change");
  if (windows != nullptr) open_window(*windows, time ? &columns[*time] : nullptr, &rows);
  add_key(keys, columns, relation, &rows);
  std::vector<Selected> results;
  for (const size_t key : keys)
    results.push_back({builder_.column(*columns[key].id), columns[key].id, columns[key].name});
  rows.reset(results);
  if (relation.is_live && !ends && is_first_of_key) {
    rows.add("dedup", ListArguments(), relation.at, "DISTINCT");
    return rows;
  }
  std::vector<rows::ListItem> items;
  for (const PreparedCall& call : calls) {
    rows::Syntax function = call.function(columns, rows);
    // Any value is right, but it must be the same for the same rows.
    if (flow.changes && (function.text == "first" || function.text == "last")) function.text = "max";
    items.push_back({std::move(function), rows.add_column(call.call->id)});
  }
  if (items.empty())
    items.push_back(
        {rows::call_syntax("count", {}), rows.add_column(builder_.new_column("count", types::kBigint).column)});
  rows.add("stats", ListArguments{std::move(items)}, relation.at,
           calls.empty() ? "DISTINCT" : wording_.of(results_of(calls, builder_)));
  for (const Output& key : relation.outputs)
    if (const std::optional<std::string> name = bound_name(key.value, windows))
      rows.read_as(key.id, rows::column_syntax({*name}));
  if (windows != nullptr) rows.forget_names();
  return rows;
}

Pipeline Emitter::top(const Relation& relation) {
  const Relation* const windows = window_before(relation);
  RS_CHECK(relation.limit.value_or(0) > 0 && !relation.order.empty(), "some rows are ranked by something");
  const RelationPtr& input = windows != nullptr ? windows->input() : relation.input();
  Pipeline rows = emit(input);
  const Flow& flow = flow_of(input, rows);
  std::vector<Selected> columns = rows.keep(needed(*input));
  std::vector<size_t> keys;
  for (const Expr& key : relation.partition)
    if (windows != nullptr ? !bound_name(key, windows) : !flow.is_bound(key))
      keys.push_back(Pipeline::include(key, &columns));
  const std::optional<size_t> time = include_time(windows, &columns);
  if (!whole_.contains(&relation)) rows.select(&columns, relation.at);
  const auto is_bound = [&flow](const Expr& key) { return flow.is_bound(key); };
  if (!relation.is_live)
    states_[&relation] = "the first rows of each key";
  else if (flow.changes)
    note_unbounded_state(relation, "all rows", "a ranking of rows that change");
  else if (windows != nullptr || std::ranges::any_of(relation.partition, is_bound))
    states_[&relation] = kOpenWindows;
  else if (time_to_live(relation) && !keys.empty())
    add_expiry(relation, &rows);
  else
    states_[&relation] = "the first rows of every key, WITHOUT BOUND";
  if (windows != nullptr) open_window(*windows, time ? &columns[*time] : nullptr, &rows);
  add_key(keys, columns, relation, &rows);
  rows.add("top", TopArguments{order_items(relation.order, rows), relation.limit, relation.has_ties}, relation.at,
           absl::StrCat("ORDER BY ", wording_.of(relation.order), " LIMIT ", *relation.limit));
  if (windows == nullptr) return rows;
  rows.read_as(windows->window.start, rows::column_syntax({"window_start"}));
  rows.read_as(windows->window.end, rows::column_syntax({"window_end"}));
  rows.forget_names();
  return rows;
}

void Emitter::sort(const Relation& relation, Pipeline* rows) {
  if (flow_of(relation.input(), *rows).changes)
    return;  // They have no order. Lowering has replaced a sort that decides which rows remain.
  if (relation.is_live && builder_.has_live_source) return sort_by_event_time(relation, rows);
  states_[&relation] = "all rows";
  narrow(*relation.input(), rows);
  rows->add("sort", ListArguments{order_items(relation.order, *rows)}, relation.at,
            "ORDER BY " + wording_.of(relation.order));
}

// A window function without a partition emits its rows in its order, as the watermark passes them.
void Emitter::sort_by_event_time(const Relation& relation, Pipeline* rows) {
  const Expr& time = relation.order.at(0).value;
  if (!last_steps_.contains(&relation) || !(time.type.is_timestamp() || declared_delay(time)) ||
      !follows_event_order({.kind = Relation::Kind::kOver, .inputs = relation.inputs, .order = relation.order},
                           builder_))
    return builder_.fail(
        relation.at, needs_retractions("live input never ends, so only its event time can order the result",
                                       "begin the last ORDER BY with the timestamp of the rows, ascending; or omit it, "
                                       "and serve a materialized view, which clients can sort"));
  std::vector<Selected> columns = rows->keep(needed(*relation.input()));
  std::vector<size_t> order;
  for (const SortKey& key : relation.order) order.push_back(Pipeline::include(key.value, &columns));
  rows->select(&columns, relation.at);
  std::vector<rows::Syntax> ordered;
  const Call number{.id = builder_.new_column("row_number", types::kBigint).column, .function = "row_number"};
  OverArguments operands{
      .items = {{PreparedCall{&number}.over(order_keys(relation, order, columns, true, &ordered), columns, *rows),
                 rows->add_column(number.id)}},
      .options = {declared_delay(time)}};
  if (!flows_.at(relation.input().get()).is_time(time)) operands.options.idle_micros = idle_timeout(relation);
  states_[&relation] = "the rows that wait for the watermark";
  rows->add("set", std::move(operands), relation.at, "ORDER BY " + wording_.of(relation.order));
}

void Emitter::over(const Relation& relation, Pipeline* rows) {
  std::vector<Selected> columns = rows->keep(needed(*relation.input()));
  const std::vector<PreparedCall> calls = prepare_calls(relation, needed(relation), &columns);
  if (calls.empty()) return;
  const Flow& flow = flow_of(relation.input(), *rows);
  const auto is_bound = [&flow](const Expr& key) { return flow.is_bound(key); };
  const bool is_endless = relation.is_live && std::ranges::none_of(relation.partition, is_bound);
  const bool takes_any_order = flow.changes || (is_endless && !follows_event_order(relation, builder_));
  if (takes_any_order && builder_.facts(calls[0].call->id).seeds_random_values)
    builder_.fail(relation.at, "random() and uuid() are not supported on rows that change",
                  "derive the value from the row's key, as in hash(id) % 100 < 5, or md5(id)");
  if (relation.is_reversed)
    builder_.fail(relation.at, "ORDER BY proctime() DESC can only keep the last row of each key",
                  "write row_number() OVER (...) = 1 with the optimizer on, or order the rows by a column");
  states_[&relation] = !relation.is_live ? "all rows"
                       : !is_endless     ? kOpenWindows
                                         : "the frame, and the rows that wait for the watermark";
  if (relation.is_live && (takes_any_order || (is_endless && !relation.partition.empty())))
    note_unbounded_state(relation, takes_any_order ? "all rows" : "the frame of every key", "window functions");
  std::vector<size_t> keys, order;
  for (const Expr& key : relation.partition) keys.push_back(Pipeline::include(key, &columns));
  for (const SortKey& key : relation.order) order.push_back(Pipeline::include(key.value, &columns));
  rows->select(&columns, relation.at);
  add_key(keys, columns, relation, rows);
  std::vector<rows::Syntax> ordered;
  const std::vector<rows::OrderKey> ordering =
      order_keys(relation, order, columns, is_endless && !takes_any_order, &ordered);
  OverArguments operands{.takes_any_order = takes_any_order};
  for (const PreparedCall& each : calls)
    operands.items.push_back({each.over(ordering, columns, *rows), rows->add_column(each.call->id)});
  if (!takes_any_order && is_endless && !order.empty()) {
    operands.options.delay_micros = declared_delay(relation.order[0].value);
    if (!flow.is_time(relation.order[0].value)) operands.options.idle_micros = idle_timeout(relation);
  }
  rows->add("set", std::move(operands), relation.at,
            absl::StrCat(wording_.of(results_of(calls, builder_)), " OVER (", order.empty() ? "" : "ORDER BY ",
                         wording_.of(relation.order), ")"));
}
}  // namespace rs::sql
