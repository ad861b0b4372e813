#include "serve/types.h"

#include <algorithm>

#include "sql/dialect.h"

namespace rs::serve {
namespace {
using TypeKind = DataType::Kind;

// The numbers are those of PostgreSQL's catalog. Of several types with one kind, the first is announced.
constexpr PostgresType kPostgresTypes[] = {
    {16, 1000, "bool", "boolean", 1, 'B', TypeKind::kBoolean},
    {17, 1001, "bytea", "bytea", -1, 'U', TypeKind::kBlob},
    {20, 1016, "int8", "bigint", 8, 'N', TypeKind::kInt64},
    {21, 1005, "int2", "smallint", 2, 'N', TypeKind::kInt16},
    {23, 1007, "int4", "integer", 4, 'N', TypeKind::kInt32},
    {25, 1009, "text", "text", -1, 'S', TypeKind::kText},
    {26, 1028, "oid", "oid", 4, 'N', TypeKind::kUint32},
    {114, 199, "json", "json", -1, 'U', TypeKind::kJson, "json_recv"},
    {700, 1021, "float4", "real", 4, 'N', TypeKind::kFloat},
    {701, 1022, "float8", "double precision", 8, 'N', TypeKind::kDouble},
    {1082, 1182, "date", "date", 4, 'D', TypeKind::kDate, "date_recv"},
    {1083, 1183, "time", "time without time zone", 8, 'D', TypeKind::kTime, "time_recv"},
    {1114, 1115, "timestamp", "timestamp without time zone", 8, 'D', TypeKind::kTimestamp, "timestamp_recv"},
    {1184, 1185, "timestamptz", "timestamp with time zone", 8, 'D', TypeKind::kTimestampUtc, "timestamptz_recv"},
    {1186, 1187, "interval", "interval", 16, 'T', TypeKind::kInterval, "interval_recv"},
    {1700, 1231, "numeric", "numeric", -1, 'N', TypeKind::kDecimal, "numeric_recv"},
    {2950, 2951, "uuid", "uuid", 16, 'U', TypeKind::kUuid, "uuid_recv"},
    {19, 1003, "name", "name", -1, 'S', TypeKind::kText},
    {1042, 1014, "bpchar", "character", -1, 'S', TypeKind::kText},
    {1043, 1015, "varchar", "character varying", -1, 'S', TypeKind::kText},
    {3802, 3807, "jsonb", "jsonb", -1, 'U', TypeKind::kJson, "jsonb_recv"},
};

TypeKind announced_kind(const DataType& type) {
  using enum DataType::Kind;
  if (type.is_nested()) return kJson;
  if (type.is_timestamp()) return type.has_zone() ? kTimestampUtc : kTimestamp;
  if (type.is_interval()) return kInterval;
  constexpr std::pair<TypeKind, TypeKind> kWider[] = {
      {kInt8, kInt16},     {kUint8, kInt16},    {kUint16, kInt32}, {kUint32, kInt64}, {kUint64, kDecimal},
      {kInt128, kDecimal}, {kTimeNanos, kTime}, {kTimeUtc, kText}, {kAny, kText},     {kNull, kText}};
  const auto* const wider = std::ranges::find(kWider, type.kind, &std::pair<TypeKind, TypeKind>::first);
  return wider == std::end(kWider) ? type.kind : wider->second;
}
}  // namespace

std::span<const PostgresType> postgres_types() { return kPostgresTypes; }

DataType WireType::data_type() const {
  if (element == nullptr) return {TypeKind::kNull};
  const DataType scalar = is_jsonb() ? sql::jsonb_type() : DataType{element->kind};
  return is_array ? DataType::list(scalar) : scalar;
}

WireType wire_type_of(const DataType& type) {
  const bool is_array =
      type.kind == TypeKind::kList && !type.children[0].is_nested() && type.children[0].kind != TypeKind::kAny;
  const DataType& element = is_array ? type.children[0] : type;
  WireType wire{std::ranges::find(kPostgresTypes, announced_kind(element), &PostgresType::kind), is_array};
  if (element.kind == TypeKind::kDecimal && !element.is_inferred) {
    wire.precision = element.precision;
    wire.scale = element.scale;
  }
  if (element.kind == TypeKind::kDouble) wire.scale = element.scale;
  if (sql::is_padded_text(element)) wire.element = std::ranges::find(kPostgresTypes, "bpchar", &PostgresType::name);
  if (sql::is_jsonb(element)) wire.element = std::ranges::find(kPostgresTypes, "jsonb", &PostgresType::name);
  return wire;
}

// A character without a length is listed as text, because postgres_fdw would take its length to be 1.
WireType listed_type_of(const DataType& column) {
  if (column.kind != TypeKind::kText) return wire_type_of(column);
  const char* const name = column.precision == 0 ? "text" : sql::is_padded_text(column) ? "bpchar" : "varchar";
  return {.element = std::ranges::find(kPostgresTypes, name, &PostgresType::name), .length = column.precision};
}

WireType wire_type_of(uint32_t oid) {
  for (const PostgresType& type : kPostgresTypes)
    if (oid == type.oid || oid == type.array_oid) return {&type, oid == type.array_oid};
  return {};
}
}  // namespace rs::serve
