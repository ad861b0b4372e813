#include "operators/operands.h"

#include <algorithm>

#include "operators/descriptor.h"
#include "rows/expr/over.h"
#include "rows/expr/printer.h"

namespace rs {
namespace {
using ListItems = std::vector<rows::ListItem>;

ListItems stored_items(const auto& list) { return list.items; }
ListItems stored_items(const FilterArguments& filter) { return {{filter.condition}}; }
ListItems stored_items(const LimitArguments&) { return {}; }
ListItems stored_items(const WindowArguments& window) { return window.time ? ListItems{*window.time} : ListItems(); }
ListItems stored_items(const JoinArguments& join) {
  ListItems items;
  const auto add = [&items](const OwnedWord& column) { items.push_back({rows::column_syntax({column.text})}); };
  for (const JoinArguments::Pair& key : join.keys) std::ranges::for_each(key, add);
  if (join.time) std::ranges::for_each(*join.time, add);
  if (join.ends) add(*join.ends);
  if (join.condition) items.push_back({*join.condition});
  return items;
}

bool restore_items(ListItems items, auto* list) {
  list->items = std::move(items);
  return !list->items.empty() || std::is_same_v<decltype(list), ListArguments*>;
}
bool restore_items(ListItems items, FilterArguments* filter) {
  if (!items.empty()) filter->condition = std::move(items[0].value);
  return items.size() == 1;
}
bool restore_items(const ListItems& items, LimitArguments*) { return items.empty(); }
bool restore_items(ListItems items, WindowArguments* window) {
  if (!items.empty()) window->time = std::move(items[0]);
  return items.size() <= 1 && !window->size.text.empty();
}
bool restore_items(ListItems items, JoinArguments* join) {
  const auto column = [&items](size_t index) { return StageWord{items[index].value.text}; };
  const size_t columns = items.size() / 2 * 2, times = join->within_micros || has_versions(join->as_of) ? 2 : 0;
  if (columns < 2 + times || !std::all_of(items.data(), items.data() + columns, is_bare_column)) return false;
  for (size_t i = 0; i < columns - times; i += 2) join->keys.push_back({column(i), column(i + 1)});
  if (times > 0) join->time = JoinArguments::Pair{column(columns - 2), column(columns - 1)};
  if (columns < items.size() && has_versions(join->as_of)) join->ends = column(columns);
  if (columns < items.size() && !join->ends) join->condition = std::move(items.back().value);
  return join->expiry_micros != 0;
}
}  // namespace

bool is_bare_column(const rows::ListItem& item) {
  return !item.name && !item.descending && item.value.kind == rows::Syntax::Kind::kColumn && !item.value.quoted;
}

ListItems items_of(const Operands& operands) {
  return std::visit([](const auto& arguments) { return stored_items(arguments); }, operands);
}

bool set_items(ListItems items, Operands* operands) {
  // Only its items tell a plain `set` from one with window functions.
  if (std::holds_alternative<OverArguments>(*operands) && !items.empty() && !rows::clauses_of(items[0].value).has_over)
    *operands = ListArguments();
  return std::visit([&items](auto& arguments) { return restore_items(std::move(items), &arguments); }, *operands);
}

StatusOr<ListItems> items_of(const VerbCall& call, size_t* end) {
  if (call.operands == nullptr) return rows::parse_list(call.arguments, end);
  if (end != nullptr) *end = call.arguments.size();
  return items_of(*call.operands);
}

StatusOr<rows::Syntax> condition_of(const VerbCall& call) {
  const FilterArguments* const filter = std::get_if<FilterArguments>(call.operands);
  return filter != nullptr ? filter->condition : rows::parse_expression(call.arguments);
}

StatusOr<ListArguments> parse_list_arguments(const VerbCall& call, const RowScope&) {
  if (has_no_words(call.arguments)) return ListArguments();
  RS_ASSIGN_OR_RETURN(items, rows::parse_list(call.arguments));
  return ListArguments{std::move(items)};
}
}  // namespace rs
