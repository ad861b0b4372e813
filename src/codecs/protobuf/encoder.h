// Turns JSON into Protobuf's wire format.
#pragma once
#include <string>
#include <string_view>

#include "codecs/json_input.h"
#include "codecs/protobuf/schema.h"

namespace rs::codecs::protobuf {
class Encoder {
 public:
  // Appends the message. Errors: plain kInvalidArgument, after which a part of the message may have been appended.
  Status encode(const Message& row, std::string_view json_object, std::string* out);

 private:
  bool members(const Message& type, const JsonValue& json, size_t depth);
  bool member(const Field& field, const JsonValue& json, size_t depth);
  bool repeated(const Field& field, const JsonValue& json, size_t depth);
  bool occurrence(const Field& field, const JsonValue& json, size_t depth);  // Writes a tag and one value.
  bool shaped(const Field& field, const JsonValue& json, size_t depth);
  bool branch(const Message& type, const JsonValue& json, size_t depth);
  bool holds_exactly(const Field& field, const JsonValue& json, size_t depth);
  bool scalar(const Field& field, const JsonValue& json);
  std::optional<uint64_t> bits_for(const Field& field, const JsonValue& json);
  void put_tag(uint32_t number, Wire wire);
  void put_unless_zero(uint32_t number, int64_t value);
  size_t open(uint32_t number, Wire wire);  // Begins a kSized or a kGroup, and returns where its content begins.
  void close(uint32_t number, Wire wire, size_t begin);

  JsonInput in_;
  std::string* out_ = nullptr;
  size_t end_limit_ = 0;  // Of `out_`.
};
}  // namespace rs::codecs::protobuf
