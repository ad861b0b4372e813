#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "sql/algebra/keys.h"
#include "sql/algebra/time_difference.h"
#include "sql/optimize/conditions.h"
#include "sql/optimize/derived_keys.h"
#include "sql/optimize/event_order.h"
#include "sql/optimize/optimize.h"
#include "sql/optimize/range_joins.h"
#include "sql/optimize/reduce_groups.h"

namespace rs::sql {
namespace {
constexpr int64_t kWeekMicros = 604'800'000'000, kMostHops = 1000;

// True if the verb `window` can stand before this relation: it groups by a bound, and uses the bounds in no other way.
bool takes_window(Relation relation) {
  const bool groups = relation.kind == Relation::Kind::kAggregate || relation.kind == Relation::Kind::kTop;
  if (!groups || relation.input()->kind != Relation::Kind::kTimeWindow) return false;
  const RelationPtr windows = relation.input();
  const ColumnSet bounds = {windows->window.start, windows->window.end};
  const auto is_bound = [&](const Expr& key) { return key.is_column() && bounds.contains(key.column); };
  const auto is_end = [&](const Expr& key) { return key.is_column() && key.column == windows->window.end; };
  if (windows->window.kind == TimeWindow::Kind::kCumulate && std::ranges::none_of(relation.partition, is_end) &&
      std::ranges::none_of(relation.outputs, is_end, &Output::value))
    return false;
  const size_t keys = std::erase_if(relation.partition, is_bound) +
                      std::erase_if(relation.outputs, [&](const Output& key) { return is_bound(key.value); });
  bool uses_bounds = false;
  for_each_expr(&relation, [&](const Expr* value) { uses_bounds |= uses_any(*value, bounds); });
  for (const Output& key : relation.outputs) relation.partition.push_back(key.value);
  return keys > 0 && !uses_bounds &&
         (windows->partition.empty() || std::ranges::is_permutation(windows->partition, relation.partition));
}

class Lowering {
 public:
  Lowering(const std::vector<RelationPtr>& roots, PlanBuilder* builder)
      : consumers_(count_consumers(roots)), builder_(*builder) {}

  RelationPtr lower(const RelationPtr& relation) {
    if (builder_.failed()) return relation;
    if (!done_.contains(relation)) done_.emplace(relation, lower_once(*relation));
    return done_.at(relation);
  }

 private:
  Relation with_lowered_inputs(Relation relation) {
    for (RelationPtr& input : relation.inputs) input = lower(input);
    return relation;
  }

  // Moves a time window above the filters, joins and unnests that do not use its bounds.
  RelationPtr with_window_last(const RelationPtr& relation) {
    const bool is_join = relation->kind == Relation::Kind::kJoin;
    const bool is_unnest = relation->kind == Relation::Kind::kUnnest;
    if (!relation->has_windows || (!relation->is_join() && !is_unnest && relation->kind != Relation::Kind::kFilter))
      return relation;
    std::vector<Expr> values = is_unnest ? std::vector{relation->outputs.at(0).value} : relation->conditions;
    for (const SortKey& time : relation->order) values.push_back(time.value);
    const Expr used = all_of(std::move(values));
    for (size_t side = 0; side < (is_join && relation->join == JoinKind::kInner ? 2 : 1) && !builder_.failed();
         ++side) {
      const RelationPtr windows = with_window_last(relation->inputs[side]);
      if (windows->kind != Relation::Kind::kTimeWindow || !builder_.spend(1, relation->at) ||
          uses_any(used, {windows->window.start, windows->window.end}))
        continue;
      std::vector<RelationPtr> inputs = relation->inputs;
      inputs[side] = windows->input();
      return builder_.with_inputs(*windows, {builder_.with_inputs(*relation, std::move(inputs))});
    }
    return relation;
  }

  bool is_shared(const Relation& relation) const {
    const auto found = consumers_.find(&relation);
    return found != consumers_.end() && found->second > 1;
  }

  // Returns a copy if the relation has only some rows and columns of a small columnar file, and otherwise null.
  RelationPtr copy_of_small_table(const Relation& table) {
    using enum Relation::Kind;
    if (table.kind == kScan)
      return table.scan->source->is_reread && table.scan->source->read_lookup ? builder_.make(table) : nullptr;
    const RelationPtr input =
        table.kind == kFilter || table.kind == kProject ? copy_of_small_table(*table.input()) : nullptr;
    return input != nullptr ? builder_.with_inputs(table, {input}) : nullptr;
  }

  // Returns the two inputs of a union, each with the projections that follow the union.
  std::vector<RelationPtr> branches_of(const Relation& relation) {
    if (is_shared(relation)) return {};
    if (relation.kind == Relation::Kind::kUnion) return relation.inputs;
    if (relation.kind != Relation::Kind::kProject) return {};
    std::vector<RelationPtr> branches = branches_of(*relation.input());
    for (RelationPtr& branch : branches) branch = builder_.with_inputs(relation, {branch});
    return branches;
  }

  // A join that keeps few rows of a union is made in each branch, where it can become a lookup in the source's tasks.
  RelationPtr joined_in_branches(const Relation& join) {
    constexpr int kMostCopies = 8;  // A copy that becomes no lookup is a further input of the job.
    if (join.kind != Relation::Kind::kJoin || join.join != JoinKind::kInner || !builder_.optimizes ||
        builder_.has_live_source || join.is_live || join.has_changes || join.has_windows ||
        table_copies_ == kMostCopies)
      return nullptr;
    const RelationPtr& table = join.inputs[1];
    const RelationPtr copy = table->rows < table->table_rows / 2 ? copy_of_small_table(*table) : nullptr;
    const std::vector<RelationPtr> branches =
        copy != nullptr ? branches_of(*join.inputs[0]) : std::vector<RelationPtr>();
    if (branches.empty()) return nullptr;
    ++table_copies_;
    return builder_.unite(builder_.with_inputs(join, {branches[0], table}),
                          builder_.with_inputs(join, {branches[1], copy}), join.at);
  }

  RelationPtr lower_once(const Relation& original) {
    if (const RelationPtr united = joined_in_branches(original)) return lower(united);
    if (original.kind == Relation::Kind::kAggregate || original.kind == Relation::Kind::kTop) {
      Relation groups = original;
      groups.inputs = {with_window_last(original.input())};
      if (takes_window(groups) && !has_other_time(*groups.input(), builder_))
        return builder_.with_inputs(groups, {builder_.make(with_lowered_inputs(*groups.input()))});
    }
    const bool may_reduce = original.kind == Relation::Kind::kJoin && builder_.optimizes;
    Relation relation = with_lowered_inputs(may_reduce ? with_fewer_groups(original, consumers_, &builder_) : original);
    if (relation.kind == Relation::Kind::kTimeWindow) return compute_bounds(relation);
    if (relation.kind != Relation::Kind::kJoin) return builder_.make(relation);
    if (relation.join == JoinKind::kInner) return with_fewer_pairs(builder_.make(relation));
    const RelationPtr left = relation.inputs[0], right = relation.inputs[1];
    const JoinConditions split = split_conditions(relation.conditions, columns_of(*left), columns_of(*right));
    if (relation.join == JoinKind::kLeft && right->is_live &&
        (split.others.empty() || is_bounded_in_time(relation, split)))
      return builder_.make(relation);
    if (tests_live_matches(relation)) return builder_.make(relation);
    if (builder_.may_wait_for_right(relation) && suits_verb(relation, split))
      return split.others.empty() ? builder_.make(relation) : with_fewer_pairs(builder_.make(relation));
    if (const RelationPtr tested = join_with_extremes(relation, split, &builder_))
      return builder_.make(with_fewer_groups(*tested, {{tested->inputs[1].get(), 1}}, &builder_));
    if (!uses_only(all_of(split.others), columns_of(*left))) return join_through_domain(relation);
    return join_on_keys(relation, split);
  }

  // True if the verb can decide each row of a semi, anti or left join of live inputs, and then forget it.
  bool tests_live_matches(const Relation& join) const {
    const bool expires = join.join == JoinKind::kSemi && builder_.settings_at(join.at).ttl_micros &&
                         join.inputs[0]->is_live && join.inputs[1]->is_live;
    return (expires || (builder_.rules->bounds_live_joins && has_span_of_time(join, builder_))) &&
           only_appends(join.inputs[0], builder_) && only_appends(join.inputs[1], builder_);
  }

  // Where keys repeat often, it pays to remove the repetitions before the join.
  bool suits_verb(const Relation& join, const JoinConditions& split) {
    constexpr double kMostPairsPerRow = 32, kMostRowsPerKey = 16;
    if (split.keys.empty()) return false;
    const RelationPtr &left = join.inputs[0], &right = join.inputs[1];
    std::vector<Expr> equalities;
    std::vector<Output> keys;
    for (const auto& [of_left, of_right] : split.keys) {
      equalities.push_back(test_expr("=", {of_left, of_right}));
      builder_.define(of_right, &keys);
    }
    if (split.others.empty())
      return join.join == JoinKind::kLeft || right->rows <= left->rows ||
             right->rows <= kMostRowsPerKey * builder_.aggregate(right, std::move(keys), {}, join.at)->rows;
    if (!encloses_range(split.others, columns_of(*left), columns_of(*right)) && repeats_tested_values(join, split))
      return false;
    return builder_.join(JoinKind::kInner, left, right, std::move(equalities), join.at)->rows <=
           kMostPairsPerRow * (left->rows + right->rows);
  }

  // The estimates do not show one frequent key. Its pairs are then far fewer after the repetitions have been removed.
  bool repeats_tested_values(const Relation& join, const JoinConditions& split) {
    constexpr double kMostRowsPerValue = 8;
    const RelationPtr& left = join.inputs[0];
    const ColumnSet of_left = columns_of(*left);
    std::vector<Output> tested;
    for (const ColumnId id : columns_of(all_of(split.others)))
      if (of_left.contains(id)) builder_.define(builder_.column(id), &tested);
    return tested.empty() ||
           left->rows > kMostRowsPerValue * builder_.aggregate(left, std::move(tested), {}, join.at)->rows;
  }

  // The conditions of a live join stay as they are, because they may bound its state.
  RelationPtr with_fewer_pairs(const RelationPtr& join) {
    const bool applies = builder_.rules->joins_ranges && builder_.optimizes && !join->is_live && !join->has_changes &&
                         !join->has_windows;
    return applies ? with_ranges(*join, &builder_) : join;
  }

  // True if `within` can replace all conditions other than the equalities. It is symmetric around a whole microsecond.
  bool is_bounded_in_time(const Relation& join, const JoinConditions& split) const {
    const std::vector<TimeDifference> differences = time_differences(split.others, columns_of(*join.inputs[0]));
    return join.inputs[0]->is_live && differences.size() == 1 &&
           differences[0].conditions.size() == split.others.size() &&
           (differences[0].most.value() - differences[0].least.value()) % 2 == 0 &&
           !is_other_time(differences[0].left, join.inputs[0], builder_) &&
           !is_other_time(differences[0].right, join.inputs[1], builder_);
  }

  // The right input is reduced to its distinct keys, unless the join is a left one.
  RelationPtr join_on_keys(const Relation& join, JoinConditions split) {
    const RelationPtr& left = join.inputs[0];
    RelationPtr right = join.inputs[1];
    // A row that fails a condition of its own gets a null key, which matches nothing.
    if (!split.others.empty()) {
      std::vector<Output> constant;
      split.keys.emplace_back(only_if(all_of(split.others), integer_expr(1)),
                              builder_.define(integer_expr(1), &constant));
      right = builder_.extend(right, std::move(constant));
    }
    std::vector<Output> keys;
    std::vector<Expr> conditions;
    for (auto& [of_left, of_right] : split.keys) {
      if (join.join != JoinKind::kLeft) of_right = builder_.define_match_key(of_right, &keys);
      conditions.push_back(test_expr("=", {of_left, of_right}));
    }
    if (join.join == JoinKind::kLeft) return builder_.join(JoinKind::kLeft, left, right, conditions, join.at);
    if (keys.empty()) builder_.define(integer_expr(1), &keys);
    // A distinct key that expires would bring back the left rows that it has matched.
    if (join.join == JoinKind::kAnti && right->is_live && builder_.settings_at(join.at).ttl_micros)
      return test_existence(join, builder_.project(right, std::move(keys)), std::move(conditions));
    return test_existence(join, builder_.aggregate(right, std::move(keys), {}, join.at), std::move(conditions));
  }

  // The matches are found by an inner join with the distinct values that the condition takes from the left input.
  RelationPtr join_through_domain(const Relation& join) {
    const RelationPtr& left = join.inputs[0];
    ColumnSet used = columns_of(all_of(join.conditions));
    for (const ColumnId id : columns_of(*join.inputs[1])) used.erase(id);
    const Domain domain = builder_.domain(left, used, join.at);
    std::vector<RelationPtr> tables = {join.inputs[1], domain.relation};
    std::vector<Expr> conditions = conjuncts_of(substituted(all_of(join.conditions), domain.columns));
    unnest_searched_lists(&tables, &conditions, &builder_);
    const RelationPtr pairs =
        with_fewer_pairs(builder_.join(JoinKind::kInner, tables[0], tables[1], std::move(conditions), join.at));
    if (join.join == JoinKind::kLeft)
      return builder_.join(JoinKind::kLeft, left, pairs, match_pairs(join, domain.columns), join.at);
    std::vector<Output> keys;
    Substitution matched;
    for (const auto& [id, copy] : domain.columns) matched[id] = builder_.define(copy, &keys);
    if (keys.empty()) builder_.define(integer_expr(1), &keys);
    return test_existence(join, builder_.aggregate(pairs, std::move(keys), {}, join.at), match_pairs(join, matched));
  }

  // An integer that the conditions of the join require needs no key in which null equals null.
  std::vector<Expr> match_pairs(const Relation& join, const Substitution& copies) const {
    std::vector<Expr> conditions;
    for (const auto& [id, copy] : copies) {
      const auto requires_value = [column = id](const Expr& condition) { return rejects_nulls(condition, {column}); };
      const bool is_plain = builder_.rules->uses_statistics && !join.is_live && copy.type.is_integer() &&
                            copy.type.is_final() && std::ranges::any_of(join.conditions, requires_value);
      conditions.push_back(is_plain ? test_expr("=", {builder_.column(id), copy})
                                    : builder_.match_domain({{id, copy}})[0]);
    }
    return conditions;
  }

  // In a semi join, each left row has at most one match in `distinct`.
  RelationPtr test_existence(const Relation& join, const RelationPtr& distinct, std::vector<Expr> conditions) {
    if (builder_.may_wait_for_right(join))
      return builder_.join(join.join, join.inputs[0], distinct, std::move(conditions), join.at);
    if (join.join == JoinKind::kSemi)
      return builder_.join(JoinKind::kInner, join.inputs[0], distinct, std::move(conditions), join.at);
    std::vector<Output> marks;
    const Expr found = builder_.define(boolean_expr(true), &marks, "found");
    const RelationPtr pairs = builder_.join(JoinKind::kLeft, join.inputs[0], builder_.extend(distinct, marks),
                                            std::move(conditions), join.at);
    return builder_.filter(pairs, {test_expr("is_null", {found})});
  }

  // Without an aggregate, the bounds of fixed windows are arithmetic on the time.
  RelationPtr compute_bounds(const Relation& windows) {
    const TimeWindow& window = windows.window;
    const bool is_plain = std::ranges::all_of(window.options, [](auto& each) {
      return each.first == "delay" || each.first == "idle" || (each.first == "emit" && each.second == "changes");
    });
    if (window.kind == TimeWindow::Kind::kSession || windows.order.empty() || !is_plain || window.step_micros == 0 ||
        window.size_micros == 0 || window.size_micros / window.step_micros > kMostHops) {
      if (has_other_time(windows, builder_))
        builder_.fail(windows.at, "this kind of window needs event time, and the table declares another column as that",
                      "use the column of WATERMARK, or say how far this one is out of order: delay => '1h'");
      builder_.fail(windows.at, "this kind of window is only supported right before GROUP BY window_start, window_end",
                    "group by the bounds, and by the keys of PARTITION BY; use the bounds elsewhere only after that");
      return windows.input();
    }
    const auto time_call = [](const char* function, std::vector<Expr> arguments) {
      return call_expr(function, types::kTimestampUtc, std::move(arguments));
    };
    const Expr time = time_call("cast_time", {windows.order[0].value}), step = interval_expr(window.step_micros);
    const bool is_cumulative = window.kind == TimeWindow::Kind::kCumulate;
    const int64_t period = is_cumulative ? window.size_micros : window.step_micros;
    const char* const origin = period % kWeekMicros == 0 ? "1970-01-05" : "1970-01-01";
    Expr start = time_call("time_bucket", {interval_expr(period), time, time_call("cast_time", {text_expr(origin)})});
    Expr length = interval_expr(window.size_micros);
    RelationPtr rows = windows.input();
    if (window.size_micros > window.step_micros) {
      const Expr hop = builder_.new_column("hop", types::kBigint);
      const Expr hops = numbers_below((window.size_micros - 1) / window.step_micros + 1);
      rows = builder_.make({.kind = Relation::Kind::kUnnest, .inputs = {rows}, .outputs = {{hop.column, hops}}});
      Expr& shortened = is_cumulative ? length : start;
      shortened = call_expr("-", shortened.type, {shortened, call_expr("*", types::kDuration, {hop, step})});
    }
    const Expr end = time_call("+", {start, length});
    if (is_cumulative || window.size_micros % window.step_micros != 0)
      rows = builder_.filter(rows, {test_expr("<", {time, end})});
    return builder_.extend(rows, {{window.start, start}, {window.end, end}});
  }

  const std::map<const Relation*, int> consumers_;
  PlanBuilder& builder_;
  std::map<RelationPtr, RelationPtr> done_;
  int table_copies_ = 0;
};
}  // namespace

void lower(std::vector<RelationPtr>* roots, PlanBuilder* builder) {
  const std::vector<RelationPtr> originals = *roots;
  Lowering lowering(originals, builder);
  for (RelationPtr& root : *roots) root = lowering.lower(root);
  RS_CHECK(std::ranges::count(*roots, nullptr) == 0, "every result has a plan");
}
}  // namespace rs::sql
