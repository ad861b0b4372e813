#include "operators/over/record.h"

#include "base/bytes.h"
#include "base/check.h"

namespace rs::over {
void end_record(size_t order_bytes, size_t tie_bytes, std::string* record) {
  RS_CHECK(order_bytes <= UINT32_MAX && tie_bytes < static_cast<uint8_t>(kKeyStateMark), "the sizes fit their fields");
  put_fixed(record, static_cast<uint32_t>(order_bytes));
  put_fixed(record, static_cast<uint8_t>(tie_bytes));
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
