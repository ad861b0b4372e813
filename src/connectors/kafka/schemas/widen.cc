#include "connectors/kafka/schemas/widen.h"

#include <map>
#include <utility>

#include "base/check.h"

namespace rs {
namespace {
bool is_wider_number(const DataType& more, const DataType& type) {
  using Kind = DataType::Kind;
  if (type.kind == Kind::kDecimal)
    return more.kind == Kind::kDecimal && more.scale >= type.scale && more.precision >= type.precision;
  if (type.kind == Kind::kFloat) return more.kind == Kind::kDouble;
  if (type.kind < Kind::kInt8 || type.kind > Kind::kUint64) return false;
  return more.kind == Kind::kDouble || more.kind == Kind::kDecimal ||
         (more.kind == Kind::kInt64 && type.kind != Kind::kUint64);
}
}  // namespace

void widen_type(const DataType& more, DataType* type) {
  if (is_wider_number(more, *type)) *type = {more.kind, type->name, more.precision, more.scale};
  if (more.kind != type->kind || !type->is_nested()) return;
  if (type->kind != DataType::Kind::kStruct) {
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

// An empty list is a value, and so is an object of nulls, so both need a field.
bool remove_unknown_members(DataType* type) {
  std::vector<DataType> known;
  for (DataType& child : type->children)
    if (remove_unknown_members(&child)) known.push_back(child);
  if (type->kind == DataType::Kind::kStruct && !known.empty()) type->children = std::move(known);
  return type->kind != DataType::Kind::kAny;
}
}  // namespace rs
