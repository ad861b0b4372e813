#include "cli/query/bindings.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "cli/json.h"
#include "io/local_path.h"

namespace rs {
namespace {
constexpr size_t kMostBindingBytes = size_t{1} << 20, kDeepestParameter = 16;

Status bad_parameter(const std::string& name, const std::string& problem, const std::string& next) {
  return make_error(ErrorId::kBadValue, "the parameter $" + name + " " + problem, {{"next", next}});
}

std::string string_member(const nlohmann::json& object, const char* name) {
  return object.contains(name) && object[name].is_string() ? object[name].get<std::string>() : "";
}

bool is_whole_number(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  return !text.empty() && std::ranges::all_of(text, absl::ascii_isdigit);
}

StatusOr<sql::Parameter> read_parameter(const std::string& name, const nlohmann::json& given, size_t depth) {
  if (given.is_null()) return sql::Parameter();
  if (given.is_array()) {
    if (depth == kDeepestParameter) return bad_parameter(name, "is nested too deeply", "pass it as JSON");
    sql::Parameter list{.type = {DataType::Kind::kList}};
    for (const nlohmann::json& each : given) {
      RS_ASSIGN_OR_RETURN(element, read_parameter(name, each, depth + 1));
      list.elements.push_back(std::move(element));
    }
    return list;
  }
  const StatusOr<DataType> type = parse_data_type(string_member(given, "type"));
  std::string text = string_member(given, "text");
  if (!type.ok() || type->is_nested() || !type->is_final() || (type->is_integer() && !is_whole_number(text)) ||
      (type->kind == DataType::Kind::kBoolean && text != "true" && text != "false"))
    return bad_parameter(name, "is not a value of a known type", R"(write it like {"type": "bigint", "text": "5"})");
  if (text.find('\0') != text.npos) return bad_parameter(name, "has a zero byte", "pass it as bytes, or in a table");
  return sql::Parameter{*type, std::move(text)};
}

std::string parameter_text(const sql::Parameter& value) {
  if (value.type.kind != DataType::Kind::kList) return data_type_text(value.type) + " " + json_text(value.text);
  std::vector<std::string> elements;
  for (const sql::Parameter& element : value.elements) elements.push_back(parameter_text(element));
  return "[" + absl::StrJoin(elements, ", ") + "]";
}
}  // namespace

Status read_bindings(const std::string& path, io::Directory* files, Query* query) {
  RS_RETURN_IF_ERROR(io::check_local_path("--bind", path, files));
  if (files->stat(path).value_or(io::FileStat()).size > kMostBindingBytes)
    return make_error(ErrorId::kBadValue, "the parameters take more than 1 MiB",
                      {{"next", "pass many values as a table, and join it"}});
  const StatusOr<std::string> text = io::read_whole(path, kMostBindingBytes + 1, files);
  if (!text.ok())
    return make_error(ErrorId::kInputUnread, "could not read --bind: " + std::string(text.status().message()), {});
  // An ordered_json would copy its members recursively whenever an object grows, however deep they are.
  const nlohmann::json bindings = nlohmann::json::parse(*text, nullptr, false);
  if (!bindings.is_object() || !bindings.contains("parameters") || !bindings["parameters"].is_object())
    return make_error(ErrorId::kBadValue, "--bind " + path + ": expected a JSON object with `parameters`",
                      {{"next", "let rainstorm.sql() of the Python package write this file"}});
  for (const auto& given : bindings["parameters"].items()) {
    RS_ASSIGN_OR_RETURN(value, read_parameter(given.key(), given.value(), 0));
    query->parameters[given.key()] = std::move(value);
  }
  query->definitions = string_member(bindings, "definitions");
  return Ok();
}

std::string parameters_text(const sql::Parameters& parameters) {
  std::vector<std::string> parts;
  for (const auto& [name, value] : parameters) parts.push_back(json_text(name) + " = " + parameter_text(value));
  return absl::StrJoin(parts, ", ");
}
}  // namespace rs
