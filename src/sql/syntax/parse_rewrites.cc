// The calls that become other calls by the form of their arguments or clauses.
#include <utility>

#include "absl/strings/ascii.h"
#include "rows/expr/over.h"
#include "rows/formats/format.h"
#include "sql/syntax/parser.h"

namespace rs::sql {
using rows::trees;

namespace {
bool takes_list_of_fractions(const Syntax& function) {
  const bool is_quantile =
      function.text.find("quantile") != std::string::npos || function.text.starts_with("percentile_");
  return is_quantile && !function.arguments.empty() && is_call_of(function.arguments.back(), "list_value") &&
         !function.arguments.back().arguments.empty();
}

// The arguments of struct_pack(a := 1) become those of {'a': 1}.
std::vector<Syntax> names_and_values(std::span<const Syntax> arguments) {
  std::vector<Syntax> members;
  for (const Syntax& argument : arguments) {
    const bool is_named = is_call_of(argument, kNamedArgumentCall);
    Syntax name{.text = argument.path.empty() ? "" : argument.path.back().name, .type = rows::Type::kText};
    name.begin = name.at = argument.at;
    members.push_back(is_named ? argument.arguments[0] : name);
    members.push_back(is_named ? argument.arguments[1] : argument);
  }
  return members;
}

bool excludes_current_row(const Syntax& tree) {
  return is_call_of(tree, rows::kOverCall) && tree.arguments.back().text == "rows" &&
         tree.arguments.back().arguments.size() == 3;
}
}  // namespace

Syntax& function_in(Syntax* tree) { return rows::is_call_clause(*tree) ? function_in(tree->arguments.data()) : *tree; }

// The frame is divided into the rows before the current one and those after it.
Syntax ScriptParser::without_current_row(const Syntax& over) {
  const uint32_t at = over.at;
  Syntax whole = over;
  std::vector<Syntax>& bounds = whole.arguments.back().arguments;
  bounds.pop_back();
  const std::string name = function_in(&whole).text;
  if (function_in(&whole).distinct ||
      (name != "sum" && name != "count" && name != "avg" && name != "min" && name != "max"))
    fail(at, "EXCLUDE CURRENT ROW is not supported for `" + name + "`",
         "count, sum, avg, min and max take it, without DISTINCT");
  if (!error_.ok() || bounds[0].text.ends_with("following") || bounds[1].text.ends_with("preceding")) return whole;
  const auto combined = [&](const std::string& function) {
    std::vector<Syntax> sides;
    for (const size_t replaced : {1, 0}) {
      Syntax& side = sides.emplace_back(repeated(whole));
      if (!error_.ok()) return Syntax();
      std::vector<Syntax>& own = side.arguments.back().arguments;
      const auto away = [&](const char* rows) {
        return call(replaced == 1 ? "preceding" : "following", at, trees(literal(rows::Type::kDecimal, rows, at)));
      };
      if (own[1 - replaced].text == "current row") own[1 - replaced] = away("0");
      own[replaced] = away("1");
      function_in(&side).text = function;
    }
    if (function == "min" || function == "max") return call(function == "min" ? "least" : "greatest", at, sides);
    sides.insert(sides.begin(), call("+", at, sides));
    return node(Syntax::Kind::kCoalesce, "coalesce", at, std::move(sides));
  };
  if (name != "avg") return combined(name);
  Syntax sum = call("cast_float", at, trees(combined("sum")));
  sum.target = std::make_shared<const DataType>(DataType{DataType::Kind::kDouble});
  return call("/", at, trees(std::move(sum), combined("count")));
}

Syntax ScriptParser::quantile_list(Syntax tree) {
  Syntax& fraction = function_in(&tree).arguments.back();
  const std::vector<Syntax> fractions = fraction.arguments;
  std::vector<Syntax> quantiles;
  for (const Syntax& each : fractions) {
    fraction = each;
    quantiles.push_back(repeated(tree));
  }
  Syntax has_values = call("not", tree.at, trees(call("is_null", tree.at, trees(quantiles[0]))));
  return node(Syntax::Kind::kCase, "case", tree.at,
              trees(std::move(has_values), call("list_value", tree.at, std::move(quantiles))));
}

// The structure is the name of a type, an object of structures, or an array of one. What does not fit it is null.
Syntax ScriptParser::typed_json(const Syntax& json, const rows::Value& structure, uint32_t at) {
  rows::Arena arena;
  rows::JsonReader reader;
  std::vector<std::pair<rows::Value, rows::Value>> members;
  std::vector<rows::Value> elements;
  const auto text = [&](std::string_view content) { return literal(rows::Type::kText, content, at); };
  const auto if_type = [&](const char* type, Syntax value) {
    return node(
        Syntax::Kind::kCase, "case", at,
        trees(call("=", at, trees(call("json_type", at, trees(repeated(json))), text(type))), std::move(value)));
  };
  if (!error_.ok()) return {};
  if (reader.members(structure, &arena, &members)) {
    std::vector<Syntax> parts;
    for (const auto& [name, type] : members) {
      parts.push_back(text(name.text()));
      parts.push_back(typed_json(call("list_extract", at, trees(repeated(json), parts.back())), type, at));
    }
    return if_type("OBJECT", call("struct_pack", at, std::move(parts)));
  }
  if (reader.elements(structure, &arena, &elements) && elements.size() == 1) {
    Syntax element = node(Syntax::Kind::kColumn, "element", at);
    element.path = {{element.text}};
    return if_type("ARRAY",
                   call("list_transform", at,
                        trees(repeated(json),
                              call(kLambdaCall, at, trees(text(element.text), typed_json(element, elements[0], at))))));
  }
  ScriptParser type(structure.text(), parameters_);
  Syntax value = type.cast("try_cast", {}, 0);
  if (!type.finish(nullptr).ok())
    fail(at, "this is not a structure of types", R"(write from_json(x, '{"id": "BIGINT", "tags": ["TEXT"]}'))");
  value.arguments[0] = json;
  Syntax cast = call(value.text, at, std::move(value.arguments));
  cast.target = value.target;
  return cast;
}

Syntax ScriptParser::rewritten(Syntax tree) {
  Syntax& function = function_in(&tree);
  std::vector<Syntax>& arguments = function.arguments;
  const std::string& name = function.text;
  const uint32_t at = tree.at;
  const auto is_text = [&](size_t i) { return i < arguments.size() && arguments[i].type == rows::Type::kText; };
  const auto text = [&](std::string_view content) { return literal(rows::Type::kText, content, at); };
  if (excludes_current_row(tree)) return without_current_row(tree);
  if (takes_list_of_fractions(function)) return quantile_list(std::move(tree));
  if (is_random_call(function)) {
    if (!arguments.empty()) fail(at, "`" + name + "()` takes no arguments", "the job stores its own seed");
    arguments = trees(text(std::to_string(++random_calls_)));
  }
  if (name == "struct_pack") arguments = names_and_values(arguments);
  if (name == "struct_insert" && !arguments.empty())
    arguments = trees(arguments[0], call("struct_pack", at, names_and_values(std::span(arguments).subspan(1))));
  if (name == "from_json" && arguments.size() == 2 && is_text(1)) {
    const std::string_view structure = arguments[1].text;
    return typed_json(
        arguments[0],
        rows::Value::of_text(structure.substr(std::min(structure.find_first_not_of(" \t\r\n"), structure.size()))), at);
  }
  if (name == "regexp_extract" && arguments.size() >= 3 && is_call_of(arguments[2], "list_value")) {
    std::vector<Syntax> members;
    for (const Syntax& member : std::vector(arguments[2].arguments)) {
      members.push_back(text(member.text));
      arguments[2] = literal(rows::Type::kDecimal, std::to_string(members.size() / 2 + 1), member.at);
      members.push_back(repeated(function));
    }
    Syntax has_text = call("not", at, trees(call("is_null", at, trees(arguments[0]))));
    return node(Syntax::Kind::kCase, "case", at,
                trees(std::move(has_text), call("struct_pack", at, std::move(members))));
  }
  // The literal names a function: extract(decade FROM t) is decade(t), and list_aggregate(x, 'sum') is list_sum(x).
  const size_t place = name == "date_part" ? 0 : 1;
  const std::string named = is_text(place) ? absl::AsciiStrToLower(arguments[place].text) : "";
  if (name == "date_part" ? named != "decade" && named != "century" && named != "yearweek"
                          : name != "list_aggregate" || named.empty())
    return tree;
  function.text = place == 0 ? named : named == "string_agg" ? "array_to_string" : "list_" + named;
  arguments.erase(arguments.begin() + static_cast<ptrdiff_t>(place));
  if (named == "string_agg" && arguments.size() == 1) arguments.push_back(text(","));
  return expanded(std::move(tree));
}
}  // namespace rs::sql
