#include "codecs/parquet/fields.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/check.h"

namespace rs::codecs {
namespace {
struct LeafForm {
  Kind kind;
  Physical physical;
  Logical logical = Logical::kNone;
  int precision = 0, scale = 0;
  bool is_unsigned = false, is_utc = false;
};

// How each type is written. A decimal takes its precision and scale from the type.
constexpr LeafForm kLeafForms[] = {
    {Kind::kBoolean, Physical::kBoolean},
    {Kind::kInt8, Physical::kInt32, Logical::kInteger, 8},
    {Kind::kInt16, Physical::kInt32, Logical::kInteger, 16},
    {Kind::kInt32, Physical::kInt32, Logical::kInteger, 32},
    {Kind::kInt64, Physical::kInt64, Logical::kInteger, 64},
    {Kind::kUint8, Physical::kInt32, Logical::kInteger, 8, 0, true},
    {Kind::kUint16, Physical::kInt32, Logical::kInteger, 16, 0, true},
    {Kind::kUint32, Physical::kInt32, Logical::kInteger, 32, 0, true},
    {Kind::kUint64, Physical::kInt64, Logical::kInteger, 64, 0, true},
    {Kind::kFloat, Physical::kFloat},
    {Kind::kDouble, Physical::kDouble},
    {Kind::kDecimal, Physical::kFixedBytes, Logical::kDecimal},
    {Kind::kText, Physical::kBytes, Logical::kText},
    {Kind::kAny, Physical::kBytes, Logical::kText},
    {Kind::kJson, Physical::kBytes, Logical::kJson},
    {Kind::kUnion, Physical::kBytes, Logical::kJson},  // Its text names the branch.
    {Kind::kBlob, Physical::kBytes},
    {Kind::kUuid, Physical::kFixedBytes, Logical::kUuid},
    {Kind::kDate, Physical::kInt32, Logical::kDate},
    {Kind::kTime, Physical::kInt64, Logical::kTime, 0, 6},
    {Kind::kTimeUtc, Physical::kInt64, Logical::kTime, 0, 6, false, true},
    {Kind::kTimeNanos, Physical::kInt64, Logical::kTime, 0, 9},
    {Kind::kInterval, Physical::kFixedBytes, Logical::kInterval},
    {Kind::kDuration, Physical::kFixedBytes, Logical::kInterval},
    {Kind::kTimestamp, Physical::kInt64, Logical::kTimestamp, 0, 6},
    {Kind::kTimestampUtc, Physical::kInt64, Logical::kTimestamp, 0, 6, false, true},
    {Kind::kTimestampNanos, Physical::kInt64, Logical::kTimestamp, 0, 9},
    {Kind::kTimestampNanosUtc, Physical::kInt64, Logical::kTimestamp, 0, 9, false, true},
};

Kind kind_of_leaf(const SchemaNode& leaf) {
  if (leaf.logical == Logical::kDecimal) return Kind::kDecimal;
  if (leaf.logical == Logical::kTime && leaf.scale <= 6) return leaf.is_utc ? Kind::kTimeUtc : Kind::kTime;
  if (leaf.logical == Logical::kTime) return leaf.is_utc ? Kind::kText : Kind::kTimeNanos;
  if (leaf.logical == Logical::kTimestamp && leaf.scale < 6)
    return leaf.is_utc ? Kind::kTimestampUtc : Kind::kTimestamp;
  if (leaf.logical == Logical::kFloat16) return Kind::kFloat;
  if (leaf.logical == Logical::kNull) return Kind::kAny;
  for (const LeafForm& form : kLeafForms) {
    if (form.physical == leaf.physical && form.logical == leaf.logical && form.precision == leaf.precision &&
        form.scale == leaf.scale && form.is_unsigned == leaf.is_unsigned && form.is_utc == leaf.is_utc)
      return form.kind;
  }
  if (leaf.physical == Physical::kInt96) return Kind::kTimestamp;
  return leaf.physical == Physical::kInt32   ? Kind::kInt32
         : leaf.physical == Physical::kInt64 ? Kind::kInt64
                                             : Kind::kBlob;
}

struct Levels {
  int16_t definition = 0, repetition = 0;
  Levels inside(Repetition field) const {
    return {static_cast<int16_t>(definition + (field != Repetition::kRequired)),
            static_cast<int16_t>(repetition + (field == Repetition::kRepeated))};
  }
};

class FieldFinder {
 public:
  // `outer` has the levels of the node's parent.
  Field member(const SchemaNode& node, Levels outer, size_t depth) {
    if (node.repetition != Repetition::kRepeated) return value(node, outer.inside(node.repetition), depth);
    Field list = begin(Kind::kList, node, outer);
    list.children.push_back(value(node, outer.inside(node.repetition), depth + 1));
    return end(std::move(list));
  }

  // One occurrence of the node, which has these levels.
  Field value(const SchemaNode& node, Levels levels, size_t depth) {
    if (depth > kTypeDepthLimit) status = absl::DataLossError("its columns are nested too deeply");
    if (!status.ok()) return {};
    if (node.physical != Physical::kGroup) return leaf(node, levels);
    const bool is_collection = node.logical == Logical::kList || node.logical == Logical::kMap;
    if (is_collection && node.children.size() == 1 && node.children[0].repetition == Repetition::kRepeated)
      return collection(node, levels, depth + 1);
    Field group = begin(Kind::kStruct, node, levels);
    std::map<std::string, size_t> copies;  // For each name, the last number that was appended to it.
    for (const SchemaNode& child : node.children) {
      std::string& name = group.children.emplace_back(member(child, levels, depth + 1)).type.name;
      while (!copies.emplace(name, 0).second) name = child.name + "_" + std::to_string(++copies[child.name]);
    }
    return end(std::move(group));
  }

  Status status;

 private:
  Field begin(Kind kind, const SchemaNode& node, Levels levels) const {
    return {.type = {kind, node.name},
            .first_column = columns_,
            .defined = levels.definition,
            .repeated = static_cast<int16_t>(levels.repetition + 1)};
  }
  Field end(Field field) {
    field.end_column = columns_;
    if (field.first_column == field.end_column) status.Update(absl::DataLossError("it has a group without columns"));
    return field;
  }

  Field leaf(const SchemaNode& node, Levels levels) {
    Field field = begin(kind_of_leaf(node), node, levels);
    field.type.is_inferred = node.physical == Physical::kInt96;  // It may have nanoseconds, or lie beyond their range.
    if (field.type.kind == Kind::kDecimal && node.precision <= kDecimalTypeDigits) {
      field.type.precision = node.precision;
      field.type.scale = node.scale;
    }
    field.leaf = &node;
    ++columns_;
    return end(std::move(field));
  }

  Field collection(const SchemaNode& node, Levels levels, size_t depth) {
    const SchemaNode& entry = node.children[0];
    const Levels inner = levels.inside(Repetition::kRepeated);
    const bool is_map = node.logical == Logical::kMap && entry.children.size() == 2 &&
                        entry.children[0].physical != Physical::kGroup &&
                        entry.children[0].repetition != Repetition::kRepeated;
    const bool wraps_element = entry.children.size() == 1 && entry.children[0].repetition != Repetition::kRepeated &&
                               entry.name != "array" && entry.name != node.name + "_tuple";
    Field field = begin(is_map ? Kind::kMap : Kind::kList, node, levels);
    if (!is_map && !wraps_element) field.children.push_back(value(entry, inner, depth));
    for (size_t i = 0; i < entry.children.size() && (is_map || wraps_element); ++i)
      field.children.push_back(member(entry.children[i], inner, depth));
    for (Field& child : field.children) child.type.name.clear();
    return end(std::move(field));
  }

  size_t columns_ = 0;
};

SchemaNode node_of(const DataType& type, std::string name, Repetition repetition) {
  SchemaNode node{std::move(name), repetition};
  if (type.kind == Kind::kStruct) {
    RS_CHECK(!type.children.empty(), "Parquet has no empty groups");
    for (const DataType& member : type.children)
      node.children.push_back(node_of(member, member.name, Repetition::kOptional));
  } else if (type.kind == Kind::kList || type.kind == Kind::kMap) {
    const bool is_map = type.kind == Kind::kMap;
    node.logical = is_map ? Logical::kMap : Logical::kList;
    SchemaNode& entry = node.children.emplace_back(SchemaNode{is_map ? "key_value" : "list", Repetition::kRepeated});
    if (is_map) entry.children.push_back(node_of(type.children[0], "key", Repetition::kRequired));
    entry.children.push_back(node_of(type.children.back(), is_map ? "value" : "element", Repetition::kOptional));
  } else {
    const LeafForm* form = std::ranges::find(kLeafForms, type.kind, &LeafForm::kind);
    RS_CHECK(form != std::end(kLeafForms) && !type.is_numeric(), "each plain type that is written has a form");
    node.physical = type.kind == Kind::kDecimal && type.precision <= 18 ? Physical::kInt64 : form->physical;
    node.logical = form->logical;
    node.length = node.physical != Physical::kFixedBytes ? 0 : type.is_interval() ? 12 : 16;
    node.precision = form->precision + type.precision;
    node.scale = form->scale + type.scale;
    node.is_unsigned = form->is_unsigned;
    node.is_utc = form->is_utc;
  }
  return node;
}
}  // namespace

StatusOr<Field> fields_of(const SchemaNode& schema) {
  RS_CHECK(schema.physical == Physical::kGroup, "the root of a schema is a group");
  if (schema.logical != Logical::kNone) return absl::DataLossError("the root of its schema is not a plain group");
  FieldFinder finder;
  Field row = finder.value(schema, {}, 0);
  RS_RETURN_IF_ERROR(finder.status);
  row.type.name.clear();
  return row;
}

DataType type_of(const Field& field) {
  DataType type = field.type;
  for (const Field& child : field.children) type.children.push_back(type_of(child));
  return type;
}

SchemaNode schema_of(const DataType& columns) {
  RS_CHECK(columns.kind == Kind::kStruct, "columns are the members of a struct");
  return node_of(columns, "schema", Repetition::kRequired);
}
}  // namespace rs::codecs
