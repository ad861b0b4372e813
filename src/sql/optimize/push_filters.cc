#include <algorithm>
#include <ranges>
#include <span>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/check.h"
#include "base/rules.h"
#include "sql/optimize/conditions.h"
#include "sql/optimize/derived_keys.h"
#include "sql/optimize/event_order.h"
#include "sql/optimize/join_order.h"
#include "sql/optimize/optimize.h"
#include "sql/optimize/self_join.h"

namespace rs::sql {
namespace {
using Conditions = std::vector<Expr>;
using RelationKind = Relation::Kind;
constexpr size_t kLargestMovedCondition = 40;  // In nodes that substitution may add.
constexpr size_t kCostlyExpression = 8;        // In nodes.
constexpr uint64_t kMostTopRows = 10'000;      // A larger limit sorts, because the rows of one key stay in memory.

// Removes the conditions for which `wanted` is true, and returns them.
template <class Predicate>
Conditions take_conditions(Conditions* conditions, const Predicate& wanted) {
  Conditions taken, kept;
  for (Expr& condition : *conditions) (wanted(condition) ? taken : kept).push_back(std::move(condition));
  *conditions = std::move(kept);
  return taken;
}

Conditions take_within(Conditions* conditions, const ColumnSet& columns) {
  return take_conditions(conditions, [&](const Expr& condition) { return uses_only(condition, columns); });
}

// The same for an input of a join. In a live job, only live rows can be filtered by now().
Conditions take_for_input(Conditions* conditions, const Relation& input, bool is_join_live) {
  const ColumnSet columns = columns_of(input);
  return take_conditions(conditions, [&](const Expr& condition) {
    return uses_only(condition, columns) && (input.is_live || !is_join_live || !uses_now(condition));
  });
}

// The same for conditions that can be expressed in the input of a relation with these outputs.
Conditions take_below(Conditions* conditions, const std::vector<Output>& outputs) {
  const Substitution definitions = definitions_of(outputs);
  ColumnSet defined;
  for (const Output& output : outputs) defined.insert(output.id);
  Conditions moved = take_conditions(conditions, [&](const Expr& condition) {
    return uses_only(condition, defined) &&
           size_of(substituted(condition, definitions)) <= size_of(condition) + kLargestMovedCondition;
  });
  for (Expr& condition : moved) condition = substituted(condition, definitions);
  return moved;
}

bool is_stateless_scan(const Relation& relation) {
  if (relation.kind != RelationKind::kFilter && relation.kind != RelationKind::kProject)
    return relation.kind == RelationKind::kScan;
  return is_stateless_scan(*relation.input());
}

// Returns N if the condition keeps exactly the numbers from 1 to N.
std::optional<uint64_t> highest_number(const Expr& condition, ColumnId number) {
  if (condition.arguments.size() != 2 || condition.arguments[0] != column_expr(number, types::kBigint))
    return std::nullopt;
  uint64_t bound = 0;
  if (!condition.arguments[1].is_literal() || !absl::SimpleAtoi(condition.arguments[1].text, &bound))
    return std::nullopt;
  if (condition.is_call("<"))
    bound -= 1;
  else if (!condition.is_call("<=") && !(condition.is_call("=") && bound == 1))
    return std::nullopt;
  return bound >= 1 && bound <= kMostTopRows ? std::optional(bound) : std::nullopt;
}

class FilterPusher {
 public:
  // For each shared relation, the conditions of each of its consumers.
  using Demands = std::map<const Relation*, std::vector<Conditions>>;

  // A shared relation need only have the rows that one of its consumers in `known` wants.
  FilterPusher(const std::vector<RelationPtr>& roots, Demands known, PlanBuilder* builder)
      : consumers_(count_consumers(roots)), known_(std::move(known)), builder_(*builder) {}
  const Demands& demands() const { return demands_; }

  // Returns the rows of `relation` that meet the conditions.
  RelationPtr push(const RelationPtr& relation, Conditions conditions) {
    if (builder_.failed()) return relation;
    if (!is_shared(*relation)) return push_into(*relation, std::move(conditions));
    if (reorders(*relation)) demands_[relation.get()].push_back(conditions);
    if (!shared_.contains(relation.get())) {
      const auto known = known_.find(relation.get());
      shared_[relation.get()] =
          push_into(*relation, known == known_.end() ? Conditions() : shared_conditions(known->second));
    }
    return builder_.filter(shared_[relation.get()], std::move(conditions));
  }

 private:
  // The tables and conditions of adjacent inner joins, and the other joins among them.
  struct JoinGraph {
    std::vector<RelationPtr> tables = {};
    Conditions conditions = {};
    std::vector<const Relation*> semi_joins = {};
    // These left and anti joins follow the inner ones, from the last to the first. They add `postponed_columns`.
    std::vector<const Relation*> postponed_joins = {};
    ColumnSet postponed_columns = {};
    double largest_table = 0;
  };

  bool reorders(const Relation& relation) const {
    return builder_.rules->uses_statistics && builder_.optimizes && !builder_.has_live_source &&
           !builder_.emits_changes && !relation.has_changes && !relation.has_windows;
  }

  // Each consumer repeats the row stages of a source anyway, so each gets its own filters there.
  bool is_shared(const Relation& relation) const {
    const auto found = consumers_.find(&relation);  // A relation that a rewrite has made is not listed.
    return found != consumers_.end() && found->second > 1 && !is_stateless_scan(relation);
  }

  RelationPtr push_into(const Relation& relation, Conditions conditions) {
    using enum Relation::Kind;
    if (relation.kind == kScan) return builder_.filter(builder_.make(relation), std::move(conditions));
    if (!builder_.optimizes) return as_written(relation);
    if (relation.kind == kJoin) return push_into_join(relation, std::move(conditions));
    if (relation.kind == kTemporalJoin) {  // A filter of the table would let an older version take a newer one's place.
      const Conditions of_events =
          take_conditions(&conditions, [columns = columns_of(*relation.input())](const Expr& each) {
            return uses_only(each, columns) && !uses_now(each);
          });
      return builder_.filter(
          builder_.with_inputs(relation, {push(relation.input(), of_events), push(relation.inputs[1], {})}),
          std::move(conditions));
    }
    if (relation.kind == kFilter) {
      Conditions all = factored_conjuncts(all_of(relation.conditions));
      all.insert(all.end(), conditions.begin(), conditions.end());
      return push(relation.input(), std::move(all));
    }
    if (relation.kind == kUnion) return push_into_union(relation, conditions);
    Relation copy = relation;
    Conditions below;
    if (relation.kind == kProject || (relation.kind == kAggregate && !groups_by_window(relation)))
      below = relation.outputs.empty() ? Conditions() : take_below(&conditions, relation.outputs);
    if (relation.kind == kSort || relation.kind == kUnnest || relation.kind == kTimeWindow)
      below = take_within(&conditions, columns_of(*relation.input()));
    copy.inputs = {push(relation.input(), std::move(below))};
    if (relation.kind == kProject && !is_shared(*relation.input())) compute_once(&copy);
    if (relation.kind == kAggregate) skip_renaming(relation, &copy);
    if (relation.kind == kLimit && copy.input()->is_live && relation.limit != 0)
      if (const RelationPtr ranked = rank_live_rows(copy)) return builder_.filter(ranked, std::move(conditions));
    if (relation.kind == kLimit) limit_sorted_rows(relation, &copy);
    copy.is_live = copy.input()->is_live;
    if (relation.kind == kOver) keep_top_rows(&copy, &conditions);
    return builder_.filter(builder_.make(std::move(copy)), std::move(conditions));
  }

  // A live input of which no row can pass is dropped, because it would hold the watermark back until it is idle.
  RelationPtr push_into_union(const Relation& both, const Conditions& conditions) {
    for (const size_t side : {0, 1}) {
      const ColumnSet nulls = null_outputs(*both.inputs[side]);
      const auto rejects = [&nulls](const Expr& each) { return !nulls.empty() && rejects_nulls(each, nulls); };
      const RelationPtr& other = both.inputs[1 - side];
      if (builder_.rules->bounds_live_joins && other->is_live && std::ranges::any_of(conditions, rejects))
        return push(other, conditions);
    }
    return builder_.with_inputs(both, {push(both.inputs[0], conditions), push(both.inputs[1], conditions)});
  }

  // Leaves each filter and join in its place. Time windows and limits of live rows cannot run without their rewrites.
  RelationPtr as_written(const Relation& relation) {
    Relation copy = relation;
    for (RelationPtr& input : copy.inputs) input = push(input, {});
    // The binder has made the ON of an inner join a filter of all pairs.
    const RelationPtr pairs = copy.input();
    if (relation.kind == RelationKind::kFilter && pairs->kind == RelationKind::kJoin &&
        pairs->join == JoinKind::kInner && pairs->conditions.empty() && !is_shared(*relation.input()))
      return builder_.join(JoinKind::kInner, pairs->inputs[0], pairs->inputs[1],
                           conjuncts_of(all_of(relation.conditions)), pairs->at);
    if (relation.kind == RelationKind::kAggregate) skip_renaming(relation, &copy);
    if (relation.kind == RelationKind::kLimit && copy.input()->is_live && relation.limit != 0)
      if (const RelationPtr ranked = rank_live_rows(copy)) return ranked;
    return builder_.make(std::move(copy));
  }

  // If the last condition of a filter tests a costly result of the projection after it, that is computed before both.
  void compute_once(Relation* projection) {
    const RelationPtr filter = projection->input();
    constexpr std::string_view kTests[] = {"=", "!=", "<", "<=", ">", ">=", "in", "like"};
    if (filter->kind != RelationKind::kFilter || filter->conditions.back().is_literal() ||
        std::ranges::count(kTests, std::string_view(filter->conditions.back().text)) == 0)
      return;
    Conditions earlier = filter->conditions;
    Expr last = std::move(earlier.back());
    earlier.pop_back();
    Expr& tested = last.arguments[0];
    Expr& operand = tested.is_call("||")        ? tested.arguments[1]
                    : tested.is_call("collate") ? tested.arguments[0]
                                                : tested;
    const auto same = std::ranges::find(projection->outputs, operand, &Output::value);
    if (same == projection->outputs.end() || size_of(operand) < kCostlyExpression) return;
    std::vector<Output> computed;
    same->value = operand = builder_.define(operand, &computed);
    projection->inputs = {builder_.filter(
        builder_.extend(builder_.filter(filter->input(), std::move(earlier)), std::move(computed)), {last})};
  }

  bool is_window_bound(const Expr& key) const { return key.is_column() && builder_.facts(key.column).bounds; }
  bool groups_by_window(const Relation& aggregate) const {
    return std::ranges::any_of(aggregate.outputs, [this](const Output& key) { return is_window_bound(key.value); });
  }

  // This brings an aggregate next to the time window of a subquery or a view.
  void skip_renaming(const Relation& original, Relation* aggregate) {
    if (!groups_by_window(original)) return;
    for (RelationPtr input = aggregate->input(); input->kind == RelationKind::kProject; input = input->input()) {
      const Substitution definitions = definitions_of(input->outputs);
      size_t size = 0;
      for_each_expr(aggregate, [&](Expr* value) {
        *value = substituted(*value, definitions);
        size += size_of(*value);
      });
      aggregate->inputs = input->inputs;
      if (!builder_.spend(size, original.at)) return;
    }
  }

  // Live rows cannot be sorted, so a limit after a sort selects them by their ranks. Without a sort, it returns null.
  RelationPtr rank_live_rows(const Relation& limit) {
    RS_CHECK(limit.kind == RelationKind::kLimit && limit.limit != 0, "some rows are selected");
    RelationPtr sort = limit.input();
    std::vector<RelationPtr> steps;
    for (; sort->kind == RelationKind::kProject || sort->kind == RelationKind::kFilter; sort = sort->input())
      steps.push_back(sort);
    if (sort->kind != RelationKind::kSort) return nullptr;
    const bool has_filter = std::ranges::count(steps, RelationKind::kFilter, &Relation::kind) > 0;
    if (has_filter)
      builder_.fail(limit.at, "on live input, LIMIT cannot follow the ORDER BY of a filtered subquery",
                    "write ORDER BY right before LIMIT");
    Relation ranking{.kind = RelationKind::kTop, .at = sort->at, .inputs = sort->inputs, .order = sort->order};
    const bool is_short = limit.limit && *limit.limit + limit.offset <= kMostTopRows && !sort->has_windows;
    if (is_short) ranking.limit = *limit.limit + limit.offset;
    if (is_short) ranking.inputs = {builder_.make(ranking)};
    RelationPtr rows =
        is_short && limit.offset == 0 ? ranking.input() : builder_.slice(ranking, limit.offset, limit.limit);
    for (const RelationPtr& step : std::views::reverse(steps)) rows = builder_.with_inputs(*step, {rows});
    return rows;
  }

  // After a window, the verb `top` ranks each window by itself.
  void limit_sorted_rows(const Relation& original, Relation* limit) {
    const RelationPtr sort = limit->input();
    if (sort->kind != RelationKind::kSort || is_shared(*original.input()) || sort->has_windows) return;
    if (limit->limit.value_or(0) == 0 || *limit->limit + limit->offset > kMostTopRows) return;
    const Relation top{.kind = RelationKind::kTop,
                       .at = sort->at,
                       .inputs = sort->inputs,
                       .order = sort->order,
                       .limit = *limit->limit + limit->offset};
    if (limit->offset == 0)
      *limit = top;
    else
      limit->inputs = {builder_.make(top)};
  }

  // If only the first rows of each partition are wanted, the others need not be kept or numbered.
  void keep_top_rows(Relation* over, Conditions* conditions) {
    if (over->calls.size() != 1 || keep_first_rows(over, conditions) || over->order.empty()) return;
    const Call& call = over->calls[0];
    const bool ranks_windows = std::ranges::any_of(over->partition, [this](const Expr& key) {
      return key.is_column() &&
             builder_.facts(key.column).bounds.value_or(TimeWindow::Kind::kSession) != TimeWindow::Kind::kSession;
    });
    if (call.function != "row_number" && call.function != "rank") return;
    const bool streams = over->is_live && follows_event_order(*over, builder_) &&
                         (!builder_.settings_at(over->at).ttl_micros || has_certain_time(*over));
    if (!ranks_windows && (over->has_windows || streams)) return;
    const auto bound =
        std::ranges::find_if(*conditions, [&](auto& each) { return highest_number(each, call.id).has_value(); });
    if (bound == conditions->end()) return;
    over->inputs = {builder_.make({.kind = RelationKind::kTop,
                                   .at = over->at,
                                   .inputs = over->inputs,
                                   .partition = over->partition,
                                   .order = over->order,
                                   .limit = highest_number(*bound, call.id),
                                   .has_ties = call.function == "rank"})};
    conditions->erase(bound);
    if (over->is_live && over->input()->limit == 1 && builder_.rules->bounds_live_joins)
      *over = *builder_.extend(over->input(), {{call.id, integer_expr(1)}});
  }

  // A sampled number may be a price as well as a time.
  bool has_certain_time(const Relation& over) const {
    const Expr& first = over.order.at(0).value;
    return first.type.is_timestamp() || (first.is_column() && builder_.facts(first.column).delay_micros);
  }

  // Only a deduplication can forget its keys, or keep the row that came last.
  bool keep_first_rows(Relation* over, Conditions* conditions) {
    const ColumnId number = over->calls[0].id;
    const auto bound = std::ranges::find_if(*conditions, [&](auto& each) { return highest_number(each, number) == 1; });
    if (over->calls[0].function != "row_number" || bound == conditions->end()) return false;
    const bool expires = over->is_live && builder_.settings_at(over->at).ttl_micros && !over->partition.empty() &&
                         (over->order.empty() || (over->order.size() == 1 && has_certain_time(*over))) &&
                         std::ranges::none_of(over->partition, [this](auto& key) { return is_window_bound(key); }) &&
                         only_appends(over->input(), builder_) && follows_event_order(*over, builder_);
    if (!expires && !over->is_reversed) return false;
    conditions->erase(bound);
    over->kind = RelationKind::kDedup;
    over->calls.clear();
    *over = *builder_.extend(builder_.make(*over), {{number, integer_expr(1)}});
    return true;
  }

  // A left join is an inner one if a later condition removes the rows without a match.
  static bool is_inner(const Relation& join, const Conditions& later) {
    if (join.join != JoinKind::kLeft) return join.join == JoinKind::kInner;
    const ColumnSet right = columns_of(*join.inputs[1]);
    return std::ranges::any_of(later, [&](const Expr& condition) { return rejects_nulls(condition, right); });
  }

  RelationPtr push_into_join(const Relation& join, Conditions conditions) {
    if (join.join == JoinKind::kInner && join.conditions.empty()) {
      if (const RelationPtr top = self_join_as_top(join.inputs[0], join.inputs[1], conditions, &builder_))
        return push(top, {});
    }
    if (is_inner(join, conditions) || join.join == JoinKind::kSemi) {
      JoinGraph graph{.conditions = std::move(conditions), .largest_table = join.table_rows};
      flatten(join, &graph);
      return join_graph(std::move(graph), join.at);
    }
    const Conditions of_left = take_for_input(&conditions, *join.inputs[0], join.is_live);
    return builder_.filter(with_left_input(join, push(join.inputs[0], of_left), of_left), std::move(conditions));
  }

  // All rows of `left` meet the conditions `of_left`.
  RelationPtr with_left_input(const Relation& join, RelationPtr left, const Conditions& of_left = {}) {
    Conditions own = factored_conjuncts(all_of(join.conditions));
    Conditions carried = reorders(join) ? carried_conditions(of_left, own) : Conditions();
    for (Expr& condition : take_within(&carried, columns_of(*join.inputs[1]))) own.push_back(std::move(condition));
    RelationPtr right = push(join.inputs[1], take_within(&own, columns_of(*join.inputs[1])));
    derive_equalities({left, right}, &own, &builder_);
    return builder_.join(join.join, std::move(left), std::move(right), std::move(own), join.at);
  }

  // A left or anti join of the largest table has fewer rows after the inner joins. Those must not need its columns, nor
  // be able to fail on a row that it would remove.
  bool may_postpone(const Relation& join, const JoinGraph& graph) const {
    if (join.kind != RelationKind::kJoin || (join.join != JoinKind::kLeft && join.join != JoinKind::kAnti) ||
        !reorders(join) || join.inputs[0]->table_rows < graph.largest_table)
      return false;
    const ColumnSet own = columns_of(join), added = columns_of(*join.inputs[1]);
    return !is_inner(join, graph.conditions) && std::ranges::none_of(graph.conditions, [&](const Expr& condition) {
      return uses_any(condition, own) && !uses_only(condition, own) &&
             (uses_any(condition, added) || !never_fails(condition));
    });
  }

  void flatten(const Relation& relation, JoinGraph* graph, bool is_postponed = false) {
    const bool is_semi = relation.kind == RelationKind::kJoin && relation.join == JoinKind::kSemi;
    if (is_semi) graph->semi_joins.push_back(&relation);
    if (is_postponed) graph->postponed_joins.push_back(&relation);
    if (is_postponed && relation.join == JoinKind::kLeft)
      graph->postponed_columns.merge(columns_of(*relation.inputs[1]));
    const bool is_separate = is_semi || is_postponed;
    for (Expr& condition : is_separate ? Conditions() : factored_conjuncts(all_of(relation.conditions)))
      graph->conditions.push_back(std::move(condition));
    for (const RelationPtr& input : std::span(relation.inputs).first(is_separate ? 1 : relation.inputs.size())) {
      const bool is_join =
          input->kind == RelationKind::kJoin && (input->join == JoinKind::kSemi || is_inner(*input, graph->conditions));
      const bool postpones = may_postpone(*input, *graph);
      const bool has_own_settings = builder_.settings_at(input->at) != builder_.settings_at(relation.at);
      if ((is_join || postpones || input->kind == RelationKind::kFilter) && !is_shared(*input) && !has_own_settings)
        flatten(*input, graph, postpones);
      else
        graph->tables.push_back(input);
    }
  }

  // A semi join filters its own table, unless the inner joins leave far fewer rows than that has.
  void place_semi_joins(JoinGraph* graph, uint32_t at) {
    constexpr double kLargestShare = 0.1;
    const bool compares =
        !graph->semi_joins.empty() && graph->tables.size() > 1 && std::ranges::all_of(graph->conditions, never_fails) &&
        std::ranges::all_of(graph->tables, [this](const RelationPtr& each) { return reorders(*each); });
    const double joined_rows = compares ? join_tables(graph->tables, graph->conditions, at, &builder_)->rows : 0;
    for (RelationPtr& table : graph->tables) {
      if (compares && joined_rows < table->rows * kLargestShare) continue;
      std::erase_if(graph->semi_joins, [&](const Relation* semi) {
        ColumnSet available = columns_of(*semi->inputs[1]);
        available.merge(columns_of(*table));
        if (!uses_only(all_of(semi->conditions), available)) return false;
        table = with_left_input(*semi, table);
        return true;
      });
    }
  }

  RelationPtr join_graph(JoinGraph graph, uint32_t at) {
    const bool is_live = std::ranges::any_of(graph.tables, &Relation::is_live);
    Conditions later =
        take_conditions(&graph.conditions, [&](const Expr& each) { return uses_any(each, graph.postponed_columns); });
    if (std::ranges::all_of(graph.tables, [this](const RelationPtr& each) { return reorders(*each); }))
      for (Expr& condition : carried_conditions(graph.conditions, graph.conditions))
        graph.conditions.push_back(std::move(condition));
    for (RelationPtr& table : graph.tables) {
      const ColumnSet columns = columns_of(*table);
      Conditions own = take_for_input(&graph.conditions, *table, is_live);
      for (const Expr& condition : graph.conditions) {
        if (is_live && uses_now(condition)) continue;  // A second filter on now() would store the rows again.
        if (std::optional<Expr> implied = implied_condition(condition, columns)) own.push_back(*std::move(implied));
      }
      table = push(table, std::move(own));
    }
    derive_equalities(graph.tables, &graph.conditions, &builder_);
    place_semi_joins(&graph, at);
    unnest_searched_lists(&graph.tables, &graph.conditions, &builder_);
    RelationPtr joined = join_tables(graph.tables, std::move(graph.conditions), at, &builder_);
    std::erase_if(graph.semi_joins, [&](const Relation* semi) {
      if (uses_any(all_of(semi->conditions), graph.postponed_columns)) return false;
      joined = with_left_input(*semi, joined);
      return true;
    });
    for (const Relation* join : std::views::reverse(graph.postponed_joins)) {
      joined = with_left_input(*join, joined);
      joined = builder_.filter(joined, take_within(&later, columns_of(*joined)));
    }
    RS_CHECK(later.empty() || builder_.failed(), "the joins have added all columns");
    for (const Relation* semi : graph.semi_joins) joined = with_left_input(*semi, joined);
    return joined;
  }

  const std::map<const Relation*, int> consumers_;
  const Demands known_;
  PlanBuilder& builder_;
  std::map<const Relation*, RelationPtr> shared_;
  Demands demands_;
};
}  // namespace

// The first pass finds what the consumers of shared relations want. If there are any, a second one uses that.
void push_filters(std::vector<RelationPtr>* roots, PlanBuilder* builder) {
  const std::vector<RelationPtr> originals = *roots;
  const auto push_all = [&](FilterPusher::Demands known) {
    FilterPusher pusher(originals, std::move(known), builder);
    for (size_t i = 0; i < originals.size(); ++i) {
      RS_CHECK(originals[i]->outer.empty(), "a statement has no enclosing query");
      (*roots)[i] = pusher.push(originals[i], {});
    }
    return pusher.demands();
  };
  FilterPusher::Demands demands = push_all({});
  // A relation that a rewrite has made is never shared, so all of these belong to `originals`.
  std::erase_if(demands, [](const auto& each) { return shared_conditions(each.second).empty(); });
  if (!demands.empty()) push_all(std::move(demands));
}
}  // namespace rs::sql
