// A Protobuf schema as a graph of messages, with the keys, symbols and defaults already spelled as JSON.
#pragma once
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "codecs/json_output.h"
#include "codecs/member_index.h"
#include "codecs/message_codec.h"
#include "codecs/message_unions.h"

namespace rs::codecs::protobuf {
enum class Wire : uint8_t { kVarint, kFixed64, kSized, kGroup, kGroupEnd, kFixed32 };
enum class Base : uint8_t {
  kBool,
  kInt32,
  kInt64,
  kUint32,
  kUint64,
  kSint32,
  kSint64,
  kEnum,
  kFloat,
  kDouble,
  kString,
  kBytes,
  kMessage
};

// How a message within a row is spelled. Each shape but kPlain guarantees the fields of its well-known type, in order.
enum class Shape : uint8_t {
  kPlain,
  kEntry,    // The key and the value of a map.
  kUnion,    // It stands for the one field that is set, which is named by the tag of its branch.
  kWrapper,  // It stands for its only field.
  kValue,    // It stands for the one field that is set.
  kDecimal,
  kTimestamp,
  kDuration,
  kDate,
  kTimeOfDay,
};
constexpr char kWrappedAttribute[] = "rainstorm.wrapped";  // Makes the message of a single field a kWrapper.
constexpr char kUnionAttribute[] = "rainstorm.union";      // On its first field, it makes a message a kUnion.
constexpr int64_t kSecondNanos = 1'000'000'000;

struct Enum {
  MemberIndex names;
  std::vector<int32_t> numbers;                   // One for each name.
  absl::flat_hash_map<int32_t, Literal> symbols;  // The first name of each number.
  bool is_closed = false;                         // Only its own numbers may be written, as in proto2.
};

struct Message;
struct Field {
  Base base = Base::kMessage;
  Wire wire = Wire::kSized;
  bool is_repeated = false, is_packed = false, is_required = false;
  bool has_presence = false;  // A zero differs from an absent value.
  bool keeps_null = false;    // Of JSON: its null differs from a missing value.
  uint32_t number = 0;
  std::optional<uint32_t> oneof = {};
  const Message* message = nullptr;
  const Enum* enumeration = nullptr;
  Literal key = Literal(), absent = Literal();
  int precision = kLongestDecimalDigits;  // These two apply to a kDecimal.
  std::optional<int> scale = {};
  DataType plain = {};  // The type of a value without children, or of a map's keys.
  std::string title = {};
  BranchTag tag = {};  // In a kUnion.

  bool is_packable() const { return is_repeated && base < Base::kString; }
  bool is_map() const;
  bool holds_its_tag() const;  // See message_unions.h.
};

struct Message {
  Shape shape = Shape::kPlain;
  std::string name;  // With its package.
  std::vector<Field> fields;
  MemberIndex names;
  absl::flat_hash_map<uint32_t, uint32_t> positions;  // Of the fields, by their numbers.
  size_t oneofs = 0;
  std::vector<const Message*> nested;
  std::vector<int> indexes;  // The path to it in the main file, or empty if it is imported.
};

inline bool Field::is_map() const { return is_repeated && message != nullptr && message->shape == Shape::kEntry; }
inline bool Field::holds_its_tag() const {
  return message != nullptr && message->shape == Shape::kPlain && !message->names.find(kBranchMember, 0);
}

struct Schema {
  SchemaOptions options;
  std::deque<Message> messages;
  std::deque<Enum> enums;
  Message file;  // Its nested messages are those at the top of the main file.
  const Message* row = nullptr;
};

// Errors: plain kInvalidArgument.
StatusOr<std::unique_ptr<Schema>> parse(const SchemaText& text);
StatusOr<std::vector<std::string>> imports_of(std::string_view text);  // See MessageCodec.
}  // namespace rs::codecs::protobuf
