// Comparisons with ANY or ALL of the elements of a list.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/rules.h"
#include "base/uuid.h"
#include "rows/formats/postgres_text.h"
#include "sql/bind/binder.h"
#include "sql/bind/functions.h"
#include "sql/bind/library_functions.h"
#include "sql/bind/result_types.h"
#include "sql/postgres/differences.h"

namespace rs::sql {
namespace {
// True if only AND and OR lie between a filter and this part of it. Null and false then keep the same rows.
bool is_plain_term(const Syntax& part, const Syntax& filter) {
  const auto has_part = [&part](const Syntax& term) { return is_plain_term(part, term); };
  const bool is_junction = filter.kind == Syntax::Kind::kAnd || filter.kind == Syntax::Kind::kOr;
  return &part == &filter || (is_junction && std::ranges::any_of(filter.arguments, has_part));
}

// Returns a test for each element of a written list that may be null.
std::vector<Expr> null_tests_of(const Expr& list) {
  std::vector<Expr> tests;
  for (const Expr& element : list.arguments)
    if (!element.is_literal() || element.has_type(TypeKind::kNull)) tests.push_back(test_expr("is_null", {element}));
  return tests;
}

// Returns a literal for an integer, a text or a UUID in its usual spelling, which need no cast.
std::optional<Expr> plain_constant_for(const DataType& type, std::string text, bool is_number) {
  if (int64_t number = 0; type.is_integer())
    return absl::SimpleAtoi(text, &number) ? std::optional(integer_expr(number)) : std::nullopt;
  if (type.kind == TypeKind::kUuid && text.size() == 2 * kUuidBytes)  // Some drivers leave out the hyphens.
    for (const size_t place : {20, 16, 12, 8}) text.insert(place, "-");
  const bool is_text = type.kind == TypeKind::kUuid
                           ? parse_uuid(text).has_value()
                           : type.kind == TypeKind::kText && !is_padded_text(type) && !is_number;
  return is_text ? std::optional(text_expr(std::move(text))) : std::nullopt;
}

// Adds the elements of a written array, which may be a text or have casts. Returns false unless all are plain
// constants.
bool add_constants(const Syntax& tree, const DataType& type, bool is_array, std::vector<Expr>* all) {
  if (tree.target != nullptr) {
    const bool is_list = tree.target->kind == TypeKind::kList;
    const DataType& target = is_list ? tree.target->children.at(0) : *tree.target;
    const bool keeps_value =
        type.is_integer() ? target.is_integer() : target.kind == type.kind && !is_padded_text(target);
    return tree.text == "cast_to" && is_list == is_array && keeps_value &&
           add_constants(tree.arguments.at(0), type, is_array, all);
  }
  const auto add = [&](const std::optional<std::string>& text, bool is_number) {
    const std::optional<Expr> constant = text ? plain_constant_for(type, *text, is_number) : Expr();
    if (constant) all->push_back(*constant);
    return constant.has_value();
  };
  if (is_array && is_call_of(tree, "list_value"))
    return std::ranges::all_of(tree.arguments,
                               [&](const Syntax& each) { return add_constants(each, type, false, all); });
  if (tree.kind != Syntax::Kind::kLiteral) return false;
  if (!is_array)
    return add(tree.type == rows::Type::kNull ? std::nullopt : std::optional(tree.text),
               tree.type != rows::Type::kText);
  const std::optional<rows::ArrayElements> texts = rows::read_postgres_array(tree.text);
  return texts && std::ranges::all_of(*texts, [&](const auto& each) { return add(each, false); });
}

// Each row would parse a long array again, whereas IN has a hash table. Returns nothing for other arrays.
std::optional<Expr> as_in_test(const Expr& wanted, const Syntax& array, uint32_t at, PlanBuilder* builder) {
  constexpr size_t kFewestElements = 16;
  std::vector<Expr> all = {wanted};
  if (!add_constants(array, wanted.type, true, &all) || all.size() <= kFewestElements) return std::nullopt;
  if (wanted.has_type(TypeKind::kUuid) && wanted.type.spelling == DataType::Spelling::kCanonical)
    all[0].type = types::kText;  // Each constant would otherwise get a cast.
  return written_call("in", std::move(all), at, builder);
}
}  // namespace

// ALL holds unless the comparison fails for any element.
Expr Binder::quantified_list(const Syntax& tree, bool for_all, Block* block) {
  const Syntax call{.text = "list_contains", .arguments = {tree.arguments[1].arguments[0], tree.arguments[0]}};
  const Syntax& elements = tree.arguments[1].arguments[0];
  const bool has_null_logic = builder_.rules->has_null_logic_in_any;
  std::vector<Expr> arguments = {has_null_logic ? list_argument(elements, block) : expression(elements, block),
                                 expression(tree.arguments[0], block)};
  infer_parameter_types(call, &arguments);
  if (access_.database != nullptr && tree.text == (for_all ? "!=" : "=")) {
    if (std::optional<Expr> found = as_in_test(arguments[1], elements, tree.at, &builder_))
      return for_all ? test_expr("not", {*std::move(found)}) : *std::move(found);
  }
  if (builder_.dialect == Dialect::kPostgres) {
    const DataType element =
        arguments[1].has_type(TypeKind::kDecimal) ? types::kNumeric : DataType{arguments[1].type.kind};
    const Syntax cast{
        .text = "cast_to", .at = tree.at, .target = std::make_shared<const DataType>(DataType::list(element))};
    if (arguments[0].has_type(TypeKind::kText) && !element.is_nested())
      arguments[0] = written_cast(cast, {arguments[0]}, &builder_);
    if (is_padded_text(arguments[1].type))
      arguments[1] = bind_function("rtrim", {arguments[1], text_expr(" ")}, tree.at, &builder_);
  }
  const Expr &list = arguments[0], &wanted = arguments[1];
  const size_t number = variables_.size();
  const Expr element = lambda_argument(number, rows::LambdaArgument::kElement, element_type(list.type));
  const auto holds_for_any = [&](const Expr& test) {
    const Expr found = call_expr(std::string(rows::kSelectCall), types::kAny,
                                 {list, test, integer_expr(static_cast<int64_t>(number))});
    return test_expr(">", {call_expr("length", types::kBigint, {found}), integer_expr(0)});
  };
  std::vector<Expr> unknowns;  // Without a match, the result is null if one of these holds.
  Expr any;
  if (tree.text == (for_all ? "!=" : "=")) {
    any = bind_function(call.text, arguments, tree.at, &builder_);
    const bool only_filters =
        !for_all && block->select != nullptr && block->select->where && is_plain_term(tree, *block->select->where);
    if (has_null_logic && !only_filters && !list.is_call("string_split"))
      unknowns = list.is_call("list_value") ? null_tests_of(list) : std::vector{test_expr("has_nulls", {list})};
  } else {
    const Expr test = bind_function(tree.text, {wanted, element}, tree.at, &builder_);
    any = holds_for_any(for_all ? test_expr("not", {test}) : test);
    unknowns = {holds_for_any(test_expr("is_null", {test}))};
  }
  if (!unknowns.empty()) any = any_of({any, all_of({any_of(std::move(unknowns)), Expr()})});
  return for_all ? test_expr("not", {std::move(any)}) : std::move(any);
}
}  // namespace rs::sql
