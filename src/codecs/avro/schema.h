// An Avro schema as a graph of types, with the keys and symbols already spelled as JSON.
#pragma once
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "codecs/json_output.h"
#include "codecs/member_index.h"
#include "codecs/message_codec.h"
#include "codecs/message_unions.h"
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
  kRecord,
  kTagged  // Its child with the name of its branch. Only the decoder meets it.
};
enum class Logical : uint8_t {
  kNone,
  kDecimal,
  kBigDecimal,
  kUuid,
  kJson,
  kDuration,
  kScaledDecimal,  // A record of Debezium.
  kAsFloat,        // These four are promotions to the reader's type.
  kAsDouble,
  kAsText,
  kAsBlob,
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
  std::vector<std::string> aliases = {};
};

// A member of a record that has been resolved against the reader's schema.
struct Member {
  std::string name;
  const Type* type = nullptr;
  Literal text = Literal();          // A comma and the key, and also the value if it is a default.
  std::optional<size_t> field = {};  // The writer's field, unless it is a default.
};

struct Type {
  Base base = Base::kNull;
  Logical logical = Logical::kNone;
  int precision = 0, scale = 0;       // A second has 10^scale ticks.
  size_t size = 0;                    // Of a kFixed.
  std::vector<const Type*> children;  // The branches of a union, none of which is a union, or the type of the items.
  std::vector<Field> fields;
  std::vector<Literal> symbols;
  MemberIndex names;                      // Of the fields or the symbols.
  std::string title;                      // For messages.
  DataType plain;                         // The type of a value without children, or of a map's keys.
  std::string name = {};                  // The full name, or that of the base.
  std::vector<std::string> aliases = {};  // Without their namespaces.
  bool trims_zeros = false;               // A decimal stands for `numeric`, so its scale is not that of the values.
  bool keeps_null = false;                // Of JSON: its null differs from a missing value.
  std::vector<const Type*> decoded = {};  // Of a union: for each branch, the branch or a kTagged around it.
  BranchTag tag = {};                     // Of a kTagged.
  std::optional<std::vector<Member>> members = {};  // Of a record: the reader's fields, and then the writer's others.

  std::string_view short_name() const { return std::string_view(name).substr(name.rfind('.') + 1); }
  bool is_object() const { return base == Base::kMap || (base == Base::kRecord && logical == Logical::kNone); }
  bool holds_its_tag() const { return base == Base::kRecord && is_object() && !names.find(kBranchMember, 0); }
};
std::string_view tag_of(const Type& branches, const Type& branch);

struct Schema {
  SchemaOptions options;
  std::deque<Type> types;
  const Type* declared = nullptr;  // The type of the whole text.
  const Type* chosen = nullptr;    // The same, unless SchemaText::message names another.
  const Type* row = nullptr;       // The chosen record, or a record with the chosen type as its field `value`.
  std::unique_ptr<Schema> reader = nullptr;  // After resolution, `row` refers to its types too.
};

// Returns what the decoder needs to read `value` as a branch of the union: that type itself, or a kTagged around it.
const Type* with_tag(const Type& branches, const Type& branch, const Type* value, Schema* schema);

// Errors: plain kInvalidArgument.
StatusOr<std::unique_ptr<Schema>> parse(const SchemaText& text);
}  // namespace rs::codecs::avro
