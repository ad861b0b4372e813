#include "sql/optimize/self_join.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "sql/algebra/keys.h"

namespace rs::sql {
namespace {
constexpr size_t kLargestDefinition = 100;  // In nodes.

// The first relation below a chain of projections, and the columns of the chain in its terms.
struct Origin {
  RelationPtr relation;
  Substitution columns = {};
};

Origin origin_of(const RelationPtr& relation, const PlanBuilder& builder) {
  Origin origin{relation};
  for (const ColumnId id : columns_of(*relation)) origin.columns[id] = builder.column(id);
  const auto is_small = [](const auto& column) { return size_of(column.second) <= kLargestDefinition; };
  while (origin.relation->kind == Relation::Kind::kProject && std::ranges::all_of(origin.columns, is_small)) {
    const Substitution definitions = definitions_of(origin.relation->outputs);
    for (auto& [id, value] : origin.columns) value = substituted(value, definitions);
    origin.relation = origin.relation->input();
  }
  return origin;
}

class SelfJoin {
 public:
  SelfJoin(const RelationPtr& rows, const RelationPtr& maxima, std::vector<Expr> conditions, PlanBuilder* builder)
      : rows_(rows),
        left_(origin_of(rows, *builder)),
        right_(origin_of(maxima, *builder)),
        conditions_(std::move(conditions)),
        builder_(*builder) {}

  RelationPtr rewrite() {
    const Relation& aggregate = *right_.relation;
    if (aggregate.kind != Relation::Kind::kAggregate || aggregate.calls.size() != 1 ||
        aggregate.calls[0].function != "max")
      return nullptr;
    const RelationPtr& input = aggregate.input();
    const bool has_window = input->kind == Relation::Kind::kTimeWindow;
    grouped_ = origin_of(has_window ? input->input() : input, builder_);
    if (grouped_.relation != left_.relation || (has_window && !match_window(*input))) return nullptr;
    const Call& call = aggregate.calls[0];
    const std::optional<Expr> value = left_column(call.arguments.at(0), false);
    const Expr maximum = builder_.column(call.id);
    if (!value || (!take(">=", *value, maximum) && !take("=", *value, maximum))) return nullptr;
    copies_[call.id] = *value;
    Relation top{
        .kind = Relation::Kind::kTop, .at = aggregate.at, .order = {{*value, true}}, .limit = 1, .has_ties = true};
    conditions_.push_back(is_not_null(*value));
    if (!match_keys(aggregate, &top)) return nullptr;
    top.inputs = {rows_};
    std::vector<Output> outputs;
    for (const auto& [id, definition] : right_.columns) outputs.push_back({id, substituted(definition, copies_)});
    return builder_.filter(builder_.extend(builder_.make(std::move(top)), std::move(outputs)), std::move(conditions_));
  }

 private:
  // Returns the left column that holds this value of the aggregate's input.
  std::optional<Expr> left_column(const Expr& value, bool is_key) const {
    const Expr wanted = substituted(value, grouped_.columns);
    for (const auto& [id, definition] : left_.columns)
      if ((is_key ? builder_.keys().group_key(definition) : definition) == wanted) return builder_.column(id);
    return std::nullopt;
  }

  // Removes the condition that compares a left column with a result of the aggregate, if there is one.
  template <class Matches>
  bool take_if(const std::string& sign, const Expr& left, const Matches& matches) {
    return std::erase_if(conditions_, [&](const Expr& condition) {
             if (!condition.is_call(sign)) return false;
             const size_t first = sign == "=" && condition.arguments[1] == left ? 1 : 0;
             return condition.arguments[first] == left &&
                    matches(substituted(condition.arguments[1 - first], right_.columns));
           }) > 0;
  }
  bool take(const std::string& sign, const Expr& left, const Expr& right) {
    return take_if(sign, left, [&](const Expr& other) { return other == right; });
  }

  // The conditions must say that the left row lies in the tumbling window. The left rows then get those windows.
  bool match_window(Relation windows) {
    const TimeWindow& window = windows.window;
    if (window.kind != TimeWindow::Kind::kTumble || windows.order.empty() || !window.options.empty()) return false;
    const auto is_bound = [&](const Expr& result, ColumnId bound) {
      return result.is_column() &&
             substituted(result, definitions_of(right_.relation->outputs)) == builder_.column(bound);
    };
    const auto is_moved = [&](const Expr& other, const char* sign, ColumnId bound) {
      return other.is_call(sign) && is_bound(other.arguments[0], bound) &&
             constant_micros(other.arguments[1]) == window.size_micros;
    };
    const auto is_start = [&](const Expr& other) {
      return is_bound(other, window.start) || is_moved(other, "-", window.end);
    };
    const auto is_end = [&](const Expr& other) {
      return is_bound(other, window.end) || is_moved(other, "+", window.start);
    };
    const std::optional<Expr> time = left_column(windows.order[0].value, false);
    if (!time || !take_if(">=", *time, is_start) || !take_if("<", *time, is_end)) return false;
    bounds_ = {window.start, window.end};
    windows.order = {{*time}};
    windows.inputs = {rows_};
    rows_ = builder_.make(std::move(windows));
    return true;
  }

  bool match_keys(const Relation& aggregate, Relation* top) {
    bool ranks_windows = false;
    for (const Output& key : aggregate.outputs) {
      const bool is_bound = key.value.is_column() && bounds_.contains(key.value.column);
      const std::optional<Expr> column = is_bound ? key.value : left_column(key.value, true);
      if (!column || (!is_bound && !take("=", *column, builder_.column(key.id)))) return false;
      if (!is_bound) conditions_.push_back(is_not_null(builder_.keys().key_or_null(*column)));
      top->partition.push_back(builder_.keys().group_key(*column));
      copies_[key.id] = top->partition.back();
      ranks_windows |=
          builder_.facts(column->column).bounds.value_or(TimeWindow::Kind::kSession) != TimeWindow::Kind::kSession;
    }
    RS_CHECK(copies_.size() == aggregate.outputs.size() + 1, "each result of the aggregate has a copy");
    return ranks_windows;
  }

  RelationPtr rows_;
  const Origin left_, right_;
  Origin grouped_ = {};
  std::vector<Expr> conditions_;
  PlanBuilder& builder_;
  ColumnSet bounds_;
  Substitution copies_;  // For each result of the aggregate, its value in a row that ranks first.
};
}  // namespace

RelationPtr self_join_as_top(const RelationPtr& rows, const RelationPtr& maxima, std::vector<Expr> conditions,
                             PlanBuilder* builder) {
  return maxima->has_windows ? SelfJoin(rows, maxima, std::move(conditions), builder).rewrite() : nullptr;
}
}  // namespace rs::sql
