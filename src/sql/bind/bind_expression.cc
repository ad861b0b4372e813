// Names, operators and calls.
#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/hash.h"
#include "base/rules.h"
#include "sql/bind/binder.h"
#include "sql/bind/calendar_days.h"
#include "sql/bind/casts.h"
#include "sql/bind/database_use.h"
#include "sql/bind/functions.h"
#include "sql/bind/library_functions.h"
#include "sql/bind/time_functions.h"
#include "sql/postgres/differences.h"
#include "sql/syntax/sql_functions.h"
#include "sql/syntax/unsupported.h"

namespace rs::sql {
namespace {
bool wraps_subquery(const Syntax& tree, std::string_view name) {
  return is_call_of(tree, name) && tree.arguments.size() == 1 && is_call_of(tree.arguments[0], kSubqueryCall);
}

bool is_quantifier(const Syntax& tree) {
  return (is_call_of(tree, "any") || is_call_of(tree, "some") || is_call_of(tree, "all")) && tree.arguments.size() == 1;
}

bool is_comparison_sign(std::string_view name) {
  constexpr std::string_view kSigns[] = {"=", "!=", "<", "<=", ">", ">="};
  return std::ranges::count(kSigns, name) > 0;
}

// Flink names the bounds of a window in GROUP BY by calls such as tumble_start(...). Returns 0 for a start.
std::optional<size_t> window_bound_named(const std::string& name) {
  for (const char* kind : {"tumble", "hop", "session"})
    for (const size_t bound : {0, 1})
      if (name == absl::StrCat(kind, bound == 0 ? "_start" : "_end")) return bound;
  return std::nullopt;
}

// To find the types that release 0.5.0 announced, a tree of PostgreSQL's dialect is bound in that of scripts.
std::string former_name(const std::string& name) {
  using Names = std::pair<std::string_view, const char*>;
  constexpr Names kFormerNames[] = {{"extract", "date_part"},
                                    {"->", "json_extract"},
                                    {"->>", "json_extract_string"},
                                    {"similar()", "like"},
                                    {"date_bin", "time_bucket"}};
  const Names* const found = std::ranges::find(kFormerNames, name, &Names::first);
  return found != std::end(kFormerNames) ? found->second : name;
}

// The arguments of such a function may be keywords, so it is refused before they are bound.
void refuse_unsupported_function(const Syntax& call, PlanBuilder* builder) {
  const std::string& name = call.text;
  if (builder->dialect == Dialect::kPostgres && is_postgres_function(name)) return;
  const std::string_view advice = advice_for_function(name);
  const bool is_clock = is_clock_keyword(name);
  if ((name == "encode" || name == "decode") && call.arguments.size() > 1)
    return builder->fail(
        call.at, absl::StrCat("`", name, "` is not supported with ", call.arguments.size(), " arguments"), advice);
  if (advice.empty() || rows::find_function(name) != nullptr || !sql_functions_named(name).empty() ||
      is_aggregate_call(call) || (is_clock && call.arguments.empty()))
    return;
  builder->fail(call.at, "the function `" + name + (is_clock ? "(precision)" : "") + "` is not supported", advice);
}

// Returns the message for a call that SQL has but that cannot stand here, or nothing.
std::string misplaced_call(const std::string& name) {
  if (name == "row")
    return "a row of several values is only supported in comparisons, GROUP BY and count(DISTINCT ...)";
  if (name == "unnest") return "UNNEST cannot stand here; write FROM t, UNNEST(array) AS u(x)";
  if (name == kColumnsCall || name == kUnpackCall)
    return "COLUMNS is only supported in a select list, in WHERE and in UNPIVOT; write ORDER BY ALL, or GROUP BY ALL";
  if (name == kNamedArgumentCall) return "a named argument is not supported here";
  if (name == kLambdaCall) return "a lambda can only be the second argument";
  if (name == "any" || name == "some" || name == "all" || name == "exists")
    return absl::AsciiStrToUpper(name) + " is not supported in this form";
  return is_ranking_or_offset(name) ? "`" + name + "` is a window function, so it needs OVER (...)" : "";
}

const char* advice_for_misplaced_call(const std::string& name) {
  if (name == "row") return "for a struct, write {'a': 1, 'b': 2}";
  if (name == "all") return "write len([x FOR x IN array IF CONDITION]) = len(array)";
  return name == "any" || name == "some" ? "write len([x FOR x IN array IF CONDITION]) > 0" : "";
}
}  // namespace

Expr Binder::expression(const Syntax& tree, Block* block) {
  if (const auto known = block->computed.find(&tree); known != block->computed.end())
    return builder_.spend(size_of(known->second), tree.at) ? known->second : Expr();
  if (depth_ > 2 * rows::kMaxExpressionDepth) builder_.fail(tree.at, "the aliases are nested too deeply", "");
  if (!builder_.spend(1, tree.at)) return {};
  ++depth_;
  Expr result;
  if (tree.kind == Syntax::Kind::kColumn) {
    result = column(tree, block);
    if (result.is_column() && !builder_.facts(result.column).warning.empty())
      warn(builder_.facts(result.column).warning);
  } else if (tree.kind == Syntax::Kind::kLiteral) {
    result = bind_literal(tree, &builder_);
  } else if (tree.kind == Syntax::Kind::kStar) {
    builder_.fail(tree.at, "expected a value before *", "name a column; only count(*) takes a star");
  } else if (tree.kind == Syntax::Kind::kCall) {
    result = call(tree, block);
  } else {
    const bool is_case = tree.kind == Syntax::Kind::kCase, is_coalesce = tree.kind == Syntax::Kind::kCoalesce;
    std::vector<Expr> arguments;
    for (const Syntax& argument : tree.arguments) {
      const bool is_test = is_case ? arguments.size() % 2 == 0 && &argument != &tree.arguments.back() : !is_coalesce;
      arguments.push_back(is_test ? condition(argument, block) : expression(argument, block));
    }
    result = written_call(is_case       ? "case"
                          : is_coalesce ? "coalesce"
                                        : tree.text,
                          std::move(arguments), tree.at, &builder_);
    if (!is_case && !is_coalesce) result.type = types::kBoolean;
  }
  --depth_;
  result.at = tree.at;
  return result;
}

Expr Binder::value(const Syntax& tree, Block* block) { return regrouped(expression(tree, block), *block); }

Expr Binder::condition(const Syntax& tree, Block* block) {
  Expr result = expression(tree, block);
  if (result.has_type(TypeKind::kBoolean) || result.has_type(TypeKind::kNull)) return result;
  if (result.type.is_final())
    builder_.fail(tree.at, "expected a condition", "compare the value with something: = <> < > IN LIKE");
  return test_expr("cast_boolean", {std::move(result)});
}

Expr Binder::constant(const Syntax& tree) {
  Block block{.clause = "a constant"};
  return expression(tree, &block);
}

Table Binder::Block::columns_like(const Syntax& name) const {
  std::set<size_t> places;
  for (size_t step = 0; step < std::min<size_t>(name.path.size(), 2); ++step)  // The first may name a table.
    for (const size_t place : columns_by_name.places_of(name.path[step].name, table.columns, &NamedColumn::name))
      places.insert(place);
  Table like;
  for (const size_t place : places) like.columns.push_back(table.columns[place]);
  return like;
}

std::vector<const Binder::Item*> Binder::Block::items_named(const std::string& name) const {
  std::vector<const Item*> named;
  for (const size_t place : items_by_name.places_of(name, items, &Item::name)) named.push_back(&items[place]);
  return named;
}

// TABLE.column wins over a member of a column. For a bare name, a known column wins, then an alias of the select list,
// and then a name that a later record may have.
Expr Binder::column(const Syntax& name, Block* block) {
  for (const NamedColumn& variable : std::views::reverse(variables_))
    if (std::optional<Expr> found = find_column({.columns = {variable}}, name, false, &builder_)) return *found;
  const auto is_of_named_table = [&](const NamedColumn& each) { return same_name(each.table, name.path[0].name); };
  for (Block* each = block; each != nullptr && name.path.size() > 1; each = each->outer) {
    Table named = each->columns_like(name);
    std::erase_if(named.columns, std::not_fn(is_of_named_table));
    if (std::optional<Expr> found = find_column(named, name, false, &builder_))
      return each == block ? *found : regrouped(*found, *each);
  }
  const std::optional<Expr> own = find_column(block->columns_like(name), name, false, &builder_);
  if (name.path.size() == 1 && (!own || block->ungrouped)) {
    const auto is_in_key = [&](const GroupKey& key) { return uses_any(key.value, columns_of(*own)); };
    for (const Item* item : block->items_named(name.text))
      if (item->has_alias && !block->open_items.contains(item->syntax) &&
          (!own || std::ranges::none_of(block->keys, is_in_key)))
        return item_value(*item, block);
  }
  if (own) return *own;
  for (Block* outer = block->outer; outer != nullptr; outer = outer->outer)
    if (std::optional<Expr> found = find_column(outer->columns_like(name), name, false, &builder_))
      return regrouped(*found, *outer);
  return unknown_column(name, block);
}

// A row that becomes JSON has a marker, which is null where an outer join has found none. A function that gives rows
// has one column, for which its alias stands.
std::optional<Expr> Binder::whole_row(const Syntax& name, Block* block) {
  std::optional<Expr> marker;
  std::vector<Expr> members;
  for (const NamedColumn& column : block->table.columns) {
    if (!same_name(column.table, name.text)) continue;
    if (column.name() == kRowMarker) marker = column.value;
    if (column.is_shown() || column.visibility == NamedColumn::Visibility::kQualified)
      members.insert(members.end(), {text_expr(column.name()), column.value});
  }
  if (members.size() == 2 && (members[0].text == "generate_series" || members[0].text == "range" ||
                              (members[0].text == "value" && builder_.dialect == Dialect::kPostgres)))
    return members[1];
  if (!marker) return std::nullopt;
  return only_if(*marker, bind_function("struct_pack", std::move(members), name.at, &builder_));
}

Expr Binder::unknown_column(const Syntax& name, Block* block) {
  if (access_.database != nullptr && !name.quoted)
    for (const auto& [word, value] : access_.database->options.constants)
      if (same_name(word, name.text)) return text_expr(value);
  std::vector<std::string> names, tables;
  std::set<std::string_view> listed;
  for (const Block* each = block; each != nullptr; each = each->outer) {
    for (const NamedColumn& column : each->table.columns) {
      if (std::ranges::count(tables, column.table) == 0) tables.push_back(column.table);
      if (column.is_shown() && listed.insert(column.name()).second) names.push_back(column.name());
    }
  }
  const bool begins_with_table =
      std::ranges::any_of(tables, [&](auto& table) { return same_name(table, name.path[0].name); });
  const bool is_qualified = name.path.size() > 1 && begins_with_table;
  const std::string& wanted = name.path[is_qualified].name;
  if (const std::string lower = absl::AsciiStrToLower(wanted); !name.quoted && !is_qualified && is_clock_keyword(lower))
    return bind_function(lower, {}, name.at, &builder_);
  if (begins_with_table && !is_qualified && !find_column(block->table, name, true, &builder_)) {
    if (std::optional<Expr> row = whole_row(name, block)) return *std::move(row);
    builder_.fail(name.at, "a whole row as a value is not supported", "list its columns: {'id': id, 'name': name}");
  }
  const std::string near = nearest_name(wanted, names);
  for (Block* each = block; each != nullptr && (near.empty() || name.quoted || is_qualified); each = each->outer) {
    const auto has_table = [&](const NamedColumn& column) { return same_name(column.table, name.path[0].name); };
    if (is_qualified && std::ranges::none_of(each->table.columns, has_table)) continue;
    const std::optional<Expr> found = find_column(each->table, name, true, &builder_);
    if (!found) continue;
    if (!each->table.shown().empty()) warn("the first records have no `" + wanted + "`, so it may always be null");
    return each == block ? *found : regrouped(*found, *each);
  }
  constexpr size_t kNamesShown = 20;
  std::string next = names.empty() ? "put text in single quotes" : "the columns are ";
  next += absl::StrJoin(names.begin(), names.begin() + std::min(names.size(), kNamesShown), ", ");
  if (name.quoted && !names.empty()) next = "put text in single quotes; " + next;
  if (!near.empty() && !same_name(near, wanted)) next = "did you mean " + near + "?";
  fail_with_state(name.at, "42703", "there is no column `" + name.text + "`", next);
  return {};
}

Expr Binder::call(const Syntax& tree, Block* block) {
  const bool is_former = builder_.dialect == Dialect::kScripts && access_.database != nullptr;
  const std::string name = is_former ? former_name(tree.text) : tree.text;
  if (name == kSubqueryCall) return scalar_subquery(tree, block);
  if (name == kParameterCall) return parameter(tree);
  if (name == kMacroCall || name == kMacroArgumentCall) return macro_part(tree, block);
  if (name == "list_transform" || name == "list_filter" || name == "list_reduce") return lambda_call(tree, block);
  if (is_random_call(tree)) return random_value(tree, block);
  refuse_unsupported_function(tree, &builder_);
  if (wraps_subquery(tree, "exists")) return exists(tree.arguments[0], block);
  if (name == "in" && tree.arguments.size() == 2 && is_call_of(tree.arguments[1], kSubqueryCall))
    return quantified("=", tree.arguments[0], tree.arguments[1], false, block);
  if (is_comparison_sign(name) && is_quantifier(tree.arguments[1])) {
    const std::string& word = tree.arguments[1].text;
    const Syntax& values = tree.arguments[1].arguments[0];
    if (is_call_of(values, kSubqueryCall)) return quantified(name, tree.arguments[0], values, word == "all", block);
    if (builder_.rules->has_null_logic_in_any || (name == "=" && word == "any"))
      return quantified_list(tree, word == "all", block);
  }
  if (is_aggregate_call(tree) || is_window_call(tree) || rows::is_call_clause(tree) || name == "grouping") {
    builder_.fail(
        tree.at,
        absl::StrCat(is_window_call(tree) ? "a window function" : "an aggregate", " is not allowed in ", block->clause),
        is_window_call(tree) ? "filter on it with QUALIFY, or compute it in a subquery"
                             : "filter on it with HAVING, or compute it in a subquery");
    return {};
  }
  if ((is_comparison_sign(name) || name == "in") && is_call_of(tree.arguments[0], "row")) {
    std::vector<Expr> tests;
    for (size_t i = 1; i < tree.arguments.size(); ++i)
      tests.push_back(comparison(name == "in" ? "=" : name, row_of(tree.arguments[0], block),
                                 row_of(tree.arguments[i], block), tree.at));
    return any_of(std::move(tests));
  }
  if (name == "proctime" && tree.arguments.empty()) return call_expr(name, types::kTimestampUtc, {});
  if (const std::optional<size_t> bound = window_bound_named(name); bound && !block->window_bounds.empty())
    return block->window_bounds[*bound];
  const bool is_series = name == "generate_series";  // As in PostgreSQL, it gives rows in a select list.
  if ((is_series || (name == "unnest" && tree.arguments.size() == 1)) && block->clause == std::string_view("SELECT")) {
    if (block->has_unnest || !variables_.empty())
      builder_.fail(tree.at, "this call cannot give further rows", "write UNNEST(...) around it, or join it in FROM");
    Expr element = unnest(is_series ? tree : tree.arguments[0], tree.at, block);
    block->has_unnest = true;
    return element;
  }
  if (const std::string message = misplaced_call(name); !message.empty())
    builder_.fail(tree.at, message, advice_for_misplaced_call(name));
  if (tree.distinct) builder_.fail(tree.at, "DISTINCT is only allowed in an aggregate", "remove it");
  std::vector<Expr> arguments;
  for (const Syntax& argument : tree.arguments)
    arguments.push_back(name == "not"      ? condition(argument, block)
                        : takes_list(name) ? list_argument(argument, block)
                                           : expression(argument, block));
  infer_parameter_types(tree, &arguments);
  if (is_former && name == "date_part" && !arguments.empty() &&
      (arguments[0].text == "decade" || arguments[0].text == "century"))
    arguments[0].text = "year";  // It has the same type, and only the parser of scripts knows the others.
  if (name == "list_value" || name == "struct_pack" || (tree.target != nullptr && tree.target->is_interval()))
    for (Expr& part : arguments) part = with_calendar_days(std::move(part), &builder_);
  if (tree.target != nullptr) return written_cast(tree, std::move(arguments), &builder_);
  if (name == "cast_duration" && arguments.size() == 1) {  // This is INTERVAL '...'.
    Syntax cast{.text = name, .at = tree.at, .target = std::make_shared<const DataType>(types::kInterval)};
    return bind_cast(cast, std::move(arguments), false, &builder_);
  }
  return written_call(name, std::move(arguments), tree.at, &builder_);
}

Expr Binder::comparison(const std::string& sign, const std::vector<Expr>& left, const std::vector<Expr>& right,
                        uint32_t at) {
  if (left.size() != right.size())
    builder_.fail(at, absl::StrCat("this compares ", left.size(), " values with ", right.size()), "");
  if (builder_.failed()) return {};
  const auto test = [&](const std::string& own, size_t i) {
    return written_call(own, {left[i], right[i]}, at, &builder_);
  };
  if (sign == "=" || sign == "!=" || left.empty()) {  // EXISTS compares no values.
    std::vector<Expr> tests;
    for (size_t i = 0; i < left.size() && !builder_.failed(); ++i) tests.push_back(test(sign, i));
    return sign == "!=" ? any_of(std::move(tests)) : all_of(std::move(tests));
  }
  // The first pair that differs decides. In this form, the first test can choose a range of an index.
  const std::string strict = sign.substr(0, 1);
  if (left.size() > rows::kMaxExpressionDepth / 2) builder_.fail(at, too_deep_error(at));
  Expr rest = test(sign, left.size() - 1);
  for (size_t i = left.size() - 1; i-- > 0 && !builder_.failed();)
    rest = all_of({test(strict + "=", i), any_of({test(strict, i), std::move(rest)})});
  return rest;
}

std::vector<Expr> Binder::row_of(const Syntax& tree, Block* block) {
  if (!is_call_of(tree, "row")) return {value(tree, block)};
  std::vector<Expr> values;
  for (const Syntax& element : tree.arguments) values.push_back(value(element, block));
  return values;
}

// Replaces the keys of the block's aggregate by their columns. No other column of its input may remain.
Expr Binder::regrouped(Expr value, const Block& block) {
  if (!block.ungrouped || !uses_any(value, *block.ungrouped)) return value;
  if (const auto key = block.key_places.find(value); key != block.key_places.end())
    return block.keys[key->second].column;
  if (value.is_column()) {
    const std::string name = builder_.facts(value.column).name;
    // In HAVING, the name may be the alias of a key that is computed from this column.
    for (const Item& item : block.clause == std::string_view("HAVING") ? block.items : std::vector<Item>())
      if (item.has_alias && same_name(item.name, name) && block.computed.contains(item.syntax))
        return block.computed.at(item.syntax);
    if (block.clause == std::string_view("DISTINCT"))
      builder_.fail(value.at, "with DISTINCT, ORDER BY can only use the select list", "add " + name + " to it");
    builder_.fail(value.at, "`" + name + "` is neither in GROUP BY nor inside an aggregate",
                  "add it to GROUP BY, write GROUP BY ALL, or use an aggregate such as max(" + name + ")");
  }
  for (Expr& argument : value.arguments) argument = regrouped(std::move(argument), block);
  return value;
}

Expr Binder::macro_part(const Syntax& tree, Block* block) {
  const std::string& number = tree.arguments.at(1).text;
  if (tree.text == kMacroCall) {
    macro_calls_[number] = {block, variables_};
    Expr body = expression(tree.arguments[0], block);
    macro_calls_.erase(number);
    return body;
  }
  const auto found = macro_calls_.find(number);  // Aggregates are bound before the expression that has them.
  MacroCall caller = found != macro_calls_.end() ? found->second : MacroCall{block};
  std::swap(variables_, caller.variables);
  Expr argument = caller.block == block ? expression(tree.arguments[0], block) : value(tree.arguments[0], caller.block);
  std::swap(variables_, caller.variables);
  return argument;
}

// The origin of a row is its number in the order of the input, which a replay repeats. Numbering also keeps the
// optimizer from moving or copying the call.
Expr Binder::random_value(const Syntax& tree, Block* block) {
  const std::string call = "`" + tree.text + "()`";
  if (!builder_.rules->has_column_types) fail_without_types(tree.at, call, &builder_);
  const std::string& name = tree.arguments.at(0).text;
  if (const auto known = block->random_values.find(name); known != block->random_values.end()) return known->second;
  if (!builder_.random_seed)
    builder_.fail(tree.at, call + " is not supported in a job that is saved or exported",
                  "run the script itself, or write hash(id)");
  if (block->table.relation == nullptr || !variables_.empty())
    builder_.fail(tree.at, call + " is not supported in " + (variables_.empty() ? block->clause : "a lambda"),
                  "compute it as a column of a subquery");
  if (builder_.failed()) return {};
  builder_.uses_start = true;
  const Expr number = builder_.new_column("row_number", types::kBigint);
  builder_.facts(number.column).seeds_random_values = true;
  block->table.relation = builder_.make({.kind = Relation::Kind::kOver,
                                         .at = tree.at,
                                         .inputs = {block->table.relation},
                                         .calls = {{.id = number.column, .function = "row_number"}}});
  const Expr seed =
      integer_expr(static_cast<int64_t>(hash64(absl::StrCat(++random_calls_), builder_.random_seed.value_or(0)) >> 1));
  const DataType type = tree.text == "uuid" ? DataType{TypeKind::kUuid} : types::kDouble;
  Expr value = call_expr("seeded_" + tree.text, type, {seed, number});
  value.at = tree.at;
  return block->random_values[name] = std::move(value);
}
}  // namespace rs::sql
