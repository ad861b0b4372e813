// An Avro schema as a graph of types, with the keys and symbols already spelled as JSON.
#pragma once
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "codecs/json_output.h"
#include "codecs/member_index.h"
#include "codecs/message_codec.h"
#include "format/json/scanner.h"

namespace rs::codecs::avro {
// The types from kUnion on have children.
enum class Base : uint8_t {
  kNull,
  kBoolean,
  kFloat,
  kDouble,
  kFixed,
  kInt,
  kLong,
  kBytes,
  kString,
  kEnum,
  kUnion,
  kArray,
  kMap,
  kRecord
};
enum class Logical : uint8_t {
  kNone,
  kDecimal,
  kBigDecimal,
  kUuid,
  kJson,
  kDuration,
  kDate,
  kTime,
  kTimestamp,
  kLocalTimestamp
};

struct Type;
struct Field {
  const Type* type = nullptr;
  Literal key = Literal();
  JsonSpan::Kind default_kind = JsonSpan::Kind::kAbsent;
  std::string default_text = {};
};

struct Type {
  Base base = Base::kNull;
  Logical logical = Logical::kNone;
  int precision = 0, scale = 0;       // A second has 10^scale ticks.
  size_t size = 0;                    // Of a kFixed.
  std::vector<const Type*> children;  // The branches of a union, none of which is a union, or the type of the items.
  std::vector<Field> fields;
  std::vector<Literal> symbols;
  MemberIndex names;  // Of the fields or the symbols.
  std::string title;  // For messages.
  DataType plain;     // The type of a value without children, or of a map's keys.
};

struct Schema {
  std::deque<Type> types;
  const Type* declared = nullptr;  // The type of the whole text.
  const Type* chosen = nullptr;    // The same, unless SchemaText::message names another.
  const Type* row = nullptr;       // The chosen record, or a record with the chosen type as its field `value`.
};

// Errors: plain kInvalidArgument.
StatusOr<std::unique_ptr<Schema>> parse(const SchemaText& text);
}  // namespace rs::codecs::avro
