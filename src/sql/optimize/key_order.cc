#include "sql/optimize/key_order.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "sql/algebra/unique_key.h"

namespace rs::sql {
namespace {
// One table, or several that have been joined.
struct KeyedPart {
  RelationPtr relation;
  ColumnSet columns;
  std::vector<ColumnSet> keys = {};         // Each identifies its rows.
  std::vector<ColumnSet> table_keys = {};   // Each identifies the rows of one of its tables.
  std::multiset<std::string> sources = {};  // They break ties, because the ids of columns follow FROM.
  bool is_filtered = false;

  bool has_one_row() const { return std::ranges::count(keys, ColumnSet()) > 0; }
};

// The join of two parts, of which `to` becomes the right input.
struct JoinStep {
  // From the best to the worst. A join with a total comes late, since a change of that can concern every row.
  enum class Kind : uint8_t { kToFilteredKey, kToKey, kFromTableKey, kOtherEquality, kCondition, kOneRow, kAllPairs };
  size_t from = 0, to = 0;
  Kind kind = Kind::kAllPairs;
  uint32_t at = UINT32_MAX;               // The offset of its first condition.
  std::multiset<std::string> names = {};  // Of the columns in its conditions.

  bool is_to_key() const { return kind <= Kind::kToKey; }
};

KeyedPart keyed_part_of(const RelationPtr& table) {
  KeyedPart part{table, columns_of(*table)};
  if (const UniqueKey key = unique_key(table, KeyCopies::kAlsoEqualColumns)) part.keys = part.table_keys = {*key};
  part.is_filtered = part.has_one_row();
  for (const RelationPtr& step : in_dependency_order({table})) {
    if (step->scan != nullptr) part.sources.insert(step->scan->source->job);
    part.is_filtered |= step->kind == Relation::Kind::kFilter || step->join >= JoinKind::kSemi;
  }
  return part;
}

bool includes_any(const ColumnSet& columns, const std::vector<ColumnSet>& keys) {
  return std::ranges::any_of(keys, [&columns](const ColumnSet& key) { return std::ranges::includes(columns, key); });
}

class KeyOrder {
 public:
  KeyOrder(const std::vector<RelationPtr>& tables, std::vector<Expr> conditions, PlanBuilder* builder)
      : conditions_(std::move(conditions)), builder_(*builder) {
    std::ranges::transform(tables, std::back_inserter(parts_), keyed_part_of);
  }

  RelationPtr join_all(uint32_t at) {
    while (parts_.size() > 1) {
      const size_t pairs = parts_.size() * parts_.size() / 2;
      take(builder_.spend(pairs * (1 + conditions_.size() / 8), at) ? best_step() : step_between(0, 1), at);
    }
    RS_CHECK(conditions_.empty() || builder_.failed(), "every condition is part of a join");
    return parts_.front().relation;
  }

 private:
  std::vector<Expr> conditions_within(size_t from, size_t to) const {
    ColumnSet both = parts_[from].columns;
    both.insert(parts_[to].columns.begin(), parts_[to].columns.end());
    std::vector<Expr> found;
    std::ranges::copy_if(conditions_, std::back_inserter(found), [&](auto& each) { return uses_only(each, both); });
    return found;
  }

  JoinStep step_between(size_t from, size_t to) const {
    using enum JoinStep::Kind;
    const KeyedPart &left = parts_[from], &right = parts_[to];
    const std::vector<Expr> conditions = conditions_within(from, to);
    JoinStep step{from, to};
    for (const Expr& condition : conditions) {
      step.at = std::min(step.at, condition.at);
      for (const ColumnId id : columns_of(condition)) step.names.insert(builder_.facts(id).name);
    }
    const JoinConditions split = split_conditions(conditions, left.columns, right.columns);
    ColumnSet equated;
    for (const auto& [of_left, of_right] : split.keys)
      for (const std::optional<ColumnId> id : {identified_column(of_left), identified_column(of_right)})
        if (id) equated.insert(*id);
    if (conditions.empty())
      step.kind = left.has_one_row() && right.has_one_row() ? kOneRow : kAllPairs;
    else if (split.keys.empty())
      step.kind = kCondition;
    else if (includes_any(equated, right.keys))
      step.kind = right.is_filtered ? kToFilteredKey : kToKey;
    else
      step.kind = includes_any(equated, left.table_keys) ? kFromTableKey : kOtherEquality;
    return step;
  }

  JoinStep best_step() const {
    std::vector<JoinStep> steps;
    std::vector<bool> is_referred_to(parts_.size());
    for (size_t first = 0; first < parts_.size(); ++first) {
      for (size_t second = first + 1; second < parts_.size(); ++second) {
        std::array both = {step_between(first, second), step_between(second, first)};
        if (both[0].is_to_key() != both[1].is_to_key()) is_referred_to[both[0].is_to_key() ? second : first] = true;
        std::ranges::move(both, std::back_inserter(steps));
      }
    }
    // Each join stores its inputs, so the tables that others refer to, which tend to be small, are joined first.
    const auto rank = [&](const JoinStep& step) {
      const KeyedPart& right = parts_[step.to];
      return std::tuple(step.kind, step.is_to_key() && !is_referred_to[step.from],
                        step.kind >= JoinStep::Kind::kOtherEquality ? step.at : 0, !right.has_one_row(),
                        right.relation->is_live);
    };
    const auto spelling = [this](const JoinStep& step) {
      return std::tie(parts_[step.from].sources, parts_[step.to].sources, step.names, step.at);
    };
    return *std::ranges::min_element(steps, [&](const JoinStep& a, const JoinStep& b) {
      return rank(a) != rank(b) ? rank(a) < rank(b) : spelling(a) < spelling(b);
    });
  }

  void take(const JoinStep& step, uint32_t at) {
    KeyedPart &left = parts_[step.from], &right = parts_[step.to];
    const bool keeps_left_keys = step.is_to_key() || right.has_one_row();
    const bool keeps_right_keys = step_between(step.to, step.from).is_to_key() || left.has_one_row();
    left.relation =
        builder_.join(JoinKind::kInner, left.relation, right.relation, conditions_within(step.from, step.to), at);
    if (!keeps_left_keys) left.keys.clear();
    if (keeps_right_keys) std::ranges::move(right.keys, std::back_inserter(left.keys));
    std::ranges::move(right.table_keys, std::back_inserter(left.table_keys));
    left.columns.merge(right.columns);
    left.sources.merge(right.sources);
    left.is_filtered |= right.is_filtered;
    std::erase_if(conditions_, [&left](const Expr& condition) { return uses_only(condition, left.columns); });
    parts_.erase(parts_.begin() + static_cast<ptrdiff_t>(step.to));
  }

  std::vector<Expr> conditions_;
  PlanBuilder& builder_;
  std::vector<KeyedPart> parts_;
};
}  // namespace

// Only the joins keep appended rows, so an update that reordered them would lose those. The written order also decides
// which of these rows a join may forget.
bool may_order_by_keys(const std::vector<RelationPtr>& tables, const std::vector<Expr>& conditions,
                       const PlanBuilder& builder) {
  if (!builder.rules->orders_joins_by_keys || std::ranges::any_of(tables, &Relation::has_windows) ||
      std::ranges::any_of(conditions, uses_now))
    return false;
  return std::ranges::any_of(tables, &Relation::is_live) && !reads_appended_rows(tables);
}

RelationPtr join_by_keys(const std::vector<RelationPtr>& tables, std::vector<Expr> conditions, uint32_t at,
                         PlanBuilder* builder) {
  return KeyOrder(tables, std::move(conditions), builder).join_all(at);
}
}  // namespace rs::sql
