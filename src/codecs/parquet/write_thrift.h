// Writes Thrift's compact protocol, in which Parquet stores its metadata.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"

namespace rs::codecs {
// One struct. Its fields are added in the order of their numbers.
class ThriftStruct {
 public:
  ThriftStruct& boolean(int field, bool value) { return add(field, value ? kTrue : kFalse, ""); }
  ThriftStruct& int8(int field, int value) { return add(field, kByte, std::string(1, static_cast<char>(value))); }
  ThriftStruct& int32(int field, int64_t value) {
    RS_CHECK(value >= INT32_MIN && value <= INT32_MAX, "the number has 32 bits");
    return add(field, kInt32, encoded(value));
  }
  ThriftStruct& int64(int field, int64_t value) { return add(field, kInt64, encoded(value)); }
  ThriftStruct& binary(int field, std::string_view value) { return add(field, kBinary, encoded(value)); }
  ThriftStruct& nested(int field, const ThriftStruct& value) { return add(field, kStruct, value.bytes()); }
  ThriftStruct& list(int field, const std::vector<int32_t>& values) { return add_list(field, kInt32, values); }
  ThriftStruct& list(int field, const std::vector<std::string>& values) { return add_list(field, kBinary, values); }
  ThriftStruct& list(int field, const std::vector<ThriftStruct>& values) { return add_list(field, kStruct, values); }

  std::string bytes() const { return fields_ + '\0'; }

 private:
  enum Type { kTrue = 1, kFalse, kByte, kInt32 = 5, kInt64, kBinary = 8, kList, kStruct = 12 };

  static std::string encoded(int64_t value) {
    std::string bytes;
    put_varint(&bytes, static_cast<uint64_t>(value) << 1 ^ static_cast<uint64_t>(value >> 63));
    return bytes;
  }
  static std::string encoded(std::string_view value) {
    std::string bytes;
    put_string(&bytes, value);
    return bytes;
  }
  static std::string encoded(const ThriftStruct& value) { return value.bytes(); }

  ThriftStruct& add(int field, Type type, std::string_view value) {
    RS_CHECK(field > last_field_ && field - last_field_ <= 15, "the step to the next field fits into four bits");
    fields_.append(1, static_cast<char>((field - last_field_) << 4 | type)).append(value);
    last_field_ = field;
    return *this;
  }

  template <class Value>
  ThriftStruct& add_list(int field, Type type, const std::vector<Value>& values) {
    const bool is_long = values.size() >= 15;
    add(field, kList, std::string(1, static_cast<char>((is_long ? 15 : values.size()) << 4 | type)));
    if (is_long) put_varint(&fields_, values.size());
    for (const Value& value : values) fields_ += encoded(value);
    return *this;
  }

  std::string fields_;
  int last_field_ = 0;
};
}  // namespace rs::codecs
