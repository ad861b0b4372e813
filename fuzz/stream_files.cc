// Any bytes as a stream's definition, journal, segment index or file name. An accepted journal makes a valid segment.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "streams/journal.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace rs::streams;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  decode_definition(bytes);
  if (const auto index = decode_index(bytes)) index->offset_at(0);
  parse_data_name(data_prefix({1, 1}) + bytes);
  for (const std::string& journal : {bytes, encode_record(Checkpoint()) + bytes}) {
    std::optional<Replayed> replayed = replay(1, journal);
    if (!replayed) continue;
    RS_CHECK(replay(2, encode_record(replayed->ledger.checkpoint())).has_value(), "its successor can be read");
    if (replayed->journal.bounds().bytes() > 0)
      RS_CHECK(decode_index(*replayed->journal.segment().back()).has_value(), "its segment's index can be read");
  }
  return 0;
}
