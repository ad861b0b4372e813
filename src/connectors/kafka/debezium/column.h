// A column of PostgreSQL as Debezium describes and spells it with its default settings.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "connectors/capture/source_table.h"
#include "connectors/kafka/debezium/connect_schema.h"

namespace rs::debezium {
class Column {
 public:
  // In JSON, Debezium puts quotes around NaN and the infinities. The encoder of Avro takes them without.
  Column(const postgres::SourceColumn& column, bool is_for_avro);
  const ConnectSchema& schema() const { return schema_; }
  const std::string& member() const { return member_; }  // Its name as JSON, with a colon.

  // Each appends one value. `json` is spelled as by the source, and is followed by the rest of its line.
  bool put_value(std::string_view json, std::string* out) const;  // Returns false if it has no such spelling.
  void put_unavailable(std::string* out) const;                   // For a large value that an update has kept.
  void put_unknown(std::string* out) const;                       // For an old row that has only its key.

 private:
  enum class Form : uint8_t {
    kAsItIs,
    kFloat,
    kDecimal,
    kVariableDecimal,
    kJson,
    kDays,
    kTimeOfDay,
    kZonedTime,
    kTimestamp,
    kZonedTimestamp,
    kDuration,
    kBit,
    kBits,
  };
  ConnectSchema describe(uint32_t type, int32_t modifier);
  bool put_element(std::string_view json, std::string* out) const;
  bool put_decimal(std::string_view text, std::string* out) const;
  bool put_temporal(std::string_view text, std::string* out) const;

  bool is_for_avro_, is_array_, is_not_null_;
  Form form_ = Form::kAsItIs;
  int scale_ = 0;            // Of a decimal.
  int64_t unit_micros_ = 1;  // Of a time.
  ConnectSchema schema_;
  std::string member_;
};
}  // namespace rs::debezium
