// One SELECT, clause by clause.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "sql/algebra/keys.h"
#include "sql/bind/binder.h"
#include "sql/bind/calendar_days.h"
#include "sql/bind/result_types.h"
#include "sql/postgres/differences.h"

namespace rs::sql {
namespace {
bool is_subquery_node(const Syntax& tree) { return is_call_of(tree, kSubqueryCall); }

void add_terms(const Syntax& condition, std::vector<const Syntax*>* terms) {
  if (condition.kind != Syntax::Kind::kAnd) return terms->push_back(&condition);
  for (const Syntax& term : condition.arguments) add_terms(term, terms);
}

bool is_only_star(const Select& select) {
  const SelectItem& item = select.items.front();
  return select.items.size() == 1 && item.value.kind == Syntax::Kind::kStar && item.value.path.empty() &&
         item.excluded.empty() && item.replaced.empty() && item.renamed.empty() && !select.is_distinct &&
         select.group_by.empty() && !select.groups_by_all && !select.having;
}
}  // namespace

// An expression without an alias is named by its text, on one line.
std::string default_name(const Syntax& value, std::string_view script) {
  if (value.kind == Syntax::Kind::kColumn) return value.path.back().name;
  constexpr size_t kLongestName = 200;
  const std::string typed(script.substr(value.begin, value.end - value.begin));
  if (typed.size() > kLongestName) return "expression";
  return absl::StrJoin(absl::StrSplit(typed, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty()), " ");
}

Table Binder::select(const Query& written, Block* outer) {
  const bool reads_pipe = pipe_ != nullptr && &written == script_.statements.back().definition.query.get();
  Block block{.outer = outer,
              .table = written.select.from != nullptr ? from(*written.select.from, outer)
                       : reads_pipe                   ? named_table({"input", written.at})
                                                      : Table{builder_.range(1)}};
  const std::optional<Query> expanded = with_columns_expanded(written, block.table);
  const Query& query = expanded ? *expanded : written;
  const Select& select = query.select;
  block.select = &select;
  // `SELECT *` changes nothing, so its records keep the members that no sample has shown.
  const bool passes_rows = is_only_star(select) && (select.from != nullptr || reads_pipe);
  if (passes_rows)
    for (const NamedColumn& column : block.table.shown()) block.items.push_back({column.name(), nullptr, column.value});
  else
    list_items(&block);
  if (select.where) filter(*select.where, "WHERE", &block);
  group(query, &block);
  if (select.having) filter(*select.having, "HAVING", &block);
  window_functions(query, &block);
  if (select.qualify) filter(*select.qualify, "QUALIFY", &block);
  block.clause = "SELECT";
  unnest_select_list(&block);
  for (Item& item : block.items) {
    item.value = regrouped(item_value(item, &block), block);
    if (item.syntax != nullptr) block.computed[item.syntax] = item.value;
  }
  std::vector<SortKey> order = sort_keys(query, &block);
  if (select.is_distinct) keep_distinct(&order, &block);
  Table result{sort_and_limit(block.table.relation, std::move(order), query)};
  const auto uses_outer_row = [&](const Item& item) {
    return !uses_only(item.value, columns_of(*block.table.relation));
  };
  if (!block.random_values.empty() &&
      (!result.relation->outer.empty() || std::ranges::any_of(block.items, uses_outer_row)))
    builder_.fail(block.random_values.begin()->second.at,
                  "random() and uuid() are not supported in a subquery that uses the enclosing query",
                  "call them in the enclosing query");
  if (passes_rows && !block.ungrouped && std::ranges::all_of(block.items, &Expr::is_column, &Item::value)) {
    result.columns = std::move(block.table.columns);
    std::erase_if(result.columns, [](auto& each) { return each.visibility == NamedColumn::Visibility::kQualified; });
    return result;
  }
  std::vector<Output> outputs;
  for (const Item& item : block.items) {
    const bool is_named = item.has_alias || (item.syntax != nullptr && item.syntax->kind == Syntax::Kind::kColumn);
    const Expr value = with_calendar_days(item.value, &builder_);
    result.columns.push_back({"", {item.name}, builder_.define(value, &outputs, is_named ? item.name : "")});
  }
  result.relation = builder_.project(result.relation, std::move(outputs));
  return result;
}

// Conditions without subqueries come first, so that a subquery sees fewer rows. Those that use an enclosing query come
// last, where decorrelation looks for them.
void Binder::filter(const Syntax& condition, const char* clause, Block* block) {
  block->clause = clause;
  std::vector<const Syntax*> terms;
  add_terms(condition, &terms);
  for (const bool with_subqueries : {false, true}) {
    std::vector<Expr> own;
    for (const Syntax* term : terms) {
      if (contains_call(*term, is_subquery_node) != with_subqueries || builder_.failed()) continue;
      if (with_subqueries && join_semi(*term, block)) continue;
      Expr bound = regrouped(this->condition(*term, block), *block);
      const bool is_own = block->outer == nullptr || uses_only(bound, columns_of(*block->table.relation));
      (is_own ? own : block->correlated).push_back(std::move(bound));
    }
    block->table.relation = builder_.filter(block->table.relation, std::move(own));
  }
  block->table.relation = builder_.filter(block->table.relation, std::exchange(block->correlated, {}));
}

void Binder::list_items(Block* block) {
  // PostgreSQL folds a name to lower case. Here it also matches a column with capitals, which keeps those.
  const auto folded = [block](const std::string& name) {
    const std::vector<size_t> places = block->columns_by_name.places_of(name, block->table.columns, &NamedColumn::name);
    const auto is_exact = [&](size_t place) { return block->table.columns[place].name() == name; };
    return places.empty() || std::ranges::any_of(places, is_exact) ? name : block->table.columns[places[0]].name();
  };
  for (const SelectItem& item : block->select->items) {
    const bool has_alias = !item.alias.text.empty();
    if (item.value.kind == Syntax::Kind::kStar)
      expand_star(item, block);
    else if (!list_members(item, block))
      block->items.push_back({has_alias ? item.alias.text
                              : access_.database != nullptr || builder_.dialect == Dialect::kPostgres
                                  ? folded(postgres_name(item.value))
                                  : default_name(item.value, text_),
                              &item.value,
                              {},
                              has_alias});
  }
  if (block->items.empty()) {
    builder_.fail(block->select->items.front().value.begin, "the query has no columns", "");
    block->items.push_back({"error"});
  }
}

void Binder::expand_star(const SelectItem& star, Block* block) {
  Table listed = block->table;
  if (!star.value.path.empty()) {
    std::erase_if(listed.columns, [&](auto& each) { return !same_name(each.table, star.value.path[0].name); });
    for (NamedColumn& column : listed.columns)
      if (column.visibility == NamedColumn::Visibility::kQualified) column.visibility = NamedColumn::Visibility::kShown;
  }
  if (listed.columns.empty() && !star.value.path.empty()) {  // It may name a struct.
    const Syntax name{.kind = Syntax::Kind::kColumn, .text = star.value.path[0].name, .path = star.value.path};
    const Expr whole = find_column(block->table, name, false, &builder_).value_or(Expr());
    for (const DataType& member : whole.has_type(TypeKind::kStruct) ? whole.type.children : std::vector<DataType>())
      listed.columns.push_back({"", {member.name}, builder_.keys().element(element_of(whole, text_expr(member.name)))});
  }
  if (listed.columns.empty())
    builder_.fail(star.value.begin,
                  star.value.path.empty() ? "`*` needs a table" : "there is no table `" + star.value.path[0].name + "`",
                  "name the table in FROM");
  std::vector<Item> items;
  for (NamedColumn& column : fixed_columns(listed, star.value.begin)) {
    column.value.at = star.value.begin;
    items.push_back({column.name(), nullptr, column.value});
  }
  NameIndex index;
  std::set<size_t> excluded;
  const auto edit = [&](const Name& name, const Syntax* replacement) {
    const std::vector<size_t> places = index.places_of(name.text, items, &Item::name);
    if (places.empty() || excluded.contains(places[0]))
      return builder_.fail(name.at, "`*` has no column `" + name.text + "`", "");
    items[places[0]].syntax = replacement;
    if (replacement == nullptr) excluded.insert(places.begin(), places.end());
  };
  for (const Name& name : star.excluded) edit(name, nullptr);
  for (const NamedValue& replaced : star.replaced) edit(replaced.name, &replaced.value);
  std::map<size_t, std::string> new_names;
  for (const auto& [old_name, new_name] : star.renamed) {
    const std::vector<size_t> places = index.places_of(old_name.text, items, &Item::name);
    if (places.empty()) return builder_.fail(old_name.at, "`*` has no column `" + old_name.text + "`", "");
    const std::vector<size_t> others = index.places_of(new_name.text, items, &Item::name);
    if (star.needs_free_name && !others.empty() && others != places)
      return builder_.fail(new_name.at, "there is already a column `" + new_name.text + "`", "choose another name");
    new_names[places[0]] = new_name.text;
  }
  for (const auto& [place, name] : new_names) items[place].name = name;
  for (size_t place = 0; place < items.size(); ++place)
    if (!excluded.contains(place)) block->items.push_back(std::move(items[place]));
}

Expr Binder::item_value(const Item& item, Block* block) {
  if (item.syntax == nullptr) return item.value;
  block->open_items.insert(item.syntax);
  std::vector<NamedColumn> variables = std::exchange(variables_, {});
  Expr result = expression(*item.syntax, block);
  variables_ = std::move(variables);
  block->open_items.erase(item.syntax);
  constexpr size_t kLargestItem = 20'000;  // In nodes. Aliases of aliases can double the size at each step.
  if (size_of(result) > kLargestItem)
    builder_.fail(item.syntax->begin, "the expression is too complex", "compute a part of it in a WITH query");
  return result;
}

// In ORDER BY and GROUP BY, a number or a bare name may stand for an element of the select list.
const Binder::Item* Binder::item_named_by(const Syntax& key, const Block& block, bool prefers_columns) {
  if (key.kind == Syntax::Kind::kLiteral && key.type == rows::Type::kDecimal && !key.quoted) {
    size_t position = 0;
    if (absl::SimpleAtoi(key.text, &position) && position >= 1 && position <= block.items.size())
      return &block.items[position - 1];
    builder_.fail(key.at, "the select list has no column " + key.text,
                  absl::StrCat("write a position from 1 to ", block.items.size(), ", or a name"));
    return nullptr;
  }
  if (key.kind != Syntax::Kind::kColumn || key.path.size() > 1) return nullptr;
  if (prefers_columns && find_column(block.columns_like(key), key, false, &builder_)) return nullptr;
  const std::vector<const Item*> named = block.items_named(key.text);
  return named.empty() ? nullptr : named[0];
}

// The values of the items have been computed.
std::vector<SortKey> Binder::sort_keys(const Query& query, Block* block) {
  std::vector<SortKey> order;
  block->clause = "ORDER BY";
  for (const rows::OrderKey& key : query.order ? rows::order_keys_of(*query.order) : std::vector<rows::OrderKey>()) {
    const auto add = [&](Expr value) {
      order.push_back({ordered_value(written_sort_key(std::move(value), &builder_)), key.descending, key.nulls_first});
    };
    if (key.value->kind == Syntax::Kind::kColumn && !key.value->quoted && same_name(key.value->text, "all")) {
      for (const Item& item : block->items) add(item.value);
    } else {
      const Item* item = item_named_by(*key.value, *block, false);
      add(item != nullptr ? item->value : value(*key.value, block));
    }
  }
  return order;
}

void Binder::keep_distinct(std::vector<SortKey>* order, Block* block) {
  const uint32_t at = block->select->items.front().value.begin;
  if (!block->select->distinct_on.empty()) {
    Relation first{.at = at, .order = *order};
    for (const Syntax& key : block->select->distinct_on) {
      const Item* item = item_named_by(key, *block, false);
      first.partition.push_back(builder_.keys().group_key(item != nullptr ? item->value : value(key, block)));
    }
    first.inputs = {block->table.relation};
    block->table.relation = builder_.slice(std::move(first), 0, 1);
    return;
  }
  Block distinct{.ungrouped = columns_of(*block->table.relation), .clause = "DISTINCT"};
  std::vector<Output> keys;
  for (Item& item : block->items) {
    distinct.add_key({item.value, builder_.define(builder_.keys().group_key(item.value), &keys)});
    item.value = distinct.keys.back().column;
  }
  for (SortKey& key : *order) key.value = regrouped(key.value, distinct);
  block->table.relation = builder_.aggregate(block->table.relation, std::move(keys), {}, at);
  RS_CHECK(!block->table.relation->outputs.empty(), "a select list has a column");
}
}  // namespace rs::sql
