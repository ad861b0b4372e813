// The value that upserts-to-weights keeps for a key, and the changes that depend on the value before them
// (docs/internals/formats/changes.md). A line is a typed line whose only value is a row of JSON.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "rows/value/arena.h"
#include "rows/value/value.h"

namespace rs::weighted {
// In the entries that the operator receives, these weights stand for kinds of changes.
constexpr int64_t kPatchWeight = 2;  // Some members keep their values.
constexpr int64_t kCopyWeight = 3;   // A row without a key gains a copy, or loses one if the weight is negative.

struct RowCopies {
  std::string_view line = {};
  int64_t count = 0;        // It is zero for the empty value.
  bool is_counted = false;  // The row has no key.
};
RowCopies copies_in(std::string_view value);
void add_copy(std::string_view line, int64_t sign, std::string* value);  // `sign` is 1 or -1.

// `patch` is a string with a JSON array of names, followed by a line. That line replaces *line, but the named members
// keep their values. They stay null if there is no old row, which a later change of the same transaction then deletes.
void apply_patch(std::string_view patch, std::string* line);

// The elements of an array, or the keys and values of an object in turn. Any other text has none.
std::vector<std::string_view> children_of(std::string_view json);
// `key` has its quotes. The result is empty if there is no such member.
std::string_view member_in(const std::vector<std::string_view>& members, std::string_view key);
std::string_view json_in_line(std::string_view line, rows::Arena* arena);
std::string line_of_json(std::string_view json);
}  // namespace rs::weighted
