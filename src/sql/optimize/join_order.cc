#include "sql/optimize/join_order.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "sql/algebra/estimates.h"
#include "sql/optimize/key_order.h"

namespace rs::sql {
namespace {
class JoinOrder {
 public:
  JoinOrder(const std::vector<RelationPtr>& tables, std::vector<Expr> conditions, PlanBuilder* builder)
      : conditions_(std::move(conditions)), builder_(*builder) {
    for (const RelationPtr& table : tables) {
      parts_.push_back({table, columns_of(*table), table->rows});
      for (const ColumnId id : parts_.back().columns) table_rows_[id] = table->table_rows;
      is_live_ |= table->is_live;
    }
    estimate_distinct_values();
    if (!is_live_) find_equal_columns();
  }

  RelationPtr join_all(uint32_t at) {
    while (parts_.size() > 1) {
      const auto [first, second] = best_pair();
      Part joined{.columns = parts_[first].columns, .rows = estimate(parts_[first], parts_[second]).rows};
      joined.columns.insert(parts_[second].columns.begin(), parts_[second].columns.end());
      const bool swaps = !is_live_ && parts_[first].rows < parts_[second].rows;
      for (Expr& equality : equalities_between(parts_[first], parts_[second]))
        conditions_.push_back(std::move(equality));
      joined.relation = builder_.join(JoinKind::kInner, parts_[swaps ? second : first].relation,
                                      parts_[swaps ? first : second].relation, conditions_within(joined.columns), at);
      std::erase_if(conditions_, [&](const Expr& condition) { return uses_only(condition, joined.columns); });
      parts_[first] = std::move(joined);
      parts_.erase(parts_.begin() + static_cast<ptrdiff_t>(second));
    }
    RS_CHECK(conditions_.empty() || builder_.failed(), "every condition is part of a join");
    return parts_.front().relation;
  }

 private:
  struct Part {
    RelationPtr relation = nullptr;
    ColumnSet columns;
    double rows = 1;
  };
  struct Estimate {
    bool lacks_key = false;
    double rows = 1;
  };

  // Columns that equalities connect are taken to have as many values as the smallest of their tables has rows.
  void estimate_distinct_values() {
    distinct_values_ = table_rows_;
    for (size_t round = 0; round < parts_.size(); ++round) {
      for (const Expr& condition : conditions_) {
        if (!condition.is_call("=")) continue;
        const double least = least_of(distinct_values_, condition);
        for (const ColumnId id : columns_of(condition)) distinct_values_[id] = least;
      }
    }
  }

  // Integers with statistics that equalities connect form a class, of which any two can be the key of a join. A class
  // with two columns of one table stays as it was written.
  void find_equal_columns() {
    const auto is_plain = [this](const Expr& value) {
      return value.is_column() && value.type.is_integer() && value.type.is_final() &&
             builder_.source_facts(value.column).statistics.distinct_values > 0;
    };
    const auto is_equality = [&](const Expr& each) {
      return each.is_call("=") && std::ranges::all_of(each.arguments, is_plain);
    };
    for (const Expr& condition : conditions_) {
      if (!is_equality(condition)) continue;
      ColumnSet merged = columns_of(condition);
      std::erase_if(equal_columns_, [&](const ColumnSet& known) {
        const bool is_connected = uses_any(condition, known);
        if (is_connected) merged.insert(known.begin(), known.end());
        return is_connected;
      });
      equal_columns_.push_back(std::move(merged));
    }
    std::erase_if(equal_columns_, [&](const ColumnSet& equal) {
      const auto has_one = [&](const Part& part) { return member_of(equal, part).has_value(); };
      return equal.size() < 3 || std::ranges::count_if(parts_, has_one) != std::ssize(equal);
    });
    for (const ColumnSet& equal : equal_columns_)
      std::erase_if(conditions_, [&](const Expr& each) { return is_equality(each) && uses_only(each, equal); });
  }

  // The column of the largest source tells most about the values of a key of several columns.
  std::optional<ColumnId> member_of(const ColumnSet& equal, const Part& part) const {
    std::optional<ColumnId> found;
    for (const ColumnId id : equal)
      if (part.columns.contains(id) &&
          (!found || builder_.source_facts(id).source_rows > builder_.source_facts(*found).source_rows))
        found = id;
    return found;
  }

  std::vector<Expr> equalities_between(const Part& a, const Part& b) const {
    std::vector<Expr> equalities;
    for (const ColumnSet& equal : equal_columns_)
      if (const std::optional<ColumnId> of_a = member_of(equal, a), of_b = member_of(equal, b); of_a && of_b)
        equalities.push_back(test_expr("=", {builder_.column(*of_a), builder_.column(*of_b)}));
    return equalities;
  }

  static double least_of(const std::map<ColumnId, double>& numbers, const Expr& value) {
    double least = 1e18;
    for (const ColumnId id : columns_of(value))
      if (const auto found = numbers.find(id); found != numbers.end()) least = std::min(least, found->second);
    return least;
  }

  std::vector<Expr> conditions_within(const ColumnSet& columns) const {
    std::vector<Expr> found;
    std::ranges::copy_if(conditions_, std::back_inserter(found),
                         [&](const Expr& each) { return uses_only(each, columns); });
    return found;
  }

  // A key of several columns has at most as many values as the smaller table has rows.
  Estimate estimate(const Part& a, const Part& b) const {
    std::vector<Expr> between = equalities_between(a, b);
    for (const Expr& condition : conditions_)
      if (uses_any(condition, a.columns) && uses_any(condition, b.columns)) between.push_back(condition);
    const JoinConditions split = split_conditions(between, a.columns, b.columns);
    double values = 1, most = 1;
    for (const auto& [left, right] : split.keys) {
      values *= least_of(distinct_values_, left);
      most = std::max(most, std::min(least_of(table_rows_, left), least_of(table_rows_, right)));
    }
    const std::optional<double> matching = selectivity_of_keys(split, a.rows, b.rows, builder_);
    const double pairs = matching ? a.rows * b.rows * *matching : a.rows * b.rows / std::min(values, most);
    const double rows = pairs * selectivity_of(all_of(split.others), builder_);
    return {split.keys.empty(), std::clamp(rows, 1.0, 1e18)};
  }

  std::pair<size_t, size_t> best_pair() {
    std::optional<std::tuple<bool, double, size_t, size_t>> best;
    for (size_t i = 0; i < parts_.size(); ++i) {
      for (size_t k = i + 1; k < parts_.size(); ++k) {
        if (!builder_.spend(1 + conditions_.size() / 8, parts_[i].relation->at)) return {0, 1};
        const Estimate pair = estimate(parts_[i], parts_[k]);
        const std::tuple rank(pair.lacks_key, is_live_ ? 0 : pair.rows, i, k);
        if (!best || rank < *best) best = rank;
      }
    }
    return {std::get<2>(*best), std::get<3>(*best)};
  }

  std::vector<Expr> conditions_;
  PlanBuilder& builder_;
  std::vector<Part> parts_;
  std::vector<ColumnSet> equal_columns_;
  std::map<ColumnId, double> table_rows_, distinct_values_;
  bool is_live_ = false;
};
}  // namespace

RelationPtr join_tables(const std::vector<RelationPtr>& tables, std::vector<Expr> conditions, uint32_t at,
                        PlanBuilder* builder) {
  RS_CHECK(!tables.empty(), "there is something to join");
  if (tables.size() > 1 && may_order_by_keys(tables, conditions, *builder))
    return join_by_keys(tables, std::move(conditions), at, builder);
  return JoinOrder(tables, std::move(conditions), builder).join_all(at);
}
}  // namespace rs::sql
