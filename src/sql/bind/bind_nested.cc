// Lambdas, and UNNEST of lists and structs.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "sql/bind/binder.h"
#include "sql/bind/functions.h"
#include "sql/bind/library_functions.h"
#include "sql/bind/result_types.h"
#include "sql/postgres/differences.h"

namespace rs::sql {
namespace {
bool is_unnest_call(const Syntax& tree) { return is_call_of(tree, "unnest") && tree.arguments.size() == 1; }

void collect_unnests(const Syntax& tree, std::vector<const Syntax*>* found) {
  if (is_unnest_call(tree)) return found->push_back(&tree);
  for (const Syntax& argument : tree.arguments) collect_unnests(argument, found);
}

// Binding such an expression changes no relation, so it can be done twice.
bool is_plain_expression(const Syntax& tree) {
  const bool has_rows = is_call_of(tree, kSubqueryCall) || is_call_of(tree, "unnest") ||
                        is_call_of(tree, "generate_series") || is_call_of(tree, "random") || is_call_of(tree, "uuid") ||
                        is_call_of(tree, "grouping");
  return !has_rows && !is_aggregate_call(tree) && !is_window_call(tree) &&
         std::ranges::all_of(tree.arguments, is_plain_expression);
}

bool asks_for_recursion(const Syntax& option) {
  return is_call_of(option, kNamedArgumentCall) && same_name(option.arguments[0].text, "recursive") &&
         option.arguments[1].text == "true";
}

void add_members(const std::string& name, const Expr& value, bool goes_deeper, std::vector<NamedColumn>* members) {
  if (!value.has_type(TypeKind::kStruct)) return members->push_back({"", {name}, value});
  for (const DataType& member : value.type.children) {
    const Expr part = element_of(value, text_expr(member.name));
    if (goes_deeper)
      add_members(member.name, part, true, members);
    else
      members->push_back({"", {member.name}, part});
  }
}

// An accumulator may outgrow the type of the elements.
DataType widened_type(DataType type) {
  if (type.is_integer() && type.kind != TypeKind::kInt128) type.kind = TypeKind::kInt64;
  if (type.kind == TypeKind::kDecimal) type.precision = type.scale = 0;
  if (type.is_number()) type.spelling = DataType::Spelling::kVarious;
  return type;
}
}  // namespace

// Where a list is wanted, generate_series() gives one, and not rows.
Expr Binder::list_argument(const Syntax& tree, Block* block) {
  if (!is_call_of(tree, "generate_series")) return expression(tree, block);
  std::vector<Expr> bounds;
  bounds.reserve(tree.arguments.size());
  for (const Syntax& argument : tree.arguments) bounds.push_back(expression(argument, block));
  return written_call(tree.text, std::move(bounds), tree.at, &builder_);
}

Expr Binder::lambda_call(const Syntax& tree, Block* block) {
  using enum rows::LambdaArgument;
  const bool reduces = tree.text == "list_reduce", filters = tree.text == "list_filter";
  const std::vector<Syntax>& given = tree.arguments;
  if (!builder_.rules->has_column_types) fail_without_types(tree.at, "a lambda", &builder_);
  if (given.size() < 2 || given.size() > (reduces ? 3 : 2) || !is_call_of(given[1], kLambdaCall) ||
      given[1].arguments.size() < (reduces ? 3 : 2) || given[1].arguments.size() > (reduces ? 4 : 3))
    builder_.fail(tree.at, "`" + tree.text + "` takes an array and a lambda",
                  "write " + tree.text + (reduces ? "(array, (a, x) -> a + x)" : "(array, x -> x > 0)"));
  if (builder_.failed()) return {};
  const size_t number = variables_.size();
  const Expr list = list_argument(given[0], block);
  const DataType element = element_type(list.type);
  std::vector<Expr> values = {lambda_argument(number, kElement, element),
                              lambda_argument(number, kPosition, types::kBigint)};
  std::vector<Expr> arguments = {list, {}, integer_expr(static_cast<int64_t>(number))};
  if (given.size() > 2) arguments.push_back(expression(given[2], block));
  if (reduces)
    values.insert(values.begin(),
                  lambda_argument(number, kAccumulator, widened_type(given.size() > 2 ? arguments[3].type : element)));
  arguments[1] = builder_.keys().missing_as_null(lambda_body(given[1], values, filters, block));
  const DataType type = reduces ? widened_type(arguments[1].type) : list_type(filters ? element : arguments[1].type);
  const std::string_view function = reduces ? rows::kReduceCall : filters ? rows::kSelectCall : rows::kTransformCall;
  const Expr call = call_expr(std::string(function), type, std::move(arguments));
  return reduces ? builder_.keys().element(in_form_of_type(call, false)) : call;
}

// The variables of the lambda stand for the first of these values.
Expr Binder::lambda_body(const Syntax& lambda, const std::vector<Expr>& values, bool is_condition, Block* block) {
  const size_t outer = variables_.size();
  for (size_t i = 0; i + 1 < lambda.arguments.size(); ++i)
    variables_.push_back({"", {lambda.arguments[i].text}, values.at(i)});
  Expr body = is_condition ? condition(lambda.arguments.back(), block) : expression(lambda.arguments.back(), block);
  variables_.resize(outer);
  return body;
}

Expr Binder::unnest(const Syntax& array, uint32_t at, Block* block) {
  const Expr list = regrouped(list_argument(array, block), *block);
  if (list.has_type(TypeKind::kStruct) || list.has_type(TypeKind::kMap))
    builder_.fail(at, "here, UNNEST takes an array",
                  list.has_type(TypeKind::kMap)
                      ? "write UNNEST(map_entries(x))"
                      : "a struct needs UNNEST(x) by itself in a select list; name it in a subquery first");
  RS_CHECK(block->table.relation != nullptr, "the clause has rows");
  // Without column types, no list has a type.
  const DataType type = list.is_call("generate_series") && builder_.dialect == Dialect::kScripts ? types::kBigint
                        : list.is_call("string_split")                                           ? types::kText
                                                       : element_type(list.type);
  return builder_.unnest(&block->table.relation, list, type, at);
}

// Each row has the elements of one position. Shorter lists give nulls.
std::vector<Expr> Binder::unnest_together(const std::vector<Expr>& lists, uint32_t at, Block* block) {
  if (!builder_.rules->has_column_types) fail_without_types(at, "UNNEST of several arrays", &builder_);
  const Expr row = builder_.unnest(&block->table.relation, call_expr("zip_lists", types::kAny, lists), types::kAny, at);
  std::vector<Output> outputs;
  std::vector<Expr> elements;
  for (const Expr& list : lists) {
    const Expr place = integer_expr(std::ssize(elements) + 1);
    const Expr element = in_form_of_type(call_expr("list_extract", element_type(list.type), {row, place}), false);
    elements.push_back(builder_.define(builder_.keys().element(element), &outputs));
  }
  block->table.relation = builder_.extend(block->table.relation, std::move(outputs));
  return elements;
}

// As in DuckDB and PostgreSQL, several UNNESTs in a select list advance together.
void Binder::unnest_select_list(Block* block) {
  std::vector<const Syntax*> calls;
  for (const Item& item : block->items)
    if (item.syntax != nullptr) collect_unnests(*item.syntax, &calls);
  // Each element gets a random value of its own, so the rows must exist before they are numbered.
  const auto is_random = [](const Item& item) {
    return item.syntax != nullptr && contains_call(*item.syntax, is_random_call);
  };
  if (calls.size() == 1 && std::ranges::any_of(block->items, is_random)) {
    Expr element = expression(*calls[0], block);
    block->computed[calls[0]] = std::move(element);
  }
  if (calls.size() < 2 || block->has_unnest) return;
  block->has_unnest = true;
  std::vector<Expr> lists;
  lists.reserve(calls.size());
  for (const Syntax* call : calls) lists.push_back(regrouped(list_argument(call->arguments[0], block), *block));
  const std::vector<Expr> elements = unnest_together(lists, calls[0]->at, block);
  for (size_t i = 0; i < calls.size(); ++i) block->computed[calls[i]] = elements[i];
}

// Adds an item for each member if `item` unnests a struct, or lists down to structs. Returns false for any other item.
bool Binder::list_members(const SelectItem& item, Block* block) {
  const Syntax& call = item.value;
  const bool is_recursive =
      is_call_of(call, "unnest") && call.arguments.size() == 2 && asks_for_recursion(call.arguments[1]);
  if ((!is_recursive && !is_unnest_call(call)) || !builder_.rules->has_column_types) return false;
  const bool is_twice = !is_recursive && is_unnest_call(call.arguments[0]);
  const Syntax& whole = is_twice ? call.arguments[0].arguments[0] : call.arguments[0];
  const Select& select = *block->select;
  const auto summarizes = [](const SelectItem& each) {
    return contains_call(each.value, is_aggregate_call) || contains_call(each.value, is_window_call);
  };
  const bool may_add_rows = select.group_by.empty() && !select.groups_by_all && !select.having && !select.qualify &&
                            !block->has_unnest && std::ranges::none_of(select.items, summarizes);
  if (is_recursive && (!may_add_rows || !is_plain_expression(whole)))
    builder_.fail(call.at, "a recursive UNNEST is not supported beside aggregates, window functions or another UNNEST",
                  "move those into a subquery");
  if (!is_plain_expression(whole) || (is_twice && !may_add_rows)) return false;
  block->clause = "SELECT";
  Expr value = expression(whole, block);
  if (!is_recursive && (is_twice ? element_type(value.type) : value.type).kind != TypeKind::kStruct) return false;
  while (value.has_type(TypeKind::kList)) {
    value = builder_.unnest(&block->table.relation, value, element_type(value.type), call.at);
    block->has_unnest = true;
  }
  std::vector<NamedColumn> members;
  add_members(item.alias.text.empty() ? default_name(call, text_) : item.alias.text, value, is_recursive, &members);
  for (NamedColumn& member : members)
    block->items.push_back({member.name(), nullptr, builder_.keys().element(std::move(member.value))});
  return true;
}
}  // namespace rs::sql
