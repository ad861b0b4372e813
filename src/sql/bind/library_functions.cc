#include "sql/bind/library_functions.h"

#include <algorithm>
#include <map>
#include <utility>

#include "rows/value/times.h"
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
Expr extracted_from_elements(const std::string& function, const Expr& json, const std::string& path, size_t star) {
  const DataType type = function == "json_extract" ? types::kAny : types::kText;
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

// The bounds are whole numbers or times. Only generate_series() includes the end.
Expr series_of(const std::string& name, std::vector<Expr> bounds, uint32_t at, PlanBuilder* builder) {
  if (bounds.size() == 1) bounds.insert(bounds.begin(), integer_expr(0));
  if (bounds.size() == 2) bounds.push_back(integer_expr(1));
  const bool includes_end = name != "range";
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
}  // namespace

Expr described_call(const rows::Function& function, std::vector<Expr> arguments, PlanBuilder* builder) {
  const rows::Description& about = function.about;
  const bool sorts = function.name == "list_sort" && builder->keys().has_order_form(arguments[0].type);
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
  if (function.name == "to_char" && !arguments[0].type.is_number())
    arguments[0] = in_local_time(arguments[0], arguments[1].text.find_first_of("90") == std::string::npos, *builder);
  if (function.name == "to_char" && arguments[0].type.is_interval())
    builder->fail(arguments[0].at, "to_char is not supported for an interval",
                  "write printf('%02d:%02d', hour(x), minute(x))");
  if (function.name == "to_json" && arguments[0].has_type(TypeKind::kJson)) return arguments[0];
  const DataType type = type_of_pattern(about.result_type(), variables);
  const Expr call = call_expr(std::string(function.name), type, std::move(arguments));
  if (sorts) return builder->keys().uncollated(call);
  // The keys of a map are held as texts.
  const bool has_other_keys = about.result_type() == "list(K)" && element_type(type).is_number();
  return has_other_keys ? conversion_expr("conform", call, type) : call;
}

std::optional<Expr> composed_call(const std::string& name, std::vector<Expr> arguments, uint32_t at,
                                  PlanBuilder* builder) {
  const size_t count = arguments.size();
  const auto apply = [&](const char* function, std::vector<Expr> values) {
    return bind_function(function, std::move(values), at, builder);
  };
  std::optional<Expr> result;
  if (name == "struct_pack") {
    result = struct_of(std::move(arguments), at, builder);
  } else if (name == "struct_insert" && count == 2 && arguments[0].has_type(TypeKind::kStruct)) {
    const DataType type = common_type(arguments);
    result = call_expr("map_concat", type, std::move(arguments));
  } else if ((name == "json_extract" || name == "json_extract_string") && count == 2 && arguments[1].is_literal() &&
             arguments[1].text.find("[*]") != std::string::npos) {
    result = extracted_from_elements(name, arguments[0], arguments[1].text, arguments[1].text.find("[*]"));
  } else if (name == "json_array") {
    for (Expr& element : arguments) element = builder->keys().missing_as_null(std::move(element));
    result = call_expr("list_value", {TypeKind::kJson}, std::move(arguments));
  } else if ((name == "@>" || name == "<@" || name == "&&") && count == 2) {
    if (name == "<@") std::swap(arguments[0], arguments[1]);
    if (!std::ranges::all_of(arguments, [](const Expr& list) {
          return !list.type.is_final() || list.type.kind >= TypeKind::kNull || list.has_type(TypeKind::kJson);
        }))
      builder->fail(at, "`" + name + "` compares arrays",
                    name == "&&" ? "for conditions, write AND" : "write [1, 2] @> [2]");
    const Expr shared = apply("length", {apply("list_intersect", arguments)});
    result = name == "&&" ? apply(">", {shared, integer_expr(0)})
                          : apply("=", {shared, apply("length", {apply("list_distinct", {arguments[1]})})});
  } else if (name == "trunc" && count == 2) {
    result = call_expr("cut_to_places",
                       arguments[0].type.is_floating()  ? types::kDouble
                       : arguments[0].type.is_integer() ? arguments[0].type
                                                        : types::kNumeric,
                       arguments);
  } else if (name == "cardinality" && count == 1) {
    result =
        apply("array_length", {arguments[0].has_type(TypeKind::kMap) ? apply("map_keys", arguments) : arguments[0]});
  } else if (name == "map_entries" && count == 1) {
    const Expr keys = apply("map_keys", arguments), values = apply("map_values", arguments);
    std::vector<Expr> members = {text_expr("key"), part_of_pair(1), text_expr("value"), part_of_pair(2)};
    members[1].type = element_type(keys.type);
    members[3].type = element_type(values.type);
    const Expr entry = struct_of(std::move(members), at, builder);
    result = only_if(is_not_null(arguments[0]), for_each_element(call_expr("zip_lists", types::kAny, {keys, values}),
                                                                 entry, list_type(entry.type)));
  } else if (count >= 1 && count <= 3 &&
             (name == "range" ||
              (name == "generate_series" && (count == 1 || (count == 3 && !arguments[2].type.is_number()))))) {
    result = series_of(name, std::move(arguments), at, builder);
  } else {
    return std::nullopt;
  }
  result->at = at;
  check_call(*result, builder);
  return result;
}

bool takes_list(const std::string& function) {
  const rows::Function* const found = rows::find_function(function);
  return found != nullptr && (found->about.types.starts_with("list(") || found->name == "list_slice" ||
                              found->name == "len" || found->name == "length" || found->name == "array_length");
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
