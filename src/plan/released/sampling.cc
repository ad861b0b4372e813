#include "plan/released/sampling.h"

#include "absl/strings/str_cat.h"
#include "base/rules.h"
#include "codecs/container_reading.h"
#include "plan/sample/external_table.h"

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

bool is_reading_for(const std::string& reading, uint32_t revision) {
  return decode_container_reading(reading).value_or(ContainerReading()).revision <= reading_revision(revision);
}

// Release 0.5.0 samples as the first revision with types does, and knows only that request.
std::string sample_request(uint32_t revision, uint32_t newest) {
  if (newest <= kRevision040) return kOnlySample;
  const uint32_t known = std::min(revision, newest);
  return absl::StrCat(kOnlySample, " ", known == kRevision050 ? kTypesRevision : known);
}
}  // namespace rs
