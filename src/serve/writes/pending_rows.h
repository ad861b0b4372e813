// The rows that a transaction has written and not yet committed. Only its own connection knows them, so it blocks
// nobody. It belongs to one thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/table/commit.h"
#include "serve/writes/writable_table.h"

namespace rs::serve {
constexpr size_t kMostWrittenRows = 500'000, kMostWrittenBytes = 32u << 20;  // Of one transaction.
Status transaction_too_large();

class PendingRows {
 public:
  using Table = std::shared_ptr<WritableTable>;
  // The views from which a statement reads. The catalog must be that of the snapshot.
  struct Committed {
    const Catalog& catalog;
    views::Snapshot& snapshot;
  };

  // Returns the row with this key as the transaction sees it.
  StatusOr<std::optional<std::string>> find(const Table& table, const WritableTable::Key& key, const Committed& views);
  // Replaces `former`, which find() has just returned. An empty row deletes it. Errors of both: kQueryLimit.
  Status put(const Table& table, WritableTable::Key key, const std::optional<std::string>& former, std::string row,
             const Committed& views);
  Status append(const Table& table, std::string_view row);  // REQUIRES: the table has no key.

  size_t mark();  // From now on, it can take back what is written.
  void roll_back_to(size_t mark);

  bool has_rows_of(const views::Definition& view) const { return find_table(view.id) != nullptr; }
  Status check_readable(const views::Definition& view, const Catalog& catalog) const;  // The view must not lack them.
  // Visits the rows of a view in the ranges, and perhaps others, in no order. REQUIRES: has_rows_of() it.
  Status scan(size_t view, std::span<const views::KeyRange> ranges, const Committed& views,
              const views::Snapshot::VisitRow& visit);
  bool was_read = false;  // The client has read a view since its first write, which it may take for a lock.

  bool has_same_tables(const Catalog& catalog) const;
  // W2: true if the views still have the rows that these replace.
  StatusOr<bool> is_current(const Committed& views) const;
  std::vector<table::Changes> changes() const;  // It omits the rows that stay as they are.

 private:
  struct Entry {
    std::string row;              // It is empty for a deletion.
    uint64_t committed_hash = 0;  // Of the row that the view had, or zero if it had none.
    size_t part_bytes = 0;        // See WritableTable::Key.
  };
  struct Rows {
    Table table;
    std::map<std::string, Entry, std::less<>> by_key = {};
    std::string appended = {};  // Lines.
  };
  struct Undo {
    Rows* rows = nullptr;
    size_t count = 0, bytes = 0, appended_bytes = 0;
    std::string key = {};
    std::optional<Entry> former = {};
  };
  const Rows* find_table(uint64_t view_id) const;
  Rows& rows_of(const Table& table);
  Status check_size() const;

  std::deque<Rows> tables_;
  size_t count_ = 0, bytes_ = 0;
  uint64_t first_epoch_ = UINT64_MAX;  // The earliest from which a row was replaced.
  bool keeps_undos_ = false;
  std::vector<Undo> undos_;
};
}  // namespace rs::serve
