// COLUMNS(...), which repeats an expression for several columns.
#include <algorithm>
#include <utility>

#include "re2/re2.h"
#include "sql/bind/binder.h"

namespace rs::sql {
namespace {
// Returns the first COLUMNS that repeats the expression.
const Syntax* find_columns_call(const Syntax& tree) {
  if (is_call_of(tree, kColumnsCall)) return &tree;
  for (const Syntax& argument : tree.arguments)
    if (const Syntax* found = is_call_of(argument, kUnpackCall) ? nullptr : find_columns_call(argument)) return found;
  return nullptr;
}

bool has_columns_call(const Syntax& tree) {
  return is_call_of(tree, kColumnsCall) || std::ranges::any_of(tree.arguments, has_columns_call);
}

Syntax reference_to(const NamedColumn& column, const Syntax& place) {
  Syntax name{.kind = Syntax::Kind::kColumn,
              .text = column.name(),
              .path = {{column.name()}},
              .quoted = true,
              .begin = place.begin,
              .end = place.end,
              .at = place.at};
  if (!column.table.empty()) name.path.insert(name.path.begin(), JsonStep{column.table});
  return name;
}

// `choose` returns the columns of a call. Each plain call becomes the one at `place` among them.
template <class Choose>
Syntax with_column(Syntax tree, size_t place, const Choose& choose) {
  if (is_call_of(tree, kColumnsCall)) {
    const std::vector<NamedColumn>& columns = choose(tree);
    return place < columns.size() ? reference_to(columns[place], tree) : tree;
  }
  if (is_random_call(tree)) tree.arguments.at(0).text += "." + std::to_string(place);
  for (Syntax& argument : std::exchange(tree.arguments, {})) {
    if (!is_call_of(argument, kUnpackCall)) {
      tree.arguments.push_back(with_column(std::move(argument), place, choose));
      continue;
    }
    for (const NamedColumn& column : choose(argument.arguments[0]))
      tree.arguments.push_back(reference_to(column, argument));
  }
  return tree;
}

// In an alias, \0 is the name of the column, and \1 to \9 are the groups of the pattern.
std::string alias_for(const std::string& alias, const Syntax& selector, const std::string& column) {
  std::string name;
  const RE2 pattern(selector.type == rows::Type::kText ? "^.*?(?:" + selector.text + ").*$" : "^.*$", RE2::Quiet);
  return alias.empty() ? column : RE2::Extract(column, pattern, alias, &name) ? name : alias;
}
}  // namespace

std::vector<NamedColumn> Binder::chosen_columns(const Syntax& call, const Table& table) {
  const Syntax& selector = call.arguments.at(0);
  std::vector<NamedColumn> columns = fixed_columns(table, call.at);
  const auto named = [&](const Syntax& name) {
    const auto found =
        std::ranges::find_if(columns, [&](const NamedColumn& each) { return same_name(each.name(), name.text); });
    if (found == columns.end()) builder_.fail(name.at, "there is no column `" + name.text + "`", "");
    return found;
  };
  if (selector.kind == Syntax::Kind::kStar) {
    std::erase_if(columns, [&](const NamedColumn& each) {
      return !selector.path.empty() && !same_name(each.table, selector.path[0].name);
    });
    for (const Syntax& name : std::span(call.arguments).subspan(1))
      if (const auto found = named(name); found != columns.end()) columns.erase(found);
  } else if (is_call_of(selector, "list_value")) {
    std::ranges::for_each(selector.arguments, named);
    std::erase_if(columns, [&](const NamedColumn& each) {  // As in DuckDB, they keep the order of the table.
      return std::ranges::none_of(selector.arguments,
                                  [&](const Syntax& name) { return same_name(each.name(), name.text); });
    });
  } else if (is_call_of(selector, kLambdaCall) && selector.arguments.size() == 2) {
    std::erase_if(columns, [&](const NamedColumn& each) {
      Block block{.clause = "COLUMNS"};
      // A function is computed when it is bound, but AND and OR are not, so they are applied here.
      const std::function<bool(const Expr&)> holds = [&](const Expr& test) {
        if (test.is_call("and")) return std::ranges::all_of(test.arguments, holds);
        if (test.is_call("or")) return std::ranges::any_of(test.arguments, holds);
        if (test.is_call("not")) return !holds(test.arguments[0]);
        const StatusOr<rows::BoundExpression> bound = bind_alone(test);
        rows::Arena arena;
        const std::optional<rows::Value> truth = bound.ok() ? plain_constant(bound->expression, &arena) : std::nullopt;
        if (!truth)
          builder_.fail(selector.at, "this condition on the names of columns is not supported",
                        "use LIKE, IN, =, AND and OR");
        return truth && truth->is_true();
      };
      return !holds(lambda_body(selector, {text_expr(each.name())}, true, &block));
    });
  } else {
    const RE2 pattern(selector.text, RE2::Quiet);
    if (selector.type != rows::Type::kText || !pattern.ok())
      builder_.fail(selector.at, "COLUMNS takes a regular expression, a star, a list of names or a lambda",
                    "write COLUMNS('^price')");
    std::erase_if(columns, [&](const NamedColumn& each) { return !RE2::PartialMatch(each.name(), pattern); });
  }
  if (columns.empty()) builder_.fail(call.at, "COLUMNS matches no column", "DESCRIBE shows the names");
  return columns;
}

std::vector<SelectItem> Binder::expanded_item(const SelectItem& item, const Table& table) {
  if (!has_columns_call(item.value)) return {item};
  std::map<uint32_t, std::vector<NamedColumn>> chosen;  // By the place of the call.
  const Syntax* const first = find_columns_call(item.value);
  const auto choose = [&](const Syntax& call) -> const std::vector<NamedColumn>& {
    if (!chosen.contains(call.at)) chosen[call.at] = chosen_columns(call, table);
    return chosen[call.at];
  };
  if (first == nullptr) return {{with_column(item.value, 0, choose), item.alias}};
  std::vector<SelectItem> items;
  for (const NamedColumn& column : choose(*first)) {
    if (!builder_.spend(item.value.end - std::min(item.value.begin, item.value.end), first->at)) break;
    items.push_back({with_column(item.value, items.size(), choose),
                     {alias_for(item.alias.text, first->arguments[0], column.name()), first->at}});
  }
  return items.empty() ? std::vector{item} : items;
}

// In WHERE, the condition must hold for all the columns.
std::optional<Query> Binder::with_columns_expanded(const Query& query, const Table& table) {
  const Select& select = query.select;
  const bool has_condition = select.where && has_columns_call(*select.where);
  if (!has_condition && std::ranges::none_of(select.items, has_columns_call, &SelectItem::value)) return std::nullopt;
  Query result = query;
  result.select.items.clear();
  for (const SelectItem& item : select.items)
    for (SelectItem& each : expanded_item(item, table)) result.select.items.push_back(std::move(each));
  if (!has_condition) return result;
  Syntax all{.kind = Syntax::Kind::kAnd, .text = "and"};
  for (const Syntax& term :
       select.where->kind == Syntax::Kind::kAnd ? select.where->arguments : std::vector{*select.where})
    for (SelectItem& each : expanded_item({term}, table)) all.arguments.push_back(std::move(each.value));
  result.select.where = std::move(all);
  return result;
}
}  // namespace rs::sql
