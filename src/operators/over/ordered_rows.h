// The arguments of the rows of one key, in the order of the window. Rows are numbered from 0.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "operators/over/record.h"
#include "operators/over/row_buffer.h"
#include "rows/value/convert.h"

namespace rs::over {
class OrderedRows {
 public:
  OrderedRows(Scratch* scratch, size_t cursors) : buffer_(scratch, cursors) {}

  void push(const Record& record, int64_t time, std::string* work) {
    if (size() > 0 && record.order != last_order_) ++last_group_;
    last_order_.assign(record.order);
    last_time_ = time;
    work->clear();
    put_varint(work, last_group_);
    buffer_.push(work->append(record.inputs));
  }

  uint64_t size() const { return buffer_.end(); }
  int64_t last_time() const { return last_time_; }
  int64_t last_group() const { return static_cast<int64_t>(last_group_); }
  // Groups of peers are numbered from 0.
  int64_t group(uint64_t row) { return static_cast<int64_t>(ByteReader(buffer_.at(row)).varint()); }

  // The result is valid until another row is read. It is null if there is no such input.
  rows::Value value(uint64_t row, const Input& input, rows::Arena* arena) {
    if (!input) return {};
    ByteReader in(buffer_.at(row));
    in.varint();
    for (uint32_t i = 0; i < *input; ++i) in.string();
    return rows::read_typed(in.string(), arena).value_or(rows::Value());
  }

  RowBuffer& buffer() { return buffer_; }
  const RowBuffer& buffer() const { return buffer_; }
  size_t bytes() const { return buffer_.bytes() + last_order_.size(); }

  void write(PieceWriter* out) {
    put_string(out->next(), last_order_);
    put_varint(out->next(), last_group_);
    put_fixed(out->next(), last_time_);
    buffer_.write(out);
  }
  bool read(PieceReader& in) {
    last_order_ = in.string();
    last_group_ = in.next().varint();
    last_time_ = in.next().fixed<int64_t>();
    return buffer_.read(in);
  }
  // See Partition::write_signature(). Groups are counted back from the last one.
  void write_signature(PieceWriter* out) {
    put_varint(out->next(), size() > 0 ? buffer_.size() + 1 : 0);
    put_string(out->next(), last_order_);
    for (uint64_t row = buffer_.first(); row < size(); ++row) {
      ByteReader in(buffer_.at(row));
      put_varint(out->next(), last_group_ - in.varint());
      put_string(out->next(), in.raw(in.remaining()));
    }
  }

 private:
  RowBuffer buffer_;
  std::string last_order_;
  uint64_t last_group_ = 0;
  int64_t last_time_ = 0;
};
}  // namespace rs::over
