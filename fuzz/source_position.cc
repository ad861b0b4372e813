// Any bytes as the position of a source, or as the extent of a stream: nothing or a value, never a crash. A value that
// is encoded again decodes to the same encoding.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "connectors/hydfs/hydfs_tail.h"
#include "connectors/stream/stream_source.h"
#include "connectors/tail/mark.h"

namespace {
template <class Decode, class Encode>
void check_round_trip(const std::string& bytes, Decode decode, Encode encode) {
  const auto value = decode(bytes);
  if (!value) return;
  const std::string again = encode(*value);
  const auto decoded = decode(again);
  RS_CHECK(decoded && encode(*decoded) == again, "an encoded value is decoded unchanged");
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  const auto encode = [](const auto& position) { return rs::encode_position(position); };
  check_round_trip("STP1" + bytes, rs::decode_stream_position, encode);
  check_round_trip("HYT1" + bytes, rs::decode_hydfs_tail_position, encode);
  check_round_trip("STX1" + bytes, rs::decode_extent, rs::encode_extent);
  if (const auto position = rs::decode_tail_position(bytes); position && position->record)
    RS_CHECK(rs::decode_tail_position(rs::encode_tail_position(*position->record)), "an encoded position is decoded");
  return 0;
}
