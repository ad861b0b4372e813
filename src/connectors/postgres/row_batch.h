// Collects rows that are written by INSERT and UPDATE, and merges those of one key where nothing could tell.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "connectors/postgres/row_reader.h"

namespace rs::postgres {
// What a row has for a column. Only a column of the key is ever kNullKey, because it is found by IS NULL.
enum class Presence : uint8_t { kAbsent, kValue, kNullKey };
using RowShape = std::vector<Presence>;  // It has one element for each column of the table.

class RowBatch {
 public:
  explicit RowBatch(RowReader* reader);  // The reader must outlive the batch.

  Status add();  // Takes the row that the reader has read last. Errors: kRowRejected.
  // Takes only the key of that row, unless the table would reject the key and so cannot hold it.
  void add_key();
  void clear();
  bool is_full() const;
  size_t size() const { return spellings_.size(); }
  bool repeats_keys() const { return !mapping_.key.empty() && last_of_key_.size() < size(); }

  void get_shape(size_t row, RowShape* shape) const;
  Field field(size_t row, uint32_t column) const { return field_of(cells_[row * width_ + column]); }
  uint64_t key_spelling(size_t row) const { return spellings_[row]; }  // A hash.
  // The values of a column that later rows have replaced. The server must still check them.
  std::vector<Field> replaced_values(uint32_t column) const;

 private:
  struct Cell {
    enum class Kind : uint8_t { kAbsent, kNull, kText };
    uint32_t begin = 0, size = 0;  // The place in text_.
    Kind kind = Kind::kAbsent;
  };
  struct LastRow {
    size_t row = 0;
    bool may_insert = true;  // It is the first row of its key in the batch.
  };
  Status read_key_cells();
  Status read_cells();
  Cell store(Field field);
  Field field_of(const Cell& cell) const;
  bool can_merge_into(const LastRow& last) const;

  RowReader& reader_;
  const TableMapping& mapping_;
  const size_t width_;
  std::vector<uint8_t> is_key_;
  std::string text_, spelling_;
  std::vector<Cell> cells_, next_;  // All rows one after another, and the row that is being added.
  std::vector<uint64_t> spellings_;
  absl::flat_hash_map<std::string, LastRow> last_of_key_;
  std::vector<std::vector<Cell>> replaced_;  // By column.
  size_t added_cells_ = 0;
};
}  // namespace rs::postgres
