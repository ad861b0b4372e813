// The stages that keep the state of a live job bounded: temporal joins, deduplication, and the time to live.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/change_lines.h"
#include "plan/syntax/compiled_stage.h"
#include "rows/expr/printer.h"
#include "sql/emit/emitter.h"
#include "sql/optimize/event_order.h"

namespace rs::sql {
namespace {
// For a verb that takes no operands.
StageSpec typed_stage(const std::string& verb, const std::string& arguments) {
  StageSpec stage{.kind = StageSpec::Kind::kVerb, .argv = {verb, arguments}};
  stage.arguments = arguments;
  stage.as_typed = true;
  return stage;
}
}  // namespace

std::optional<int64_t> Emitter::time_to_live(const Relation& relation) const {
  return relation.is_live && !relation.keeps_all_keys ? builder_.settings_at(relation.at).ttl_micros : std::nullopt;
}

std::optional<int64_t> Emitter::idle_timeout(const Relation& relation) const {
  return relation.is_live ? builder_.settings_at(relation.at).idle_micros : std::nullopt;
}

void Emitter::add_expiry(const Relation& relation, Pipeline* rows) {
  const std::string span = rows::duration_literal(time_to_live(relation).value());
  StageSpec stage = typed_stage("expire", span);
  stage.builtin = true;  // A program may have this name.
  rows->add(std::move(stage), relation.at, "state_ttl = '" + span + "'");
  states_[&relation] = "each key until it has had no row for " + span;
  expiring_.insert(&relation);
}

// True if the rows are the results of a stage whose keys expire, and leave with them.
bool Emitter::is_expiring(const Relation& relation) const {
  return expiring_.contains(&relation) || (relation.inputs.size() == 1 && is_expiring(*relation.input()));
}

void Emitter::note_unbounded_state(const Relation& relation, const std::string& state, const char* reason) {
  const auto is_bounded = [this](const RelationPtr& input) { return changes(*input) && is_expiring(*input); };
  if (std::ranges::all_of(relation.inputs, is_bounded)) {
    states_[&relation] = "the rows that have not expired";
    return;
  }
  states_[&relation] = state + ", WITHOUT BOUND";
  warn_of_unbounded_state(relation, reason);
}

void Emitter::warn_of_unbounded_state(const Relation& relation, const char* reason) {
  if (!time_to_live(relation)) return;
  const std::string place = wording_.script()->places_of({relation.at}).at(relation.at);
  const auto has_place = [&place](const std::string& known) {
    return known.ends_with(place + " can grow without bound");
  };
  if (std::ranges::none_of(warnings_, has_place))
    warnings_.push_back(
        absl::StrCat("state_ttl does not apply to ", reason, ", so the state at ", place, " can grow without bound"));
}

Pipeline Emitter::dedup(const Relation& relation) {
  Pipeline rows = emit(relation.input());
  const Flow& flow = flow_of(relation.input(), rows);
  if (flow.changes)  // Unless the order is reversed, the optimizer has relied on only_appends().
    builder_.fail(relation.at, needs_retractions("these rows change, so they have no order of arrival",
                                                 "order them by a column in place of proctime()"));
  std::vector<Selected> columns = rows.keep(needed(*relation.input()));
  std::vector<size_t> keys;
  for (const Expr& key : relation.partition.empty() ? std::vector{integer_expr(1)} : relation.partition)
    keys.push_back(Pipeline::include(key, &columns));
  const size_t time = relation.order.empty() ? 0 : Pipeline::include(relation.order[0].value, &columns);
  rows.select(&columns, relation.at);
  std::string arguments = relation.is_reversed ? "keep=last" : "keep=first";
  if (!relation.order.empty()) {
    const Expr& first = relation.order[0].value;
    const std::string span = rows::duration_literal(time_to_live(relation).value());
    arguments =
        absl::StrCat("within ", span, " of `", columns[time].name, "`",
                     time_options({.delay_micros = declared_delay(first),
                                   .idle_micros = flow.is_time(first) ? std::nullopt : idle_timeout(relation)}));
    states_[&relation] = "each key for " + span + " of event time";
  } else if (time_to_live(relation)) {
    add_expiry(relation, &rows);
  } else {
    states_[&relation] = relation.is_live ? "one row for every key, WITHOUT BOUND" : "one row for each key";
  }
  add_key(keys, columns, relation, &rows);
  rows.add(typed_stage("dedup", arguments), relation.at, "row_number() = 1");
  return rows;
}

Pipeline Emitter::temporal_join(const Relation& relation) {
  Pipeline left = emit(relation.inputs[0]), right = emit(relation.inputs[1]);
  const bool has_changing_events = flow_of(relation.inputs[0], left).changes;
  const bool has_changing_table = flow_of(relation.inputs[1], right).changes;
  JoinConditions split;
  for (const Expr& equality : relation.conditions) {
    RS_CHECK(equality.is_call("="), "the binder has left only equalities, whose left values come first");
    split.keys.emplace_back(equality.arguments[0], equality.arguments[1]);
  }
  convert_keys(relation, &split);
  if (split.keys.empty()) split.keys.emplace_back(integer_expr(1), integer_expr(1));
  JoinArguments operands{
      .type = type_of_verb(relation.join), .as_of = relation.as_of, .deletes = relation.has_deletions};
  states_[&relation] = has_changing_table ? "the rows of the table" : "all rows of the table, WITHOUT BOUND";
  if (relation.as_of == AsOf::kNow && has_changing_events)
    builder_.fail(relation.at, "AS OF proctime() cannot take rows that change on its left",
                  "write an ordinary JOIN, whose result follows the changes of both tables");
  if (has_versions(relation.as_of)) {
    const Expr &event_time = relation.order.at(0).value, &version_time = relation.order.at(1).value;
    split.keys.emplace_back(event_time, version_time);
    const bool has_other_time = is_other_time(event_time, relation.inputs[0], builder_);
    if (relation.must_append && has_changing_events)
      builder_.fail(relation.at, "FOR SYSTEM_TIME AS OF cannot take rows that change on its left",
                    "write an ASOF JOIN, whose result follows all changes");
    if (relation.must_append && has_other_time)
      builder_.fail(relation.at,
                    "AS OF needs the event time of the rows, and their table declares another column as that",
                    "name the column of WATERMARK, or write an ASOF JOIN, whose result can change");
    if (has_changing_events || has_changing_table || has_other_time) {
      operands.takes_any_order = has_other_time;
      note_unbounded_state(relation, "all rows of both inputs", "an ASOF JOIN whose result changes");
    } else {
      operands.options.delay_micros = std::max(declared_delay(event_time), declared_delay(version_time));
      operands.options.idle_micros = idle_timeout(relation);
      states_[&relation] = "the versions that later rows can need, and the rows that wait for the table";
    }
  }
  if (relation.inputs[1]->is_live && !(has_changing_table && is_expiring(*relation.inputs[1])))
    warn_of_unbounded_state(relation, "a temporal join, which keeps every key of its table");
  std::vector<Selected> of_left = left.keep(needed(*relation.inputs[0])),
                        of_right = right.keep(needed(*relation.inputs[1]));
  std::vector<std::pair<size_t, size_t>> places;
  for (const auto& [a, b] : split.keys)
    places.emplace_back(Pipeline::include(a, &of_left), Pipeline::include(b, &of_right));
  const size_t ends = relation.partition.empty() ? 0 : Pipeline::include(relation.partition[0], &of_right);
  if (relation.partition.size() > 1) of_right.push_back({.value = relation.partition[1], .name = kDeletionTimeColumn});
  left.select(&of_left, relation.at);
  right.select(&of_right, relation.at, left.names());
  for (const auto& [a, b] : places) operands.keys.push_back({StageWord{of_left[a].name}, StageWord{of_right[b].name}});
  if (has_versions(relation.as_of)) {
    operands.time = operands.keys.back();
    operands.keys.pop_back();
  }
  if (!relation.partition.empty()) operands.ends = StageWord{of_right[ends].name};
  left.link(compiled_stage("join", std::move(operands)), right, relation.at,
            absl::StrCat(absl::AsciiStrToUpper(join_name(relation.join)), " AS OF ",
                         relation.order.empty() ? "proctime()" : wording_.of(relation.order[0].value)));
  left.append_columns(right);
  return left;
}
}  // namespace rs::sql
