// The rows that only one of two tables has, and how changes of the first table alter that. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "connectors/postgres/source/pgoutput.h"

namespace rs::postgres {
struct OwnedCell {
  Cell::Kind kind = Cell::Kind::kNull;
  std::string text = {};
};
using OwnedRow = std::vector<OwnedCell>;

struct RowChange {
  size_t table = 0;
  OwnedRow old_row = {};  // It is empty for an insertion. With a key, only those cells count.
  OwnedRow new_row = {};  // It is empty for a deletion.
};

struct DifferingRow {
  enum class Kind : uint8_t { kMissing, kExtra, kChanged };
  Kind kind = Kind::kMissing;
  std::vector<std::optional<std::string>> key = {};  // Without a key, it is the whole row.
};

struct RowDifferences {
  uint64_t source_rows = 0, missing = 0, extra = 0, changed = 0;
  std::vector<DifferingRow> first = {};  // In the order in which they were added.
};

// Equal rows cancel each other, so it stays small if both tables are added in turns and in about the same order.
class RowBalance {
 public:
  explicit RowBalance(std::vector<size_t> key) : key_(std::move(key)) {}  // Indexes into a row. There may be none.

  void expect(const RowChange& change);  // It must precede the source's rows.
  void add_source(const Cells& row);
  void add_copy(const Cells& row) { add(entry_of(row), -1); }
  void apply(const RowChange& change);  // To the source, after all rows have been added.
  void keep() { undo_.clear(); }        // Makes the applied changes final.
  void undo();                          // Takes back all others. No change may follow.

  uint64_t distance() const { return distance_; }  // The number of rows that only one table has.
  uint64_t bytes() const { return bytes_; }        // About the memory that those take.
  RowDifferences differences(size_t most_named) const;

 private:
  struct Count {
    int64_t copies = 0;  // Those in the source, less those in the copy.
    uint64_t order = 0;
  };
  std::string key_of(const Cells& row) const;
  std::string entry_of(const Cells& row) const;  // The key, and a hash of the row.
  void add(const std::string& entry, int64_t copies);
  void change_source(const Cells& row, int64_t copies);

  std::vector<size_t> key_;
  absl::flat_hash_map<std::string, Count> counts_;
  absl::flat_hash_map<std::string, OwnedRow> expected_;  // The source's rows that changes concern, by their key.
  std::vector<std::pair<std::string, int64_t>> undo_;
  int64_t source_rows_ = 0;
  uint64_t distance_ = 0, bytes_ = 0, added_ = 0;
};

// Applies the first transactions to the balances: as many as leave the fewest differences. Returns their number.
size_t apply_until_closest(std::span<const std::vector<RowChange>> transactions, std::span<RowBalance> balances);
}  // namespace rs::postgres
