#include "sql/bind/library_functions.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/rules.h"
#include "rows/value/times.h"
#include "sql/bind/blobs.h"
#include "sql/bind/casts.h"
#include "sql/bind/functions.h"
#include "sql/bind/result_types.h"
#include "sql/bind/time_functions.h"

namespace rs::sql {
namespace {
using TypeVariables = std::map<std::string_view, DataType>;

// Returns what the description calls the type of this argument, such as list(T).
std::string_view parameter_type(const rows::Description& about, size_t argument) {
  std::string_view rest = about.parameter_types(), found;
  for (size_t i = 0; i <= argument && !rest.empty() && !rest.starts_with("..."); ++i) {
    found = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(found.size() + 1, rest.size()));
  }
  return found.substr(0, found.find_last_not_of("[],") + 1);
}

std::string_view inner_pattern(std::string_view list) { return list.substr(5, list.size() - 6); }

void match_pattern(std::string_view pattern, const DataType& type, TypeVariables* variables) {
  if (pattern.starts_with("list(")) {
    if (type.kind == TypeKind::kList) match_pattern(inner_pattern(pattern), type.children.at(0), variables);
  } else if (pattern.starts_with("map(")) {
    if (type.kind == TypeKind::kMap) variables->insert({{"K", type.children.at(0)}, {"V", type.children.at(1)}});
  } else if (pattern.size() == 1) {
    variables->emplace(pattern, type);
  }
}

DataType map_type(const DataType& key, const DataType& value) {
  const bool is_known = key.kind != TypeKind::kAny && key.kind != TypeKind::kNull;
  return {.kind = TypeKind::kMap,
          .children = {is_known ? key.named("") : types::kText, value.named("")},
          .spelling = DataType::Spelling::kVarious};
}

DataType type_of_pattern(std::string_view pattern, const TypeVariables& variables) {
  if (pattern.starts_with("list(")) return list_type(type_of_pattern(inner_pattern(pattern), variables));
  if (pattern.starts_with("map(")) return map_type(type_of_pattern("K", variables), type_of_pattern("V", variables));
  if (pattern.size() > 1) return parse_data_type(pattern).value_or(types::kAny);
  const auto found = variables.find(pattern);
  return found != variables.end() ? found->second.named("") : types::kAny;
}

// It gets a blob only without has_binary_blobs. That is held in Base64, unless a cast has just made it of a text.
Expr bytes_of(Expr value) {
  if (value.is_call("cast_to") && value.has_type(TypeKind::kBlob) && !value.arguments[0].has_type(TypeKind::kBlob))
    return value.arguments[0];
  if (value.has_type(TypeKind::kBlob)) return call_expr("from_base64", types::kText, {std::move(value)});
  return value.type.is_inferred && value.type.is_integer() ? conversion_expr("conform", value, types::kBigint) : value;
}

Expr for_each_element(const Expr& list, Expr body, DataType type) {
  return call_expr(std::string(rows::kTransformCall), std::move(type), {list, std::move(body), integer_expr(0)});
}

Expr part_of_pair(int64_t place) {
  return call_expr("list_extract", types::kAny,
                   {lambda_argument(0, rows::LambdaArgument::kElement, types::kAny), integer_expr(place)});
}

Expr struct_of(std::vector<Expr> members, uint32_t at, PlanBuilder* builder) {
  DataType type{.kind = TypeKind::kStruct, .spelling = DataType::Spelling::kVarious};
  for (size_t i = 0; i + 1 < members.size(); i += 2) {
    const std::string& name = members[i].text;
    if (name.empty() || type.member(name) != nullptr)
      builder->fail(members[i].at, "each member of a struct needs a name of its own",
                    "write {'a': 1, 'b': 2}, or struct_pack(a := 1)");
    members[i + 1] = builder->keys().missing_as_null(members[i + 1]);
    type.children.push_back(members[i + 1].type.named(name));
  }
  if (members.empty()) builder->fail(at, "a struct needs a member", "write {'a': 1}");
  return call_expr("json_object", std::move(type), std::move(members));
}

// The path has [*] at `star`. The result lists what the rest of the path finds in each element.
Expr extracted_from_elements(const FunctionCall& call, size_t star) {
  const Expr& json = call[0];
  const std::string &function = call.name, &path = call[1].text;
  const DataType type = declared_result(*call.function);
  const Expr array = call_expr("json_extract", types::kAny, {json, text_expr(path.substr(0, star))});
  const Expr element = lambda_argument(0, rows::LambdaArgument::kElement, types::kAny);
  const std::string rest = path.substr(star + 3);
  const Expr part = !rest.empty()          ? call_expr(function, type, {element, text_expr("$" + rest)})
                    : type == types::kText ? call_expr("cast_text", type, {element})
                                           : element;
  Expr found = for_each_element(array, part, list_type(type));
  if (!rest.empty())
    found = call_expr(std::string(rows::kSelectCall), found.type, {found, is_not_null(element), integer_expr(0)});
  const Expr is_array = test_expr("=", {call_expr("json_type", types::kText, {array}), text_expr("ARRAY")});
  return call_expr("case", found.type, {is_array, found, is_not_null(json), call_expr("list_value", found.type, {})});
}

// The bounds are whole numbers or times.
Expr series_of(bool includes_end, std::vector<Expr> bounds, uint32_t at, PlanBuilder* builder) {
  if (bounds.size() == 1) bounds.insert(bounds.begin(), integer_expr(0));
  if (bounds.size() == 2) bounds.push_back(integer_expr(1));
  if (bounds[2].has_type(TypeKind::kText)) bounds[2] = cast_to_type(bounds[2], types::kInterval, at, builder);
  if (!bounds[2].type.is_interval()) {
    if (!includes_end)
      bounds[1] = bind_function("-", {bounds[1], bind_function("sign", {bounds[2]}, at, builder)}, at, builder);
    return call_expr("generate_series", DataType::list(types::kBigint), std::move(bounds));
  }
  const bool has_zone = bounds[0].type.has_zone(),
             is_shifted = has_zone && !builder->time_zone.empty() &&
                          (bounds[2].has_type(TypeKind::kInterval) ||
                           constant_micros(bounds[2]).value_or(0) % rows::kDayMicros == 0);
  for (size_t i = 0; i < 2 && is_shifted; ++i) bounds[i] = in_local_time(bounds[i], false, *builder);
  bounds.push_back(boolean_expr(includes_end));
  const DataType type = list_type(has_zone ? types::kTimestampUtc : types::kTimestamp);
  const Expr times = call_expr("time_series", type, std::move(bounds));
  const Expr time = lambda_argument(0, rows::LambdaArgument::kElement, types::kTimestamp);
  return is_shifted ? for_each_element(times, from_local_time(time, time, *builder), type) : times;
}

// Returns the number of values that two lists share.
Expr shared_count(const FunctionCall& call, const char* advice) {
  const auto may_be_list = [](const Expr& list) {
    return !list.type.is_final() || list.type.kind >= TypeKind::kNull || list.has_type(TypeKind::kJson);
  };
  if (!std::ranges::all_of(call.arguments, may_be_list))
    call.builder.fail(call.at, "`" + call.name + "` compares arrays", advice);
  return call.apply("length", {call.apply("list_intersect", call.arguments)});
}

void make_missing_null(FunctionCall& call) {
  for (Expr& value : call.arguments) value = call.builder.keys().missing_as_null(std::move(value));
}
}  // namespace

DataType declared_result(const rows::Function& function) {
  if (!function.about.types.empty()) return parse_data_type(function.about.result_type()).value_or(types::kAny);
  if (function.result == rows::Type::kBoolean) return types::kBoolean;
  if (function.result == rows::Type::kInteger) return types::kBigint;
  if (function.result == rows::Type::kFloat) return types::kDouble;
  return function.result == rows::Type::kText ? types::kText : types::kAny;
}

Expr described_call(const FunctionCall& written, bool sorts) {
  const rows::Description& about = written.function->about;
  std::vector<Expr> arguments = written.arguments;
  PlanBuilder* const builder = &written.builder;
  std::vector<Expr*> lists;
  for (size_t i = 0; i < arguments.size(); ++i)
    if (parameter_type(about, i) == "list(T)") lists.push_back(&arguments[i]);
  TypeVariables variables;
  if (!lists.empty()) match_pattern("list(T)", unify(lists, builder), &variables);
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string_view wanted = parameter_type(about, i);
    Expr& argument = arguments[i];
    match_pattern(wanted, argument.type, &variables);
    argument = builder->keys().missing_as_null(std::move(argument));
    if (wanted == "timestamp") argument = local_time_argument(argument, *builder);
    if (wanted == "bytes") argument = bytes_of(std::move(argument));
    if (wanted == "list(T)" && (sorts || has_collation(element_type(argument.type))))
      argument =
          sorts ? builder->keys().collated(std::move(argument)) : builder->keys().comparable(std::move(argument));
  }
  const DataType type = type_of_pattern(about.result_type(), variables);
  const Expr call = call_expr(written.name, type, std::move(arguments));
  if (sorts) return builder->keys().uncollated(call);
  // The keys of a map are held as texts.
  const bool has_other_keys = about.result_type() == "list(K)" && element_type(type).is_number();
  return has_other_keys ? conversion_expr("conform", call, type) : call;
}

BoundCall bind_list(FunctionCall& call) {
  make_missing_null(call);
  adapt_to_blobs(call.pointers(), call.builder);
  DataType type = derived_from(DataType::list(common_type(call.arguments)), call.arguments);
  type.spelling = DataType::Spelling::kVarious;
  unify(call.pointers(), &call.builder);
  return call.with_type(std::move(type));
}

BoundCall bind_element(FunctionCall& call) {
  const Expr &whole = call[0], &key = call[1];
  if (!whole.has_type(TypeKind::kText) || !key.type.is_integer())
    return call.builder.keys().element(element_of(whole, key));
  const Expr character = call_expr("list_slice", types::kText, {whole, key, key});
  if (call.builder.rules->indexes_text_by_letters || (whole.is_literal() && !whole.text.starts_with('[')))
    return character;
  // Under earlier rules, a text that holds an array of JSON has elements instead of characters.
  const Expr is_array = all_of({test_expr("starts_with", {whole, text_expr("[")}), test_expr("json_valid", {whole})});
  return call_expr("case", types::kAny, {is_array, element_of(whole, key), character});
}

BoundCall bind_concatenation(FunctionCall& call) {
  if (!call[0].has_type(TypeKind::kList) || !call[1].has_type(TypeKind::kList)) return bind_text_parts(call);
  widen_reals(call.pointers(), call.builder);
  DataType type = unify(call.pointers(), &call.builder);
  return call_expr("concat_lists", std::move(type), call.arguments);
}

BoundCall bind_text_parts(FunctionCall& call) {
  make_missing_null(call);
  return call.with_type(types::kText);
}

BoundCall bind_joined_elements(FunctionCall& call) {
  if (!call[0].has_type(TypeKind::kList)) return std::nullopt;
  widen_reals(call.pointers(), call.builder);
  return only_if(test_expr("not", {test_expr("has_only_nulls", {call[0]})}), call.with_type(types::kText));
}

BoundCall bind_membership(FunctionCall& call) {
  if (!call[0].has_type(TypeKind::kList)) return std::nullopt;
  widen_reals(call.pointers(), call.builder);
  const bool has_texts = element_type(call[0].type).kind == TypeKind::kText && call[1].has_type(TypeKind::kText);
  const Expr found = test_expr(has_texts ? "list_contains_text" : call.name, call.arguments);
  if (call[1].is_literal() && !call[1].has_type(TypeKind::kNull)) return found;
  const Expr is_empty = test_expr("=", {call_expr("length", types::kBigint, {call[0]}), integer_expr(0)});
  return test_expr("case", {is_empty, boolean_expr(false), found});
}

BoundCall bind_list_sort(FunctionCall& call) {
  return described_call(call, call.builder.keys().has_order_form(call[0].type));
}

BoundCall bind_to_char(FunctionCall& call) {
  Expr text = described_call(call);
  Expr& value = text.arguments[0];
  if (!value.type.is_number())
    value = in_local_time(value, text.arguments[1].text.find_first_of("90") == std::string::npos, call.builder);
  if (value.type.is_interval())
    call.builder.fail(value.at, "to_char is not supported for an interval",
                      "write printf('%02d:%02d', hour(x), minute(x))");
  return text;
}

BoundCall bind_to_json(FunctionCall& call) {
  const Expr json = described_call(call);
  return json.arguments[0].has_type(TypeKind::kJson) ? json.arguments[0] : json;
}

BoundCall compose_struct(FunctionCall& call) { return struct_of(call.arguments, call.at, &call.builder); }

BoundCall compose_struct_insert(FunctionCall& call) {
  if (call.size() != 2 || !call[0].has_type(TypeKind::kStruct)) return std::nullopt;
  return call_expr("map_concat", common_type(call.arguments), call.arguments);
}

BoundCall compose_wildcard_path(FunctionCall& call) {
  const size_t star = call.size() == 2 && call[1].is_literal() ? call[1].text.find("[*]") : std::string::npos;
  return star != std::string::npos ? extracted_from_elements(call, star) : BoundCall();
}

BoundCall compose_json_array(FunctionCall& call) {
  make_missing_null(call);
  return call_expr("list_value", {TypeKind::kJson}, call.arguments);
}

BoundCall compose_overlap(FunctionCall& call) {
  if (call.size() != 2) return std::nullopt;
  return call.apply(">", {shared_count(call, "for conditions, write AND"), integer_expr(0)});
}

BoundCall compose_containment(FunctionCall& call, size_t part) {
  if (call.size() != 2) return std::nullopt;
  if (part == 0) std::swap(call[0], call[1]);
  return call.apply(
      "=", {shared_count(call, "write [1, 2] @> [2]"), call.apply("length", {call.apply("list_distinct", {call[1]})})});
}

BoundCall compose_cardinality(FunctionCall& call) {
  if (call.size() != 1) return std::nullopt;
  return call.apply("array_length",
                    {call[0].has_type(TypeKind::kMap) ? call.apply("map_keys", call.arguments) : call[0]});
}

BoundCall compose_map_entries(FunctionCall& call) {
  if (call.size() != 1) return std::nullopt;
  const Expr keys = call.apply("map_keys", call.arguments), values = call.apply("map_values", call.arguments);
  std::vector<Expr> members = {text_expr("key"), part_of_pair(1), text_expr("value"), part_of_pair(2)};
  members[1].type = element_type(keys.type);
  members[3].type = element_type(values.type);
  const Expr entry = struct_of(std::move(members), call.at, &call.builder);
  const Expr pairs = call_expr("zip_lists", types::kAny, {keys, values});
  return only_if(is_not_null(call[0]), for_each_element(pairs, entry, list_type(entry.type)));
}

// A series of numbers that has both bounds and includes its end is a plain call.
BoundCall compose_series(FunctionCall& call, bool includes_end) {
  const bool is_plain = includes_end && (call.size() == 2 || (call.size() == 3 && call[2].type.is_number()));
  if (call.size() < 1 || call.size() > 3 || is_plain) return std::nullopt;
  return series_of(includes_end, call.arguments, call.at, &call.builder);
}

bool takes_list(const std::string& function) {
  const rows::Function* const found = rows::find_function(function);
  return found != nullptr && (found->about.types.starts_with("list(") || binding_of(found->name).takes_list);
}

DataType list_type(DataType element) {
  DataType list = DataType::list(std::move(element));
  list.is_inferred = !list.children[0].is_final();
  list.spelling = DataType::Spelling::kVarious;
  return list;
}

Expr lambda_argument(size_t number, rows::LambdaArgument which, DataType type) {
  return in_form_of_type(
      call_expr(std::string(rows::kLambdaArgumentCall), std::move(type),
                {integer_expr(static_cast<int64_t>(number)), integer_expr(static_cast<int64_t>(which))}),
      false);
}

Expr map_of_pairs(const Expr& pairs, const DataType& key, const DataType& value) {
  return call_expr(
      "map", map_type(key, value),
      {for_each_element(pairs, part_of_pair(1), types::kAny), for_each_element(pairs, part_of_pair(2), types::kAny)});
}
}  // namespace rs::sql
