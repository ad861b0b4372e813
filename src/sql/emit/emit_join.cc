// Joins, and their bounds in time.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/rules.h"
#include "plan/syntax/compiled_stage.h"
#include "rows/expr/printer.h"
#include "sql/algebra/keys.h"
#include "sql/algebra/rewrites.h"
#include "sql/algebra/time_difference.h"
#include "sql/emit/emitter.h"
#include "sql/optimize/conditions.h"
#include "sql/optimize/event_order.h"
#include "sql/optimize/range_joins.h"

namespace rs::sql {
namespace {
// A cross join with more rows than this on one side is divided into kCrossJoinParts keys, so that it can spill.
constexpr double kLargestCrossJoinSide = 50'000;
constexpr int64_t kCrossJoinParts = 64;

bool has_one_row(const Relation& relation) {
  using enum Relation::Kind;
  if (relation.kind == kScan) return relation.scan->source->job == "range:1";
  if (relation.kind == kAggregate) return relation.outputs.empty();
  return (relation.kind == kProject || relation.kind == kFilter) && has_one_row(*relation.input());
}

// Its values may be of several types.
bool is_loose(const Expr& value) { return !value.type.is_final() && !value.is_call("collate"); }

Expr later_by(Expr time, int64_t micros) {
  if (micros <= 0) return time;
  return call_expr("+", types::kTimestampUtc,
                   {call_expr("cast_time", types::kTimestampUtc, {time}), interval_expr(micros)});
}

// What an inner join with weights can make of its conditions other than equalities. With kLimit, those are all the
// range, and nothing else uses one of the inputs.
enum class WeightedRange : uint8_t { kNone, kRange, kLimit };

// The join takes only the first conditions, so inequalities move ahead of others where no error depends on that.
WeightedRange find_weighted_range(const Relation& join, const ColumnSet& needed, std::vector<Expr>* conditions) {
  const ColumnSet left = columns_of(*join.inputs[0]), right = columns_of(*join.inputs[1]);
  const auto compares = [&](const Expr& each) { return inequality_of(each, left, right) && !uses_now(each); };
  std::stable_partition(conditions->begin(), std::ranges::find_if_not(*conditions, never_fails), compares);
  if (conditions->empty() || !compares(conditions->front())) return WeightedRange::kNone;
  const bool is_whole = conditions->size() == 1 || (conditions->size() == 2 && compares(conditions->back()) &&
                                                    encloses_range(*conditions, left, right));
  const bool uses_one_input = std::ranges::includes(left, needed) || std::ranges::includes(right, needed);
  return is_whole && uses_one_input ? WeightedRange::kLimit : WeightedRange::kRange;
}
}  // namespace

// `within` is symmetric. An inner join filters afterwards, and a left join moves one time to the middle of the range.
std::optional<Emitter::TimeBound> Emitter::bound_between(const Relation& join, const TimeTest& have_watermarks,
                                                         JoinConditions* split) const {
  for (const auto& [a, b] : split->keys)
    if (have_watermarks(a, b) && (join.join == JoinKind::kInner || split->others.empty()))
      return TimeBound{a, b, 0, declared_delay(a)};
  for (const TimeDifference& each : time_differences(split->others, columns_of(*join.inputs[0]))) {
    if (!join.is_live && !have_watermarks(each.left, each.right)) continue;
    if (is_other_time(each.left, join.inputs[0], builder_) || is_other_time(each.right, join.inputs[1], builder_))
      continue;
    const std::optional<int64_t> delay = declared_delay(declared_delay(each.left) ? each.left : each.right);
    if (join.join == JoinKind::kInner)
      return TimeBound{each.left, each.right, std::max(std::abs(*each.least), std::abs(*each.most)), delay};
    const bool is_exact = (*each.most - *each.least) % 2 == 0;  // Otherwise the conditions must still be tested.
    if (!is_exact && !builder_.rules->bounds_live_joins) continue;
    const int64_t middle = *each.least + (*each.most - *each.least) / 2;
    for (const Expr& condition : is_exact ? each.conditions : std::vector<Expr>()) std::erase(split->others, condition);
    return TimeBound{later_by(each.left, -middle), later_by(each.right, middle), *each.most - middle, delay};
  }
  return std::nullopt;
}

// A bound lets the rows of a table be late, so a declared time is paired only with a time that the query states.
// Between two times that the planner follows, no row is late.
std::optional<Emitter::TimeBound> Emitter::time_bound(const Relation& join, const Flow& left, const Flow& right,
                                                      JoinConditions* split) {
  if (join.inputs[0]->is_live != join.inputs[1]->is_live) return std::nullopt;
  const auto is_stated = [this](const Expr& time, const Flow& rows, const Relation& input) {
    return declared_delay(time) || (rows.is_time(time) && is_stated_time(time.column, input, join_times_));
  };
  const auto are_stated = [&](const Expr& a, const Expr& b) {
    return is_stated(a, left, *join.inputs[0]) && is_stated(b, right, *join.inputs[1]);
  };
  if (std::optional<TimeBound> bound = bound_between(join, are_stated, split)) {
    if (bound->left.is_column()) join_times_[&join] = bound->left.column;
    return bound;
  }
  return bound_between(
      join, [&](const Expr& a, const Expr& b) { return left.is_time(a) && right.is_time(b); }, split);
}

// The rows of one key must fit in memory, so a large side is spread by a hash, and the other is repeated for each part.
std::pair<Expr, Expr> Emitter::key_of_cross_join(const Relation& join, Pipeline* left, Pipeline* right) {
  const size_t large = join.join == JoinKind::kInner && join.inputs[1]->rows > join.inputs[0]->rows ? 1 : 0;
  const Relation &spread = *join.inputs[large], &repeated = *join.inputs[1 - large];
  if (spread.rows < kLargestCrossJoinSide || needed(spread).empty()) return {integer_expr(1), integer_expr(1)};
  Pipeline& copies = large == 0 ? *right : *left;
  const Expr part = builder_.new_column("part", types::kBigint);
  std::vector<Selected> columns = copies.keep(needed(repeated));
  columns.push_back({numbers_below(kCrossJoinParts), part.column});
  copies.select(&columns, join.at);
  copies.add("unnest", ListArguments{{{columns.back().column()}}}, join.at, "repeat the rows for CROSS JOIN");
  std::vector<Expr> values;
  for (const ColumnId id : needed(spread)) values.push_back(builder_.column(id));
  const Expr hash = call_expr("%", types::kBigint,
                              {call_expr("hash", types::kBigint, std::move(values)), integer_expr(kCrossJoinParts)});
  return large == 0 ? std::pair(hash, part) : std::pair(part, hash);
}

// The verbs would take a number whose thousands are separated for text, pair two cells that say NA, and tell a day from
// 24 hours.
Expr Emitter::join_key(const Expr& value) const {
  const Expr key = builder_.keys().missing_as_null(value);
  const bool has_days = builder_.rules->has_postgres_dialect && value.has_type(TypeKind::kInterval);
  return has_days || (value.is_column() && builder_.facts(value.column).has_mark) ? builder_.keys().match_key(key)
                                                                                  : key;
}

ColumnSet Emitter::convert_keys(const Relation& join, JoinConditions* split) const {
  const auto may_be_missing = [this](const Expr& key) {
    return key.is_column() && builder_.keys().missing_as_null(key) != key;
  };
  ColumnSet converted;
  for (auto& [a, b] : split->keys) {
    // Once NA is null in the smaller input, it matches nothing in the larger one.
    const Expr* const larger = join.inputs[0]->rows >= join.inputs[1]->rows ? &a : &b;
    const bool converts_one =
        !join.is_live && may_be_missing(a) && may_be_missing(b) && !builder_.facts(larger->column).has_mark;
    for (Expr* const key : {&a, &b}) {
      if (converts_one && key == larger) continue;
      if (may_be_missing(*key)) converted.insert(key->column);
      *key = join_key(*key);
    }
  }
  return converted;
}

std::string Emitter::join_words(const Relation& join) const {
  if (join.conditions.empty() && join.join == JoinKind::kInner) return "CROSS JOIN";
  return absl::AsciiStrToUpper(join_name(join.join)) + " ON " + wording_.of(all_of(join.conditions));
}

// Describes the state for EXPLAIN, and applies the time to live to the inputs that only append.
void Emitter::bound_state(const Relation& join, const std::optional<TimeBound>& bound, bool waits,
                          JoinArguments* operands) {
  const Relation &left = *join.inputs[0], &right = *join.inputs[1];
  if (bound && !changes(left) && !changes(right)) {
    states_[&join] = "the rows of the last " + rows::duration_literal(bound->within_micros);
  } else if (waits || !left.is_live || !right.is_live) {
    states_[&join] = waits ? "the matches, and the rows of the first input until the second ends"
                           : "the rows of each input until the other ends";
  } else if (time_to_live(join) && !bound && (!changes(left) || !changes(right))) {
    operands->expiry_micros = time_to_live(join);
    states_[&join] = "appended rows for " + rows::duration_literal(*operands->expiry_micros) +
                     (changes(left) || changes(right) ? ", and changing rows until they are deleted" : "");
  } else {
    note_unbounded_state(join, "all rows of both inputs", "a join of rows that change");
  }
}

Pipeline Emitter::join(const Relation& relation) {
  if (std::optional<Pipeline> rows = lookup(relation)) return *std::move(rows);
  Pipeline left = emit(relation.inputs[0]), right = emit(relation.inputs[1]);
  JoinConditions split =
      split_conditions(relation.conditions, columns_of(*relation.inputs[0]), columns_of(*relation.inputs[1]));
  const Flow &left_flow = flow_of(relation.inputs[0], left), &right_flow = flow_of(relation.inputs[1], right);
  const JoinType type = type_of_verb(relation.join);
  const bool is_inner = type == JoinType::kInner;
  const bool waits = !is_inner && builder_.may_wait_for_right(relation) && !(emits_pairs(type) && split.others.empty());
  const std::optional<TimeBound> bound = waits ? std::nullopt : time_bound(relation, left_flow, right_flow, &split);
  JoinArguments operands{.type = type};
  bound_state(relation, bound, waits, &operands);
  // Lowering leaves such a join only if only_appends() holds for both inputs, so the planner must agree.
  const bool decides_once = !is_inner && !waits && !(emits_pairs(type) && split.others.empty());
  if (decides_once && (left_flow.changes || right_flow.changes))
    builder_.fail(relation.at, needs_retractions("this join decides each row once, but the rows of an input change",
                                                 "write that input to a file or a stream in a job of its own"));
  RS_CHECK(!decides_once || bound || operands.expiry_micros || builder_.failed(),
           "lowering has left what the verb can do");
  const ColumnSet converted = convert_keys(relation, &split);
  // With a single row, an equality needs no key, and can then compare values of unknown type as it does elsewhere.
  if (!emits_unmatched(type) && !bound &&
      (has_one_row(*relation.inputs[0]) || (is_inner && has_one_row(*relation.inputs[1]))) &&
      std::ranges::any_of(split.keys, [](auto& key) { return is_loose(key.first) || is_loose(key.second); }))
    split = {.others = relation.conditions};
  const WeightedRange range =
      builder_.rules->joins_weighted_ranges && is_inner && !bound && (left_flow.changes || right_flow.changes)
          ? find_weighted_range(relation, needed(relation), &split.others)
          : WeightedRange::kNone;
  const bool sorts = builder_.rules->joins_ranges && !relation.is_live && !relation.has_changes &&
                     encloses_range(split.others, columns_of(*relation.inputs[0]), columns_of(*relation.inputs[1]));
  if (split.keys.empty() && (sorts || range != WeightedRange::kNone))
    split.keys.emplace_back(integer_expr(1), integer_expr(1));
  if (split.keys.empty()) split.keys = {key_of_cross_join(relation, &left, &right)};
  if (bound) split.keys.emplace_back(bound->left, bound->right);
  std::vector<Selected> of_left = left.keep(needed(*relation.inputs[0])),
                        of_right = right.keep(needed(*relation.inputs[1]));
  // Where only the key reads such a column, the join need not carry both.
  const ColumnSet compared = split.others.empty() ? ColumnSet() : columns_of(all_of(split.others));
  const auto is_unused = [&](const Selected& column) {
    return !relation.is_live && converted.contains(*column.id) && !needed(relation).contains(*column.id) &&
           !compared.contains(*column.id) && !bound;
  };
  std::erase_if(of_left, is_unused);
  std::erase_if(of_right, is_unused);
  std::vector<std::pair<size_t, size_t>> places;
  for (const auto& [a, b] : split.keys)
    places.emplace_back(Pipeline::include(a, &of_left), Pipeline::include(b, &of_right));
  left.select(&of_left, relation.at);
  right.select(&of_right, relation.at, left.names());
  for (const auto& [a, b] : places) operands.keys.push_back({StageWord{of_left[a].name}, StageWord{of_right[b].name}});
  if (bound) {
    operands.within_micros = bound->within_micros;
    operands.options = {bound->delay_micros, idle_timeout(relation)};
    operands.time = operands.keys.back();
    operands.keys.pop_back();
  } else {
    operands.stores_right =
        builder_.optimizes && !relation.is_live && relation.inputs[1]->rows <= relation.inputs[0]->rows;
  }
  const bool takes_condition = !is_inner || range == WeightedRange::kLimit;
  if (takes_condition && !split.others.empty()) operands.condition = left.syntax_of_pair(all_of(split.others), right);
  left.link(compiled_stage("join", std::move(operands)), right, relation.at, join_words(relation));
  if (emits_pairs(type)) left.append_columns(right);
  if (!takes_condition && !split.others.empty()) left.filter(all_of(split.others), relation.at);
  return left;
}
}  // namespace rs::sql
