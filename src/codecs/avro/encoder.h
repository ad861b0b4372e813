// Turns JSON into Avro's binary encoding.
#pragma once
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "codecs/avro/schema.h"
#include "codecs/json_input.h"

namespace rs::codecs::avro {
inline void put_long(int64_t number, std::string* out) { put_varint(out, to_zigzag(number)); }
inline void put_bytes(std::string_view bytes, std::string* out) {
  put_long(std::ssize(bytes), out);
  out->append(bytes);
}

class Encoder {
 public:
  explicit Encoder(Rounding rounding, bool needs_branches = false) : in_(rounding), needs_branches_(needs_branches) {}
  // From now on, a null that its field cannot hold is an error even if the field has a default.
  void reject_nulls() { rejects_nulls_ = true; }
  // Appends the record. Errors: plain kInvalidArgument, after which `out` is as it was.
  Status encode(const Type& row, std::string_view json_object, std::string* out);

 private:
  enum class Mode : uint8_t {
    kCast,
    kExact,    // The value must be spelled as the decoder would spell it. A union tries this first.
    kDefault,  // The value comes from the schema, where logical types do not apply and bytes are characters.
  };
  bool value(const Type& type, const JsonValue& json, Mode mode, size_t depth);
  bool record(const Type& type, const JsonValue& json, Mode mode, size_t depth);
  bool items(const Type& type, const JsonValue& json, Mode mode, size_t depth);
  bool branch(const Type& type, const JsonValue& json, Mode mode, size_t depth);
  std::optional<bool> tagged(const Type& type, const JsonValue& json, Mode mode, size_t depth);
  bool is_unambiguous(const Type& type, const JsonValue& json, size_t depth);
  bool scaled_decimal(const Type& type, const JsonValue& json);
  bool is_exact(const Type& type, const JsonValue& json);
  bool scalar(const Type& type, const JsonValue& json, Mode mode);
  bool number(const Type& type, const JsonValue& json, Mode mode);
  std::optional<std::string_view> binary(const Type& type, const JsonValue& json);
  bool spend(size_t work);

  JsonInput in_;
  const bool needs_branches_;  // See SchemaOptions.
  bool rejects_nulls_ = false;
  std::string* out_ = nullptr;
  std::string scratch_;
  int64_t work_left_ = 0;  // Without this limit, recursive unions and defaults could take exponential time.
  size_t end_limit_ = 0;   // Of `out_`.
};
}  // namespace rs::codecs::avro
