#include "connectors/kafka/schemas/widen.h"

#include <algorithm>
#include <map>
#include <string>

#include "base/check.h"
#include "codecs/message_types.h"

namespace rs {
namespace {
bool is_wider_number(const DataType& more, const DataType& type) {
  using Kind = DataType::Kind;
  if (type.kind == Kind::kFloat) return more.kind == Kind::kDouble;
  if (type.kind < Kind::kInt8 || type.kind > Kind::kUint64) return false;
  return more.kind == Kind::kDouble || more.kind == Kind::kDecimal ||
         (more.kind == Kind::kInt64 && type.kind != Kind::kUint64);
}

// Some digits stay before the point, or one tiny value would leave no room for ordinary ones.
void widen_decimal_field(const DataType& more, DataType* type) {
  constexpr int kKeptWholeDigits = 18;
  RS_CHECK(more.scale <= more.precision && type->scale <= type->precision, "the precision counts all digits");
  const int whole = type->precision - type->scale, scale = std::max(type->scale, more.scale);
  if (std::min(whole, kKeptWholeDigits) + scale > kDecimalTypeDigits) return;
  type->precision = std::min(std::max(whole, more.precision - more.scale) + scale, kDecimalTypeDigits);
  type->scale = scale;
}

// A field of JSON takes a number, and an empty struct does not. `before` and `after` make a row of a value of *type.
void restore_empty_structs(MessageSchema* schema, const std::string& before, const std::string& after, DataType* type) {
  using Kind = DataType::Kind;
  if (type->kind == Kind::kJson) {
    std::string message;
    if (!schema->encode(before + "0" + after, MessageSchema::Framing::kBare, &message).ok()) type->kind = Kind::kStruct;
  } else if (type->kind == Kind::kList) {
    restore_empty_structs(schema, before + "[", "]" + after, &type->children.back());
  } else if (type->kind == Kind::kMap) {
    restore_empty_structs(schema, before + R"({"0":)", "}" + after, &type->children.back());
  } else if (type->kind == Kind::kStruct) {
    for (DataType& member : type->children)
      restore_empty_structs(schema, before + "{" + codecs::quoted_json(member.name) + ":", "}" + after, &member);
  }
}
}  // namespace

void widen_type(const DataType& more, DataType* type) {
  if (more.kind == DataType::Kind::kDecimal && type->kind == more.kind) {
    if (!more.is_numeric() && !type->is_numeric()) widen_decimal_field(more, type);
    return;
  }
  if (is_wider_number(more, *type)) *type = {more.kind, type->name, more.precision, more.scale};
  if (more.kind != type->kind || !type->is_nested()) return;
  if (type->kind < DataType::Kind::kStruct) {
    RS_CHECK(!more.children.empty() && !type->children.empty(), "a list or a map has a type of values");
    return widen_type(more.children.back(), &type->children.back());
  }
  std::map<std::string, size_t> positions;
  for (size_t i = 0; i < type->children.size(); ++i) positions.emplace(type->children[i].name, i);
  for (const DataType& member : more.children) {
    const auto known = positions.find(member.name);
    if (known == positions.end())
      type->children.push_back(member);
    else
      widen_type(member, &type->children[known->second]);
  }
}

bool is_planned_or_guessed(const DataType& type, const DataType* planned) {
  using Kind = DataType::Kind;
  if (planned != nullptr && planned->kind == Kind::kAny) planned = nullptr;
  if (planned != nullptr && (planned->kind != type.kind || !type.is_nested() || type.kind == Kind::kUnion))
    return true;  // The sink checks the values.
  if (type.kind == Kind::kStruct)
    return std::ranges::all_of(type.children, [&](const DataType& member) {
      return is_planned_or_guessed(member, planned == nullptr ? nullptr : planned->member(member.name));
    });
  if (type.kind == Kind::kList || (type.kind == Kind::kMap && planned != nullptr))
    return is_planned_or_guessed(type.children.back(), planned == nullptr ? nullptr : &planned->children.back());
  return type.kind <= Kind::kUint32 || type.is_floating() || type.kind == Kind::kText || type.kind == Kind::kDate ||
         type.kind == Kind::kTimestamp || type.kind == Kind::kTimestampUtc;
}

void adopt_types(const DataType& origin, const DataType* planned, DataType* observed) {
  using Kind = DataType::Kind;
  if (planned == nullptr || planned->kind == Kind::kAny) {
    *observed = codecs::final_type(origin).named(observed->name);
  } else if (origin.kind != observed->kind || origin.kind != planned->kind || !origin.is_nested() ||
             origin.kind == Kind::kUnion) {
    widen_type(codecs::final_type(origin), observed);
  } else if (origin.kind != Kind::kStruct) {
    adopt_types(origin.children.back(), &planned->children.back(), &observed->children.back());
  } else {
    for (DataType& member : observed->children)
      if (const DataType* const own = origin.member(member.name))
        adopt_types(*own, planned->member(member.name), &member);
  }
}

void remove_unknown_members(DataType* type) {
  using Kind = DataType::Kind;
  if (type->kind == Kind::kAny) type->kind = Kind::kJson;
  if (type->kind == Kind::kStruct)
    std::erase_if(type->children, [](const DataType& member) { return member.kind == Kind::kAny; });
  for (DataType& child : type->children) remove_unknown_members(&child);
}

DataType derived_row_type(MessageSchema* schema) {
  DataType type = codecs::final_type(schema->row_type());
  RS_CHECK(type.kind == DataType::Kind::kStruct, "rows have columns");
  restore_empty_structs(schema, "", "", &type);
  return type;
}
}  // namespace rs
