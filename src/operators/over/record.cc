#include "operators/over/record.h"

#include "base/bytes.h"
#include "base/check.h"
#include "operators/aggregate/payload.h"
#include "rows/value/convert.h"

namespace rs::over {
namespace {
// Ends a record with the sizes of its order keys and of the bytes that break ties.
void end_record(size_t order_bytes, size_t tie_bytes, std::string* record) {
  RS_CHECK(order_bytes <= UINT32_MAX && tie_bytes < static_cast<uint8_t>(kKeyStateMark), "the sizes fit their fields");
  put_fixed(record, static_cast<uint32_t>(order_bytes));
  put_fixed(record, static_cast<uint8_t>(tie_bytes));
}

}  // namespace

void RecordWriter::begin(Epoch epoch, const Origin& origin) {
  piece_.clear();
  for (const uint64_t number :
       {uint64_t{epoch.value}, uint64_t{origin.split}, uint64_t{origin.task.value}, uint64_t{origin.piece}})
    aggregate::put_ordered(number, &piece_);
  row_number_ = 0;
}

void RecordWriter::put(const rows::RowBatch& batch, uint32_t row, std::string* out) {
  std::string& body = *out;
  const auto value = [&](rows::Slot slot) -> const rows::Value& { return batch.slots[slot][row]; };
  const size_t order_at = body.size();
  for (const OrderColumn& column : spec_.order) {
    const size_t at = body.size();
    rows::put_order_key(value(column.slot), column.descending, &body);
    if (column.nulls_first && body[at] == '\xff') body[at] = '\0';  // That byte is the whole key of a null.
  }
  const size_t ties_at = body.size();
  if (spec_.ties_follow_input && spec_.mode != OverSpec::Mode::kArrival) {
    if (spec_.mode == OverSpec::Mode::kEventTime)
      for (const rows::Slot slot : {spec_.time->partition, spec_.time->sequence})
        aggregate::put_ordered(static_cast<uint64_t>(value(slot).integer), &body);
    aggregate::put_ordered(row_number_++, &body.append(piece_));
  }
  const size_t inputs_at = body.size();
  for (const rows::Slot slot : spec_.inputs) {
    typed_.clear();
    rows::put_typed(value(slot), &typed_);
    put_string(&body, typed_);
  }
  body.append(value(spec_.row).text());
  end_record(ties_at - order_at, inputs_at - ties_at, &body);
}

std::optional<Record> read_record(std::string_view bytes, const OverSpec& spec) {
  constexpr size_t kSizesBytes = sizeof(uint32_t) + sizeof(uint8_t);
  if (bytes.size() < kSizesBytes) return std::nullopt;
  ByteReader sizes(bytes.substr(bytes.size() - kSizesBytes));
  bytes.remove_suffix(kSizesBytes);
  ByteReader in(bytes);
  const std::string_view order = in.raw(sizes.fixed<uint32_t>());
  in.raw(sizes.fixed<uint8_t>());
  bytes.remove_prefix(bytes.size() - in.remaining());
  for (size_t i = 0; i < spec.inputs.size(); ++i) in.string();
  if (!in.ok()) return std::nullopt;
  const size_t line_at = bytes.size() - in.remaining();
  return Record{order, bytes.substr(0, line_at), bytes.substr(line_at)};
}
}  // namespace rs::over
