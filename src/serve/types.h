// The types that PostgreSQL's clients are told, and those of the plan for which they stand. Pure.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "format/data_type.h"

namespace rs::serve {
struct PostgresType {
  uint32_t oid = 0, array_oid = 0;
  std::string_view name, sql_name;
  int size = -1;  // Of the binary form, if that is fixed.
  char category = 'U';
  DataType::Kind kind = DataType::Kind::kText;
  std::string_view receiver = {};  // The function that reads the binary form, if it is not named after the type.
};
std::span<const PostgresType> postgres_types();

// A scalar type, or an array of one.
struct WireType {
  const PostgresType* element = nullptr;  // Null if the type is not known.
  bool is_array = false;
  int precision = 0, scale = 0;  // Of a numeric that has them. For a double, see rows::PostgresForm.
  int length = 0;                // Of a varchar(n) or a character(n). Only the catalog lists it.

  uint32_t oid() const { return is_array ? element->array_oid : element->oid; }
  bool is_jsonb() const { return element->name == "jsonb"; }
  int size() const { return is_array ? -1 : element->size; }
  int modifier() const { return length > 0 ? length + 4 : precision == 0 ? -1 : (precision << 16 | scale) + 4; }
  std::string sql_name() const { return std::string(element->sql_name) + (is_array ? "[]" : ""); }
  DataType data_type() const;
};
WireType wire_type_of(const DataType& type);  // A value without a type is text, and most nested ones are JSON.
WireType wire_type_of(uint32_t oid);
WireType listed_type_of(const DataType& column);  // The type that the catalog has for a column of a table.
}  // namespace rs::serve
