// The arguments of the rows of one key, in the order of the window. Rows are numbered from 0.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "operators/over/record.h"
#include "operators/over/row_buffer.h"
#include "rows/value/convert.h"

namespace rs::over {
// A row that begins a group of peers, and can therefore be found by its order keys.
struct RowPlace {
  uint64_t row = 0, group = 0;
  std::string order;
};

// A caller that keeps all rows offers them through this, so that a written state can omit the middle of its frames.
class EarlierRows {
 public:
  virtual ~EarlierRows() = default;
  virtual void start_at(std::vector<RowPlace> places) = 0;  // In ascending order. They replace the previous ones.
  // Returns an omitted row in the form of put_row(), or nothing after an error. It reads on from the nearest place.
  virtual std::string_view at(uint64_t row) = 0;
  virtual Status status() const = 0;

  // A row has its group and its inputs. Its order keys and their size follow, which is 0 unless it begins the group.
  static void put_row(const Record& record, uint64_t group, bool begins_group, std::string* out) {
    const std::string_view order = begins_group ? record.order : "";
    put_varint(out, group);
    put_fixed(&out->append(record.inputs).append(order), static_cast<uint32_t>(order.size()));
  }
};

class OrderedRows {
 public:
  OrderedRows(Scratch* scratch, size_t cursors, EarlierRows* earlier) : buffer_(scratch, cursors), earlier_(earlier) {}

  void push(const Record& record, int64_t time, std::string* work) {
    const bool begins_group = size() == 0 || record.order != last_order_;
    if (size() > 0 && begins_group) ++last_group_;
    last_order_.assign(record.order);
    last_time_ = time;
    work->clear();
    if (earlier_ != nullptr) {
      EarlierRows::put_row(record, last_group_, begins_group, work);
    } else {
      put_varint(work, last_group_);
      work->append(record.inputs);
    }
    buffer_.push(*work);
  }
  void drop_before(uint64_t row) { buffer_.drop_before(std::max(row, buffer_.first())); }

  uint64_t size() const { return buffer_.end(); }
  int64_t last_time() const { return last_time_; }
  int64_t last_group() const { return static_cast<int64_t>(last_group_); }
  // Groups of peers are numbered from 0.
  int64_t group(uint64_t row) { return static_cast<int64_t>(ByteReader(at(row)).varint()); }

  // The result is valid until another row is read. It is null if there is no such input.
  rows::Value value(uint64_t row, const Input& input, rows::Arena* arena) {
    if (!input) return {};
    ByteReader in(at(row));
    in.varint();
    for (uint32_t i = 0; i < *input; ++i) in.string();
    return rows::read_typed(in.string(), arena).value_or(rows::Value());
  }

  bool can_omit_rows() const { return earlier_ != nullptr; }
  // The order keys of a row that begins a group, and otherwise nothing. REQUIRES: can_omit_rows().
  std::string_view order_of(uint64_t row);

  RowBuffer& buffer() { return buffer_; }
  const RowBuffer& buffer() const { return buffer_; }
  size_t bytes() const { return buffer_.bytes() + last_order_.size(); }
  Status status() const {
    return earlier_ != nullptr && !earlier_->status().ok() ? earlier_->status() : buffer_.status();
  }

  // Writes the rows from `first` on, and the places of some earlier ones.
  void write(uint64_t first, const std::vector<uint64_t>& places, PieceWriter* out);
  bool read(PieceReader& in);
  void write_signature(PieceWriter* out);  // See Partition::write_signature().

 private:
  std::string_view at(uint64_t row) {
    return earlier_ != nullptr && row < buffer_.first() ? earlier_->at(row) : buffer_.at(row);
  }

  RowBuffer buffer_;
  EarlierRows* const earlier_;
  std::string last_order_;
  uint64_t last_group_ = 0;
  int64_t last_time_ = 0;
};
}  // namespace rs::over
