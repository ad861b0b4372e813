#include "codecs/avro/row_type.h"

#include "absl/strings/str_cat.h"

namespace rs::codecs::avro {
namespace {
using Kind = DataType::Kind;

DataType type_for(const Type& type, TypeExpansion* expansion) {
  if (type.base < Base::kUnion) return type.plain;
  if (type.base == Base::kUnion) {
    if (type.children.size() > 2) return {Kind::kJson};
    std::vector<const Type*> branches = type.children;
    std::erase_if(branches, [](const Type* branch) { return branch->base == Base::kNull; });
    return branches.size() == 1 ? type_for(*branches[0], expansion)
                                : DataType{branches.empty() ? Kind::kAny : Kind::kJson};
  }
  return expansion->nested(&type, [&] {
    DataType nested{type.base == Base::kRecord ? Kind::kStruct : type.base == Base::kMap ? Kind::kMap : Kind::kList};
    if (type.base == Base::kMap) nested.children.push_back(type.plain);
    if (type.base != Base::kRecord) nested.children.push_back(type_for(*type.children[0], expansion));
    for (size_t i = 0; i < type.fields.size(); ++i)
      nested.children.emplace_back(type_for(*type.fields[i].type, expansion)).name = type.names.names()[i];
    return nested;
  });
}

std::string attribute(const char* name, std::string_view value) {
  return absl::StrCat(",\"", name, "\":", quoted_json(value));
}
std::string annotated(const char* base, const std::string& attributes) {
  return absl::StrCat(R"({"type":")", base, "\"", attributes, "}");
}
std::string logical(const char* base, const char* name, const std::string& more = "") {
  return annotated(base, attribute("logicalType", name) + more);
}

std::string plain_schema(const DataType& type) {
  RS_CHECK(!type.is_nested(), "the type has no children");
  const std::string own = attribute(kTypeAttribute, data_type_text(type));
  switch (type.kind) {
    case Kind::kBoolean:
      return R"("boolean")";
    case Kind::kInt8:
    case Kind::kInt16:
    case Kind::kUint8:
    case Kind::kUint16:
      return annotated("int", own);
    case Kind::kInt32:
      return R"("int")";
    case Kind::kInt64:
      return R"("long")";
    case Kind::kUint32:
      return annotated("long", own);
    case Kind::kUint64:
      return logical("bytes", "decimal", R"(,"precision":20,"scale":0)" + own);
    case Kind::kFloat:
      return R"("float")";
    case Kind::kDouble:
      return R"("double")";
    case Kind::kDecimal:
      return logical("bytes", "decimal", absl::StrCat(R"(,"precision":)", type.precision, R"(,"scale":)", type.scale));
    case Kind::kJson:
      return annotated("string", own);
    case Kind::kBlob:
      return R"("bytes")";
    case Kind::kUuid:
      return logical("string", "uuid");
    case Kind::kDate:
      return logical("int", "date");
    case Kind::kTime:
      return logical("long", "time-micros");
    case Kind::kTimestamp:
      return logical("long", "local-timestamp-micros");
    case Kind::kTimestampUtc:
      return logical("long", "timestamp-micros");
    case Kind::kTimestampNanos:
      return logical("long", "local-timestamp-nanos");
    case Kind::kTimestampNanosUtc:
      return logical("long", "timestamp-nanos");
    default:
      return R"("string")";
  }
}

// A record is named after its position, such as Row_2_1, so that its name survives when columns are appended.
std::string schema_named(const DataType& type, const std::string& name) {
  if (!type.is_nested()) return plain_schema(type);
  const auto nullable = [](const DataType& child, const std::string& child_name) {
    return R"(["null",)" + schema_named(child, child_name) + "]";
  };
  if (type.kind != Kind::kStruct) {
    RS_CHECK(type.children.size() == (type.kind == Kind::kMap ? 2u : 1u), "a list or a map has its types");
    const std::string items = nullable(type.children.back(), name);
    if (type.kind == Kind::kList) return annotated("array", R"(,"items":)" + items);
    const DataType& keys = type.children[0];
    return annotated("map", R"(,"values":)" + items +
                                (keys.kind == Kind::kText ? "" : attribute(kKeysAttribute, data_type_text(keys))));
  }
  const std::vector<std::string> identifiers = identifiers_for(type, false);
  std::string fields;
  for (size_t i = 0; i < identifiers.size(); ++i) {
    const DataType& member = type.children[i];
    absl::StrAppend(&fields, i == 0 ? "" : ",", R"({"name":")", identifiers[i], R"(","type":)",
                    nullable(member, absl::StrCat(name, "_", i + 1)), R"(,"default":null)",
                    identifiers[i] == member.name ? "" : attribute(kNameAttribute, member.name), "}");
  }
  return annotated("record", attribute("name", name) + R"(,"fields":[)" + fields + "]");
}
}  // namespace

DataType row_type_for(const Schema& schema) {
  TypeExpansion expansion;
  DataType row = type_for(*schema.row, &expansion);
  RS_CHECK(row.kind == Kind::kStruct, "the top level is never cut off");
  return row;
}

StatusOr<std::string> schema_for(const DataType& row_type) {
  RS_CHECK(row_type.kind == Kind::kStruct, "columns are the members of a struct");
  return schema_named(row_type, "Row");
}
}  // namespace rs::codecs::avro
