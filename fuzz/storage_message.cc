// Any bytes as a storage request, a reply or a starting point. What is accepted as a request can be sent on.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "storage/protocol.h"
#include "storage/start.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto request = rs::storage::decode_request(bytes); request.ok())
    RS_CHECK(rs::storage::decode_request(rs::storage::encode(*request)).ok(), "a request can be forwarded");
  rs::storage::decode_reply(bytes).IgnoreError();
  rs::storage::parse_start(bytes).IgnoreError();
  if (const auto retention = rs::storage::parse_retention({std::string(bytes)}); retention.ok())
    RS_CHECK(!rs::storage::retention_text(*retention).empty(), "a retention can be printed");
  return 0;
}
