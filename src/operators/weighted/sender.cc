#include "operators/weighted/sender.h"

#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "operators/aggregate/stats/big_number.h"
#include "rows/value/typed.h"

namespace rs::weighted {
namespace {
constexpr uint64_t kSortableSign = uint64_t{1} << 63;
}  // namespace

WeightedSender::WeightedSender(const rows::Program& program, std::vector<rows::Slot> keys, WeightSlot weight,
                               bool null_is_empty)
    : RowSender(program), has_keys_(!keys.empty()), weight_(weight), keys_(std::move(keys), null_is_empty) {}

void WeightedSender::encode(const rows::RowBatch& batch, std::string_view input) {
  staged_.resize(batch.rows.size());
  if (has_keys_) keys_.build(batch.slots, batch.rows, input, batch.arena, staged_.data());
  for (size_t i = 0; i < batch.rows.size(); ++i) {
    const uint32_t row = batch.rows[i];
    const int64_t weight = weight_ ? batch.slots[*weight_][row].integer : 1;
    if (weight == 0) continue;
    std::string_view key = has_keys_ ? staged_[i].key.bytes() : "";
    body_.clear();
    put_varint(&body_, stats::zigzag(weight));
    if (put_row(batch, row, &key, &body_)) send(key, body_);
  }
}

void put_typed_values(const rows::RowBatch& batch, std::span<const rows::Slot> slots, uint32_t row, std::string* out) {
  const size_t begin = out->size();
  const std::span<const rows::Column> columns = batch.slots.values_of(slots, batch.rows);
  out->resize(begin + rows::most_typed_bytes(columns, slots, row) + TextBuffer::kSlack);
  out->resize(static_cast<size_t>(rows::put_typed(columns, slots, row, out->data() + begin) - out->data()));
}

void put_sortable(int64_t number, std::string* out) {
  put_fixed(out, __builtin_bswap64(static_cast<uint64_t>(number) ^ kSortableSign));
}

int64_t read_sortable(std::string_view bytes) {
  RS_CHECK(bytes.size() >= sizeof(int64_t), "the text begins with a number");
  return static_cast<int64_t>(__builtin_bswap64(ByteReader(bytes).fixed<uint64_t>()) ^ kSortableSign);
}
}  // namespace rs::weighted
