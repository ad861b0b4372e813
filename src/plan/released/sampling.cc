#include "plan/released/sampling.h"

#include "absl/strings/str_cat.h"
#include "base/rules.h"
#include "plan/table/external_table.h"

namespace rs {
void use_released_types(DataType* type) {
  if (type->is_interval() || (type->is_time_of_day() && type->kind != DataType::Kind::kTime))
    type->kind = DataType::Kind::kText;
  if (type->is_numeric()) type->kind = DataType::Kind::kDouble;
  type->is_inferred = false;
  for (DataType& child : type->children) use_released_types(&child);
}

std::string schema_for_rules(const std::string& schema, const Rules& rules) {
  if (rules.has_all_parquet_types || schema.empty()) return schema;
  StatusOr<DataType> columns = parse_schema(schema);
  if (!columns.ok()) return schema;
  use_released_types(&*columns);
  return schema_text(*columns);
}

// Later revisions sample as the first with types does, which more nodes know.
std::string sample_request(uint32_t revision) {
  return absl::StrCat(kOnlySample, " ", std::min(revision, kTypesRevision));
}
}  // namespace rs
