// Turns Avro's binary encoding into JSON.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "codecs/avro/schema.h"

namespace rs::codecs::avro {
class Decoder {
 public:
  // Appends the record at the start of *bytes, and removes it from there. Errors: plain kInvalidArgument.
  // REQUIRES: PaddedText::kPadding bytes after the end can be read.
  Status decode(const Type& row, std::string_view* bytes, size_t most_bytes, std::string* json_object);
  // The same for one field of the row, of which it appends only the value.
  Status decode_field(const Type& row, size_t field, std::string_view* bytes, size_t most_bytes, std::string* json);

 private:
  // The positions in the input and the output, which stay in registers. `to` is null after a failure, and otherwise
  // `in` is at most end_.
  struct Cursor {
    const char* in = nullptr;
    char* to = nullptr;
  };
  Cursor value(const Type* type, Cursor at, size_t depth);
  Cursor record(const Type& type, Cursor at, size_t depth);
  Cursor resolved_record(const Type& type, Cursor at, size_t depth);
  Cursor scaled_decimal(Cursor at);
  Cursor nested(const Type& type, Cursor at, size_t depth);
  Cursor blocks(const Type& type, Cursor at, size_t depth);
  Cursor map_key(Cursor at);
  template <class Real, class Spelled = Real>
  Cursor real(Cursor at);
  char* binary(const Type& type, std::string_view bytes, char* to);
  bool read_long(Cursor* at, int64_t* number);
  bool read_bytes(Cursor* at, int64_t size, std::string_view* bytes);
  Cursor fail(const char* fault) { return {nullptr, out_.fail(fault)}; }

  JsonOutput out_;
  const char* end_ = nullptr;
  std::vector<size_t> borders_;  // The offsets in out_ between the values of all open resolved records.
  std::string values_;
};
}  // namespace rs::codecs::avro
