// The frames that open a relayed connection and control its flow (docs/internals/formats/frame.md). All other frames
// pass through the relay unchanged.
#pragma once
#include <cstdint>
#include <optional>
#include <variant>

#include "io/network.h"

namespace rs {
constexpr uint16_t kRelayFrame = io::kFirstFrameType + 220;
constexpr uint32_t kMaxRelayFrameBytes = 256;

struct RelayRequest {  // From the dialler to the relay.
  Uuid target;
  bool operator==(const RelayRequest&) const = default;
};
struct RelayOffer {  // From the relay to the target.
  io::Peer dialler;
  bool operator==(const RelayOffer&) const = default;
};
struct RelayAccept {  // From the target to the dialler.
  io::Peer target;
  bool operator==(const RelayAccept&) const = default;
};
struct RelayCredit {  // From either end to the other, which may send this many more bytes.
  uint64_t bytes = 0;
  bool operator==(const RelayCredit&) const = default;
};
using RelayMessage = std::variant<RelayRequest, RelayOffer, RelayAccept, RelayCredit>;

io::Frame encode_relay_message(RelayMessage message);
std::optional<RelayMessage> decode_relay_message(std::string_view body);  // Returns nullopt if it is malformed.
}  // namespace rs
