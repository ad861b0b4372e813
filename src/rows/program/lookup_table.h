// The hash table of a Lookup step.
#pragma once
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "rows/program/program.h"
#include "rows/value/arena.h"
#include "rows/value/value.h"

namespace rs::rows {
// Appends bytes that are the same for keys that match, and that can be concatenated. Returns false for null and for an
// empty cell, which match nothing. Numbers and ISO times match by value, whether they are typed or text: 7, "7" and 7.0
// are one key. Text with a leading zero, a plus sign or an exponent is a code, and matches only the same text.
bool put_lookup_key(const Value& value, std::string* out);
// The key of an integer is a letter and the number.
constexpr size_t kIntegerKeyBytes = 1 + sizeof(int64_t);
inline void put_integer_key(int64_t number, char* to) {
  *to = 'i';
  std::memcpy(to + 1, &number, sizeof number);
}
inline std::optional<int64_t> integer_of_key(std::string_view key) {
  if (key.size() != kIntegerKeyBytes || key[0] != 'i') return std::nullopt;
  int64_t number = 0;
  std::memcpy(&number, &key[1], sizeof number);
  return number;
}
// What such a key stands for. Numbers that no decimal holds stay text, because a float would confuse long identifiers.
Value lookup_value(const Value& value, Arena* arena);

// True if each line of the table has a well-formed value for each key and slot.
bool is_valid_table(const Lookup& lookup);

class LookupTable {
 public:
  explicit LookupTable(const Lookup& lookup);  // Its table is valid, and it outlives this object.
  // Fills the step's slots for the selected rows. If a key occurs twice in the table, the first row counts.
  void run(std::span<Column> slots, Selected rows);

 private:
  const Lookup& lookup_;
  Arena texts_;
  std::vector<Value> values_;                           // Row by row, without the keys. The first row is all nulls.
  absl::flat_hash_map<std::string, size_t> positions_;  // In values_.
  std::string key_;
};
}  // namespace rs::rows
