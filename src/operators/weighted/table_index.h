// The indexes of a changing table, which all joins of its circuit share. They are not logged, because the table fills
// them again in the first epoch of each incarnation (R11), unless it takes them over from the previous layout.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "operators/weighted/join_paths.h"
#include "operators/weighted/ordered_store.h"
#include "operators/weighted/table_batch.h"
#include "rows/program/runner.h"

namespace rs::weighted {
// Leads from the key of a join to the primary keys of rows. If the two keys have the same columns, one usually implies
// the other, and the index holds only the rows for which that is not so. With bounds, each primary key
// follows kTag and the place of its row (range_cursor.h).
class TableIndex final : private rows::RowReceiver {
 public:
  static constexpr char kTag = 'I';
  static constexpr std::string_view kOnlyKey = "*";  // All rows of an index without a key have it.

  struct Change {
    std::string_view primary_key;
    int64_t sign = 0;  // It is 1 for a row that has entered the table, and -1 for one that has left it.
  };

  TableIndex(IndexKey key, Scratch* scratch);
  const IndexKey& key() const { return key_; }

  // The first takes each part of a batch, and the second then one change for each of its rows.
  Status compute_keys(const Batch& lines, const TableBatch& batch);
  void apply(std::span<const Change> changes);

  // Returns true if the row with *primary_key has the key, provided that the table has such a row. The other rows with
  // the key are in entries().
  bool put_implied_key(std::string_view key, std::string* primary_key);
  OrderedStore& entries() { return entries_; }  // The groups are keys, and the rows are primary keys.
  Status make_room();
  void take_over(TableIndex* former) {
    entries_.swap(&former->entries_);
    exceptions_.swap(&former->exceptions_);
  }

 private:
  // Each is an offset and a size in computed_bytes_. It is empty if its values fail, and so is a null key.
  struct Computed {
    std::pair<size_t, size_t> key, place;
  };

  std::string_view bytes_at(std::pair<size_t, size_t> part) const {
    return std::string_view(computed_bytes_).substr(part.first, part.second);
  }
  std::string_view entry_of(size_t row, std::string_view primary_key);
  Status take(const rows::RowBatch& batch) override;
  Status refuse(std::string_view /*line*/, const Status& /*why*/) override { return Ok(); }

  const IndexKey key_;
  std::optional<rows::Runner> key_runner_, bounds_runner_;
  bool takes_bounds_ = false;  // It says which of the two is running.
  OrderedStore entries_;
  OrderedStore exceptions_;  // Its groups are the primary keys that are not implied by the keys of their rows.
  const TableBatch* batch_ = nullptr;
  std::vector<Computed> computed_;  // For each row of the batch.
  std::vector<StateStore::Key> keys_;
  std::string computed_bytes_, implied_, entry_;
};

// What the joins of a circuit read of a table.
class SharedTable {
 public:
  // The store and the layout must outlive this.
  SharedTable(StateStore* rows, const rows::RowLayout& layout, bool emits_vectors, Scratch* scratch)
      : rows_(*rows), layout_(layout), emits_vectors_(emits_vectors), scratch_(scratch) {}

  StateStore& rows() { return rows_; }  // By primary key. The values are those of upsert_values.h.
  const rows::RowLayout& layout() const { return layout_; }
  // A row must be read again in the same form, because only a line can be refused for its length.
  bool emits_vectors() const { return emits_vectors_; }
  TableIndex& index(const IndexKey& key);  // It is added if it is new. REQUIRES: note_row() has not been called.
  bool has_indexes() const { return !indexes_.empty() || next_ != nullptr; }
  // If this is false, the table must pass all its rows to note_row() before it changes any.
  bool has_indexed_rows() const { return has_indexed_rows_ || indexes_.empty(); }
  void note_indexed_rows() { has_indexed_rows_ = true; }

  // V9: between epochs, these build those indexes for the next layout that the table lacks. A step returns true once
  // they have all rows. They follow later changes until they are taken or dropped.
  void begin_indexes(std::span<const IndexKey> keys);
  StatusOr<bool> index_step();
  void drop_new_indexes();
  void take_indexes(SharedTable* former);  // It takes none unless the other table has all that this one needs.

  // The indexes have the change after the next flush(). Neither call spills, so views into the table stay valid.
  void note_row(std::string_view primary_key, std::string_view line, int64_t sign);
  void flush();
  Status make_room();

 private:
  using IndexId = std::pair<uint64_t, uint64_t>;  // The ids of the key and of the bounds.
  static IndexId id_of(const IndexKey& key) { return {key.key ? key.key->id : 0, key.bounds ? key.bounds->id : 0}; }
  TableIndex* find_complete(const IndexKey& key);

  StateStore& rows_;
  const rows::RowLayout& layout_;
  const bool emits_vectors_;
  Scratch* const scratch_;
  std::map<IndexId, TableIndex> indexes_;
  bool has_indexed_rows_ = false;
  std::unique_ptr<SharedTable> next_;           // It has the new indexes of the next layout.
  std::unique_ptr<StateStore> unindexed_rows_;  // A copy of the rows from before those began.
  std::optional<TableBatch> batch_;
  std::vector<TableIndex::Change> changes_;
  rows::Arena primary_keys_;
  Status status_;
};
}  // namespace rs::weighted
