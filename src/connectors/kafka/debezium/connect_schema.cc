#include "connectors/kafka/debezium/connect_schema.h"

#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "rows/value/convert.h"

namespace rs::debezium {
namespace {
std::string quoted_text(const std::string& text) {
  std::string json;
  rows::put_json_string(text, &json);
  return json;
}

std::string parameters_of(const ConnectSchema& schema) {
  const auto put = [](std::string* out, const auto& each) {
    absl::StrAppend(out, quoted_text(each.first), ":", quoted_text(each.second));
  };
  return "{" + absl::StrJoin(schema.parameters, ",", put) + "}";
}

class AvroSchemaWriter {
 public:
  explicit AvroSchemaWriter(bool has_logical_types) : has_logical_types_(has_logical_types) {}

  std::string type_of(const ConnectSchema& schema) {
    if (schema.type == "struct") return record_of(schema);
    if (schema.type == "array") return R"({"type":"array","items":)" + union_of(schema.children.at(0)) + "}";
    const std::string type = schema.type == "int64" ? "long" : schema.type.starts_with("int") ? "int" : schema.type;
    std::string more = annotations_of(schema);
    if (schema.type == "int16") more += R"(,"connect.type":"int16")";
    if (schema.name == kDecimalName && has_logical_types_)
      absl::StrAppend(&more, R"(,"logicalType":"decimal","scale":)", schema.parameters.at(0).second, R"(,"precision":)",
                      schema.parameters.size() > 1 ? schema.parameters[1].second : "64");
    return more.empty() ? quoted_text(type) : absl::StrCat(R"({"type":)", quoted_text(type), more, "}");
  }

 private:
  std::string union_of(const ConnectSchema& schema) {
    return schema.is_optional ? R"(["null",)" + type_of(schema) + "]" : type_of(schema);
  }

  static std::string annotations_of(const ConnectSchema& schema) {
    std::string text;
    if (schema.version != 0) absl::StrAppend(&text, R"(,"connect.version":)", schema.version);
    if (!schema.parameters.empty()) text += R"(,"connect.parameters":)" + parameters_of(schema);
    return schema.name.empty() ? text : text + R"(,"connect.name":)" + quoted_text(schema.name);
  }

  std::string record_of(const ConnectSchema& schema) {
    std::vector<std::string> parts = absl::StrSplit(schema.name, '.'), fields;
    for (std::string& part : parts) part = avro_name(part);
    if (const std::string full = absl::StrJoin(parts, "."); !defined_.insert(full).second) return quoted_text(full);
    fields.reserve(schema.children.size());
    for (const ConnectSchema& child : schema.children)
      fields.push_back(absl::StrCat(R"({"name":")", avro_name(child.field), R"(","type":)", union_of(child),
                                    child.is_optional ? R"(,"default":null})" : "}"));
    return absl::StrCat(R"({"type":"record","name":")", parts.back(), R"(","namespace":")",
                        absl::StrJoin(parts.begin(), parts.end() - 1, "."), R"(","fields":[)",
                        absl::StrJoin(fields, ","), "]", annotations_of(schema), "}");
  }

  const bool has_logical_types_;
  std::set<std::string> defined_;
};
}  // namespace

std::string json_schema(const ConnectSchema& schema) {
  std::string text = R"({"type":)" + quoted_text(schema.type);
  const std::string children = absl::StrJoin(
      schema.children, ",", [](std::string* out, const ConnectSchema& child) { *out += json_schema(child); });
  if (schema.type == "struct") text += R"(,"fields":[)" + children + "]";
  if (schema.type == "array") text += R"(,"items":)" + children;
  text += schema.is_optional ? R"(,"optional":true)" : R"(,"optional":false)";
  if (!schema.name.empty()) text += R"(,"name":)" + quoted_text(schema.name);
  if (schema.version != 0) absl::StrAppend(&text, R"(,"version":)", schema.version);
  if (!schema.parameters.empty()) text += R"(,"parameters":)" + parameters_of(schema);
  return schema.field.empty() ? text + "}" : text + R"(,"field":)" + quoted_text(schema.field) + "}";
}

std::string avro_schema(const ConnectSchema& schema, bool has_logical_types) {
  return AvroSchemaWriter(has_logical_types).type_of(schema);
}

std::string avro_name(std::string name) {
  for (char& c : name)
    if (!absl::ascii_isalnum(static_cast<unsigned char>(c))) c = '_';
  return name.empty() || absl::ascii_isdigit(static_cast<unsigned char>(name[0])) ? "_" + name : name;
}
}  // namespace rs::debezium
