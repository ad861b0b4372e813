// Any bytes as the values below meta/ and as a node's offer: refused, or read again alike after they were written.
#include <cstdint>
#include <string>

#include "base/check.h"
#include "meta/election.h"
#include "meta/identity.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace io = rs::io;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  if (const auto identity = io::decode_meta_identity(bytes))
    RS_CHECK(io::decode_meta_identity(io::encode(*identity)) == identity, "an identity stays what it is");
  if (const auto report = io::decode_meta_report(bytes))
    RS_CHECK(io::decode_meta_report(io::encode(*report)) == report, "so does a report");
  if (const auto offer = io::decode_meta_offer(bytes))
    RS_CHECK(io::decode_meta_offer(io::encode(*offer)) == offer, "and an offer");
  io::MetaKeys keys;
  keys[io::kMetaCounterKeys].value = bytes;
  RS_CHECK(io::version_in(keys).size() == io::nodes_in(keys).size(), "a counter names its node");
  return 0;
}
