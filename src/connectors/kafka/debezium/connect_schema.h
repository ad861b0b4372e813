// The schemas of Kafka Connect, in which Debezium describes its messages, and their forms in JSON and in Avro.
#pragma once
#include <string>
#include <utility>
#include <vector>

namespace rs::debezium {
struct ConnectSchema {
  std::string type;        // Such as int32, array or struct.
  std::string field = {};  // Its name in the struct that has it.
  bool is_optional = true;
  std::string name = {};  // Of a struct, or of what the values mean.
  int version = 0;
  std::vector<std::pair<std::string, std::string>> parameters = {};
  std::vector<ConnectSchema> children = {};  // The fields of a struct, or the items of an array.
};
constexpr char kDecimalName[] = "org.apache.kafka.connect.data.Decimal";

std::string json_schema(const ConnectSchema& schema);  // As Connect's JSON converter writes it beside a payload.
// As Confluent's Avro converter registers it. Without `has_logical_types`, a decimal is the bytes that it consists of.
std::string avro_schema(const ConnectSchema& schema, bool has_logical_types);
std::string avro_name(std::string name);  // Each character that Avro does not allow becomes an underscore.
}  // namespace rs::debezium
