// Arbitrary bytes as a message of a relayed connection: they are refused, or mean the same when encoded again.
#include "node/relay/relay_message.h"

#include <cstdint>
#include <string>

#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > rs::kMaxRelayFrameBytes) return 0;
  const auto message = rs::decode_relay_message(std::string(data, data + size));
  if (!message) return 0;
  RS_CHECK(rs::decode_relay_message(rs::encode_relay_message(*message).body) == message, "it means the same");
  return 0;
}
