// A JSON object whose values are typed, and whose names are replaced by their places in a list
// (docs/internals/formats/rows.md#binary-rows). It stands for exactly the bytes of that object, so no result can depend
// on the form of a row.
#pragma once
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "format/text/buffer.h"
#include "rows/formats/binary_cell.h"
#include "rows/formats/format.h"

namespace rs::rows {
inline bool is_binary_row(std::string_view row) { return row.starts_with(kCompactRow) || row.starts_with(kSpacedRow); }

// The names of the rows of one table or view. It is immutable.
class RowLayout {
 public:
  explicit RowLayout(const std::vector<std::string>& names);

  size_t size() const { return keys_.size(); }
  std::optional<size_t> place_of(std::string_view name) const;

  // Returns the end of the binary row, or null if `json` is no object, or is spelled in a way that a binary row cannot
  // repeat. `to` needs room for most_bytes().
  char* put_binary(std::string_view json, char* to) const;
  // The same without a further scan. `values` has the span of each name within `object`, both of which lie in `text`.
  // It also returns null unless the object has exactly these members, in their order.
  char* put_scanned(std::string_view text, const JsonSpan& object, std::span<const JsonSpan> values, char* to) const;
  static size_t most_bytes(std::string_view json) { return 2 * json.size() + 2 * kMostCellHeadBytes; }

  // These two also take a row that is JSON already. `wanted` has an element for each place, and lets the first leave
  // out the other members that have one.
  void put_json(std::string_view row, TextBuffer* out, const std::vector<bool>* wanted = nullptr) const;
  std::string json_of(std::string_view row) const;

  static Value member(std::string_view binary_row, size_t place, Arena* arena);  // It is null if there is none.

 private:
  char* put_member(std::string_view json, const JsonSpan& key, const JsonSpan& value, size_t* next, char* to) const;

  std::vector<std::string> keys_;  // The names as strings of JSON.
  absl::flat_hash_map<std::string, size_t> places_, places_of_keys_;
  bool has_escaped_key_ = false;
};

std::unique_ptr<FormatStep> make_binary_row_writer(const Write& write);
}  // namespace rs::rows
