// Turns Protobuf's wire format into JSON. Fields may come in any order and more than once, so each message is first
// split into the occurrences of its fields, and then written in the order of the schema.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "codecs/protobuf/schema.h"

namespace rs::codecs::protobuf {
class Decoder {
 public:
  // Errors: plain kInvalidArgument.
  Status decode(const Message& row, std::string_view bytes, size_t most_bytes, std::string* json_object);

  // Occurrence 0 has no bytes. It ends each list, and stands for an absent field.
  struct Occurrence {
    const char* data = nullptr;  // Null for a number.
    uint64_t bits = 0;           // The number, or the size of the bytes.
    uint32_t next = 0;
    std::string_view bytes() const { return {data, static_cast<size_t>(bits)}; }
  };

  // These three decode a message field by field. REQUIRES: PaddedText::kPadding bytes after the message can be read.
  Status split_row(const Message& row, std::string_view bytes);
  const Occurrence* value_of_field(size_t position) const {  // Returns null if the field is absent.
    return slots_[position].first != 0 ? &occurrences_[slots_[position].first] : nullptr;
  }
  Status decode_field(const Message& row, size_t position, size_t most_bytes, std::string* json);

 private:
  // The list of one field's occurrences. The slot of a oneof has the position of its field, plus one, in `first`.
  struct Slot {
    uint32_t first = 0, last = 0;
  };

  // These return the end of what they read, or null after a failure.
  const char* read_tag(const char* in, const char* end, uint64_t* tag);
  const char* read_payload(uint64_t tag, const char* in, const char* end, size_t depth, Occurrence* found);
  const char* read_group(uint64_t tag, const char* in, const char* end, size_t depth, Occurrence* found);
  bool split(const Message& type, std::string_view bytes, size_t slots, size_t depth);
  void note(const Message& type, size_t position, size_t slots, const Occurrence& found);

  // These follow the convention of JsonOutput. `slots` is where the message's slots begin.
  char* message(const Field& field, Occurrence first, size_t depth, char* to);
  char* shaped(const Field& field, size_t slots, size_t depth, char* to);
  char* members(const Message& type, size_t slots, size_t depth, char* to);
  char* entry(const Message& type, size_t slots, size_t depth, char* to);
  char* member(const Field& field, uint32_t first, size_t depth, char* to);
  char* repeated(const Field& field, uint32_t first, size_t depth, char* to);
  char* packed(const Field& field, std::string_view bytes, char* to);
  char* scalar(const Field& field, const Occurrence& value, char* to);

  PaddedText padded_;
  JsonOutput out_;
  std::vector<Occurrence> occurrences_;  // Both are stacks with the entries of all open messages.
  std::vector<Slot> slots_;
};
}  // namespace rs::codecs::protobuf
