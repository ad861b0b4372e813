#include "plan/bind/declared_table_types.h"

#include <set>

#include "plan/sample/table.h"

namespace rs {
namespace {
void collect_widenable_types(const DataType& type, std::set<DataType>* found) {
  if (type.is_inferred && !type.is_nested()) found->insert(type.named(""));
  for (const DataType& child : type.children) collect_widenable_types(child, found);
}

DataType::Kind widest_kind(const DataType& type) {
  using enum DataType::Kind;
  if (type.is_timestamp()) return type.has_zone() ? kTimestampNanosUtc : kTimestampNanos;
  if (type.is_number()) return kDecimal;
  return type.kind == kTime ? kTimeNanos : type.kind;
}

void settle_widenable_types(const std::set<DataType>& widenable, DataType* type) {
  if (widenable.contains(type->named(""))) *type = {widest_kind(*type), type->name};
  for (DataType& child : type->children) settle_widenable_types(widenable, &child);
}
}  // namespace

// Beside a sampled source, only its name tells that a column comes from a declared one.
void settle_declared_types(const JobSpec& job, TableShape* shape) {
  std::set<DataType> widenable;
  std::set<std::string> names;
  bool has_sample = false;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    const DataType declared = parse_schema(source.table ? source.table->schema : "").value_or(DataType());
    has_sample |= declared.children.empty();
    collect_widenable_types(declared, &widenable);
    for (const DataType& column : declared.children) names.insert(column.name);
  }
  if (widenable.empty()) return;
  const auto settle = [&](const std::string& name, DataType* type) {
    if (!has_sample || names.contains(name)) settle_widenable_types(widenable, type);
  };
  DataType all = parse_schema(shape->schema).value_or(DataType{DataType::Kind::kStruct});
  for (DataType& column : all.children) settle(column.name, &column);
  shape->schema = schema_text(all);
  for (TableShape::Column& column : shape->columns) settle(column.name, &column.type);
}
}  // namespace rs
