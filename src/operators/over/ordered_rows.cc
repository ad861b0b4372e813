#include "operators/over/ordered_rows.h"

#include <utility>

#include "base/bytes.h"
#include "base/check.h"

namespace rs::over {
std::string_view OrderedRows::order_of(uint64_t row) {
  RS_CHECK(can_omit_rows(), "the rows have their order keys");
  std::string_view bytes = at(row);
  if (bytes.empty()) return bytes;  // The row could not be read.
  const auto order_bytes = ByteReader(bytes.substr(bytes.size() - sizeof(uint32_t))).fixed<uint32_t>();
  bytes.remove_suffix(sizeof(uint32_t));
  return bytes.substr(bytes.size() - order_bytes);
}

// The rows have the form of RowBuffer::read().
void OrderedRows::write(uint64_t first, const std::vector<uint64_t>& places, PieceWriter* out) {
  put_string(out->next(), last_order_);
  put_varint(out->next(), last_group_);
  put_fixed(out->next(), last_time_);
  put_varint(out->next(), first);
  put_varint(out->next(), size() - first);
  for (uint64_t row = first; row < size(); ++row) put_string(out->next(), at(row));
  if (!can_omit_rows()) return;
  put_varint(out->next(), places.size());
  for (const uint64_t row : places) {
    put_varint(out->next(), row);
    put_varint(out->next(), static_cast<uint64_t>(group(row)));
    put_string(out->next(), order_of(row));
  }
}

bool OrderedRows::read(PieceReader& in) {
  last_order_ = in.string();
  last_group_ = in.next().varint();
  last_time_ = in.next().fixed<int64_t>();
  if (!buffer_.read(in)) return false;
  if (!can_omit_rows()) return true;
  std::vector<RowPlace> places;
  for (uint64_t left = in.next().varint(); left > 0 && in.ok(); --left)
    places.push_back({in.next().varint(), in.next().varint(), std::string(in.string())});
  earlier_->start_at(std::move(places));
  return in.ok();
}

// Groups are counted back from the last one.
void OrderedRows::write_signature(PieceWriter* out) {
  put_varint(out->next(), size() > 0 ? buffer_.size() + 1 : 0);
  put_string(out->next(), last_order_);
  for (uint64_t row = buffer_.first(); row < size(); ++row) {
    ByteReader in(buffer_.at(row));
    put_varint(out->next(), last_group_ - in.varint());
    put_string(out->next(), in.raw(in.remaining()));
  }
}
}  // namespace rs::over
