// GROUP BY, with its grouping sets.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "sql/algebra/grouping_sets.h"
#include "sql/algebra/keys.h"
#include "sql/algebra/rewrites.h"
#include "sql/bind/binder.h"

namespace rs::sql {
namespace {
constexpr size_t kMaxGroupingSets = 64;

bool is_grouping_call(const Syntax& tree) { return is_call_of(tree, "grouping") || is_call_of(tree, "grouping_id"); }
bool summarizes_rows(const Syntax& tree) { return is_aggregate_call(tree) || is_grouping_call(tree); }

// The function before OVER is not an aggregate of the block, although its arguments may be.
void collect_calls(const Syntax& tree, bool (*wanted)(const Syntax&), bool is_windowed,
                   std::vector<const Syntax*>* found) {
  if (!is_windowed && wanted(tree)) return found->push_back(&tree);
  const bool wraps_window = is_window_call(tree) || (is_windowed && rows::is_call_clause(tree));
  for (const Syntax& argument : tree.arguments)
    collect_calls(argument, wanted, wraps_window && &argument == tree.arguments.data(), found);
}

template <class Set>
std::vector<Set> cross_product(std::vector<Set> first, const std::vector<Set>& second) {
  if (second.size() == 1) {  // A long list of plain keys must not copy its set for each of them.
    for (Set& a : first) a.insert(second[0].begin(), second[0].end());
    return first;
  }
  std::vector<Set> product;
  for (const Set& a : first) {
    for (Set b : second) {
      b.insert(a.begin(), a.end());
      if (product.size() <= kMaxGroupingSets) product.push_back(std::move(b));
    }
  }
  return product;
}
}  // namespace

bool contains_call(const Syntax& tree, bool (*wanted)(const Syntax&)) {
  std::vector<const Syntax*> found;
  collect_calls(tree, wanted, false, &found);
  return !found.empty();
}

void Binder::Block::add_key(GroupKey key) {
  key_places.emplace(key.value, keys.size());
  keys.push_back(std::move(key));
}

// Searches the clauses that are evaluated after grouping.
std::vector<const Syntax*> Binder::calls_in(const Query& query, bool (*wanted)(const Syntax&)) {
  std::vector<const Syntax*> found;
  const Select& select = query.select;
  for (const SelectItem& item : select.items) {
    collect_calls(item.value, wanted, false, &found);
    for (const NamedValue& replaced : item.replaced) collect_calls(replaced.value, wanted, false, &found);
  }
  for (const std::optional<Syntax>* clause : {&select.having, &select.qualify, &query.order})
    if (*clause) collect_calls(**clause, wanted, false, &found);
  for (const Syntax& key : select.distinct_on) collect_calls(key, wanted, false, &found);
  for (const NamedValue& window : select.windows) collect_calls(window.value, wanted, true, &found);
  return found;
}

void Binder::group(const Query& query, Block* block) {
  const Select& select = query.select;
  const std::vector<const Syntax*> aggregates = calls_in(query, is_aggregate_call);
  if (aggregates.empty() && select.group_by.empty() && !select.groups_by_all && !select.having) return;
  block->clause = "GROUP BY";
  std::vector<GroupingSet> sets = {{}};
  for (const Syntax& element : select.group_by) sets = cross_product(std::move(sets), grouping_sets(element, block));
  if (sets.size() > kMaxGroupingSets)
    builder_.fail(query.at, absl::StrCat("the query has more than ", kMaxGroupingSets, " grouping sets"), "");
  for (const Item& item : select.groups_by_all ? block->items : std::vector<Item>()) {
    const Syntax* const tree = item.syntax;
    if (tree != nullptr && (contains_call(*tree, summarizes_rows) || contains_call(*tree, is_window_call) ||
                            uses_aggregate_alias(*tree, *block)))
      continue;
    const Expr key = item_value(item, block);
    if (uses_only(key, {})) continue;
    sets[0].insert(block->keys.size());
    block->add_key({.value = key, .syntax = tree});
  }
  if (access_.database != nullptr && sets.size() == 1) add_dependent_keys(query, sets.data(), block);
  if (select.groups_by_all && block->keys.empty() && aggregates.empty() && !select.having) return;
  block->clause = "an aggregate";
  std::vector<Call> calls;
  std::map<const Syntax*, Expr> results;
  for (const Syntax* tree : aggregates) results[tree] = aggregate_call(*tree, &calls, block);
  if (builder_.failed()) return;
  const uint32_t at = !select.group_by.empty() ? select.group_by[0].begin
                      : aggregates.empty()     ? query.at
                                               : aggregates[0]->at;
  const ColumnSet before = columns_of(*block->table.relation);
  aggregate_sets(sets, calls, calls_in(query, is_grouping_call), at, block);
  block->ungrouped = before;
  block->computed.merge(results);
  for (const GroupKey& key : block->keys)
    if (key.syntax != nullptr) block->computed[key.syntax] = key.column;
}

bool Binder::uses_aggregate_alias(const Syntax& tree, const Block& block) {
  return std::ranges::any_of(rows::columns_in(tree), [&](const Syntax* name) {
    const Item* item = item_named_by(*name, block, true);
    if (item == nullptr || !item->has_alias || item->syntax->begin >= tree.begin) return false;
    return contains_call(*item->syntax, summarizes_rows) ||
           (builder_.spend(10, tree.at) && uses_aggregate_alias(*item->syntax, block));
  });
}

std::vector<Binder::GroupingSet> Binder::grouping_sets(const Syntax& element, Block* block) {
  std::vector<GroupingSet> sets;
  if (is_call_of(element, "grouping sets")) {
    for (const Syntax& inner : element.arguments)
      for (GroupingSet& set : grouping_sets(inner, block)) sets.push_back(std::move(set));
    return sets;
  }
  if (!is_call_of(element, "rollup") && !is_call_of(element, "cube")) return {group_keys(element, block)};
  sets = {{}};
  for (const Syntax& inner : element.arguments) {
    const GroupingSet keys = group_keys(inner, block);
    if (element.text == "cube")
      sets = cross_product(sets, {keys, {}});
    else
      sets.insert(sets.begin(), cross_product<GroupingSet>({sets.front()}, {keys}).front());
  }
  return sets;
}

Binder::GroupingSet Binder::group_keys(const Syntax& element, Block* block) {
  GroupingSet set;
  const auto add = [&](const Expr& value, const Syntax* syntax) {
    if (!block->key_places.contains(value)) block->add_key({.value = value, .syntax = syntax});
    set.insert(block->key_places.at(value));
  };
  if (is_call_of(element, "row")) {
    for (const Syntax& inner : element.arguments) set.merge(group_keys(inner, block));
  } else if (is_call_of(element, "tumble") || is_call_of(element, "hop") || is_call_of(element, "session")) {
    block->window_bounds = time_window({.name = {element.text, element.at}, .arguments = element.arguments}, block);
    for (const Expr& bound : block->window_bounds) {
      add(bound, nullptr);
      block->table.columns.push_back({"", {builder_.facts(bound.column).name}, bound});
    }
  } else if (const Item* item = item_named_by(element, *block, true)) {
    add(item_value(*item, block), item->syntax);
  } else {
    add(expression(element, block), nullptr);
  }
  return set;
}

// Several sets are a union of aggregates. Sets the columns of the keys and of the calls of grouping().
void Binder::aggregate_sets(const std::vector<GroupingSet>& sets, const std::vector<Call>& calls,
                            const std::vector<const Syntax*>& groupings, uint32_t at, Block* block) {
  std::vector<Output> keys;
  for (GroupKey& key : block->keys) key.column = builder_.define(builder_.keys().group_key(key.value), &keys);
  const RelationPtr input = block->table.relation;
  if (sets.size() == 1 && groupings.empty()) {
    block->table.relation = grouped(input, keys, calls, at, &builder_);
    return;
  }
  for (const Syntax* call : groupings) block->computed[call] = builder_.new_column("grouping", types::kBigint);
  bool is_first = true;
  for (const GroupedSet& set : grouped_sets(input, keys, sets, calls, at, &builder_)) {
    std::vector<Output> outputs;
    for (size_t i = 0; i < keys.size(); ++i)
      outputs.push_back({keys[i].id, set.keys.contains(i) ? set.keys.at(i) : Expr()});
    for (size_t i = 0; i < calls.size(); ++i) outputs.push_back({calls[i].id, set.results[i]});
    for (const Syntax* call : groupings) {
      int64_t absent = 0;
      for (const Syntax& argument : call->arguments) {
        const auto key = std::ranges::find(block->keys, expression(argument, block), &GroupKey::value);
        if (key == block->keys.end() || absent >> 60 != 0)
          return builder_.fail(argument.begin, "the arguments of `grouping` must be keys of GROUP BY", "");
        absent = 2 * absent + (set.keys.contains(static_cast<size_t>(key - block->keys.begin())) ? 0 : 1);
      }
      outputs.push_back({block->computed[call].column, integer_expr(absent)});
    }
    const RelationPtr rows = builder_.project(set.relation, std::move(outputs));
    block->table.relation = std::exchange(is_first, false) ? rows : builder_.unite(block->table.relation, rows, at);
  }
  RS_CHECK(block->table.relation != input, "there is at least one set");
}
}  // namespace rs::sql
