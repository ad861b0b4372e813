// Reads the rows that a bookmark has omitted from the records of their partition. They precede all changes that the
// evaluators get, so both share them. Only as many are read as leave or enter a frame.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "operators/over/ordered_rows.h"
#include "operators/weighted/ordered_store.h"

namespace rs::weighted {
class StoredRows final : public over::EarlierRows {
 public:
  // All arguments must outlive it, and so must the bytes of the group.
  StoredRows(const over::OverSpec& spec, OrderedStore* store, const OrderedStore::Group& group, Scratch* scratch)
      : spec_(spec), store_(*store), group_(group), scratch_(scratch) {}

  void start_at(std::vector<over::RowPlace> places) override;
  std::string_view at(uint64_t row) override;  // It may make any holder of the Scratch spill.
  Status status() const override { return status_; }

 private:
  // The rows from one place on.
  struct Reader {
    Reader(over::RowPlace first, StoredRows* owner);

    over::RowPlace place;  // Its group and order are those of the last row that has been read.
    OrderedStore::Cursor cursor;
    int64_t copies = 0;  // Of the cursor's row that have been read.
    over::RowBuffer rows;
  };

  Status read_row(Reader* reader);

  const over::OverSpec& spec_;
  OrderedStore& store_;
  const OrderedStore::Group group_;
  Scratch* const scratch_;
  std::vector<std::unique_ptr<Reader>> readers_;
  std::string row_;
  Status status_;
};
}  // namespace rs::weighted
