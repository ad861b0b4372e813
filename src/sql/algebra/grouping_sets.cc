#include "sql/algebra/grouping_sets.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>

#include "operators/aggregate/stats/aggregate_table.h"
#include "sql/algebra/rewrites.h"

namespace rs::sql {
namespace {
// A sum of doubles is rounded, so a sum of such sums would differ.
bool is_mergeable(const Call& call) {
  constexpr int kMostScale = 18;
  if (call.is_distinct || !call.order.empty()) return false;
  if (call.function == "count") return true;
  if (call.arguments.size() != 1 || !call.arguments[0].type.is_final()) return false;
  if (call.is_extreme()) return true;
  const DataType& type = call.arguments[0].type;
  const bool is_exact = (type.is_integer() && type.kind != TypeKind::kInt128) ||
                        (type.kind == TypeKind::kDecimal && !type.is_numeric() && type.scale <= kMostScale);
  return is_exact && call.adds_values();
}

class SetMerger {
 public:
  SetMerger(const std::vector<Call>& calls, uint32_t at, PlanBuilder* builder)
      : calls_(calls), at_(at), builder_(*builder) {}

  // The results of these two are partial: a mean is a sum and a count.
  GroupedSet from_rows(const RelationPtr& input, const std::vector<Output>& keys, const std::set<size_t>& set) {
    for (const Call& call : calls_) {
      if (call.function != "avg") {
        add_call(call.function, call.arguments, builder_.facts(call.id).type);
        continue;
      }
      add_call("sum", call.arguments, aggregate_named("sum")->result_type(call.arguments[0].type));
      add_call("count", call.arguments, types::kBigint);
    }
    return take_aggregate(input, set, [&keys](size_t index) { return keys[index].value; });
  }

  GroupedSet from_groups(const GroupedSet& finer, const std::set<size_t>& set) {
    auto partial = finer.results.begin();
    for (const Call& call : calls_) {
      for (const auto end = partial + (call.function == "avg" ? 2 : 1); partial != end; ++partial)
        add_call(call.is_extreme() ? call.function : "sum", {*partial}, partial->type);
    }
    return take_aggregate(finer.relation, set, [&finer](size_t index) { return finer.keys.at(index); });
  }

  // Without any rows, the sum of their counts is null.
  std::vector<Expr> final_results(const std::vector<Expr>& partials) const {
    std::vector<Expr> results;
    auto partial = partials.begin();
    for (const Call& call : calls_) {
      const DataType& type = builder_.facts(call.id).type;
      results.push_back(*partial++);
      if (call.function == "count") results.back() = call_expr("coalesce", type, {results.back(), integer_expr(0)});
      if (call.function == "avg") results.back() = call_expr("exact_mean", type, {results.back(), *partial++});
    }
    return results;
  }

 private:
  void add_call(const std::string& function, std::vector<Expr> arguments, DataType type) {
    const ColumnId id = builder_.new_column(function, std::move(type)).column;
    added_.push_back({.id = id, .function = function, .arguments = std::move(arguments)});
  }

  template <class ValueOfKey>
  GroupedSet take_aggregate(const RelationPtr& input, const std::set<size_t>& set, ValueOfKey value_of_key) {
    GroupedSet groups;
    std::vector<Output> keys;
    for (const size_t index : set) groups.keys[index] = builder_.define(value_of_key(index), &keys);
    for (const Call& call : added_) groups.results.push_back(builder_.column(call.id));
    groups.relation = builder_.aggregate(input, std::move(keys), std::exchange(added_, {}), at_);
    return groups;
  }

  const std::vector<Call>& calls_;
  const uint32_t at_;
  PlanBuilder& builder_;
  std::vector<Call> added_;
};

std::vector<GroupedSet> merged_sets(const RelationPtr& input, const std::vector<Output>& keys,
                                    const std::vector<std::set<size_t>>& sets, SetMerger merger) {
  std::vector<GroupedSet> all;
  for (const std::set<size_t>& set : sets) {
    const GroupedSet* finer = nullptr;
    for (size_t earlier = 0; earlier < all.size(); ++earlier)
      if (std::ranges::includes(sets[earlier], set) && (finer == nullptr || sets[earlier].size() < finer->keys.size()))
        finer = &all[earlier];
    all.push_back(finer != nullptr ? merger.from_groups(*finer, set) : merger.from_rows(input, keys, set));
  }
  for (GroupedSet& groups : all) groups.results = merger.final_results(groups.results);
  return all;
}
}  // namespace

std::vector<GroupedSet> grouped_sets(const RelationPtr& input, const std::vector<Output>& keys,
                                     const std::vector<std::set<size_t>>& sets, const std::vector<Call>& calls,
                                     uint32_t at, PlanBuilder* builder) {
  const auto has_final_type = [](const Output& key) { return key.value.type.is_final(); };
  if (builder->optimizes && builder->accumulates_values && !input->is_live && !input->has_changes &&
      !input->has_windows && input->outer.empty() && sets.size() > 1 && std::ranges::all_of(keys, has_final_type) &&
      std::ranges::all_of(calls, is_mergeable))
    return merged_sets(input, keys, sets, {calls, at, builder});
  std::vector<GroupedSet> all;
  for (const std::set<size_t>& set : sets) {
    GroupedSet& groups = all.emplace_back();
    std::vector<Output> own_keys;
    for (const size_t index : set) groups.keys[index] = builder->define(keys[index].value, &own_keys);
    for (const Call& call : calls) groups.results.push_back(builder->column(call.id));
    groups.relation = grouped(input, own_keys, calls, at, builder);
  }
  return all;
}
}  // namespace rs::sql
