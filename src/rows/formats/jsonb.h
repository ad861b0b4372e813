// A value of JSON as PostgreSQL's type jsonb sees it: the keys of an object are distinct and sorted. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rows/formats/format.h"

namespace rs::rows {
// JSON's null is a Value of the type kNull too, but has a spelling (format/json/json_null.h).
bool is_json_null(const Value& value);
inline bool is_sql_null(const Value& value) { return value.is_null() && !is_json_null(value); }

// It refers to the text of its value, and to the arena.
struct Jsonb {
  enum class Kind : uint8_t { kNull, kString, kNumber, kBoolean, kArray, kObject };  // In the order of comparisons.
  Kind kind = Kind::kNull;
  Value scalar = {};
  std::string_view key = {};  // Within an object.
  std::vector<Jsonb> parts = {};

  // Returns nothing if the JSON is malformed, or nested too deeply.
  static std::optional<Jsonb> of(const Value& value, JsonReader* reader, Arena* arena);
  Value value(Arena* arena) const;

  bool is_container() const { return kind >= Kind::kArray; }
  // Returns the place of a member, or of the element with this number. A negative one counts from the end.
  std::optional<size_t> find(std::string_view step) const;
  void sort_members();  // Of equal keys, the last one stays.
  bool contains(const Jsonb& other) const;
  void print(std::string* out) const;
  void put_key(std::string* out) const;  // Appends bytes that are ordered as PostgreSQL orders the values.
};
}  // namespace rs::rows
