// The hash table of a Lookup step.
#pragma once
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "rows/program/program.h"
#include "rows/value/arena.h"
#include "rows/value/value.h"
#include "rows/vector/columns.h"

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

struct LookupIndex;

// Runs one Lookup step for one task. The tasks of a process share its index.
class LookupTable {
 public:
  explicit LookupTable(const Lookup& lookup);  // Its table is valid, and it outlives this object.
  // Sets the step's slots to vectors that are valid until the next call. If a key occurs twice in the table, the first
  // row counts.
  void run(Columns* slots, Selected rows);
  // The least and the greatest key, if all are single integers that lie close together.
  std::optional<std::pair<int64_t, int64_t>> integer_range() const;

 private:
  struct Buffers {
    std::vector<int64_t> words;
    std::vector<uint8_t> nulls;
    std::vector<uint32_t> codes;
  };
  void find_rows(const Columns& slots, Selected rows);

  const Lookup& lookup_;
  const std::shared_ptr<const LookupIndex> index_;
  std::vector<uint32_t> found_;  // For each row of the batch, the number of its row in the table.
  std::vector<uint8_t> is_absent_;
  std::vector<Buffers> buffers_;  // For each of the step's slots.
  std::string key_;
};
}  // namespace rs::rows
