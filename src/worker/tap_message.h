// The messages between a task process and a reader that samples its lines (docs/internals/formats/tap.md).
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/ids.h"
#include "io/network.h"

namespace rs {
constexpr uint16_t kTapRequestFrame = io::kFirstFrameType + 160, kTapSampleFrame = kTapRequestFrame + 1;
constexpr uint32_t kMaxTapCreditBytes = 256u << 10;
constexpr uint32_t kMaxTapLineBytes = 1u << 20;  // Longer lines are skipped.

struct TapPlace {  // See StageOutput.
  TaskId task;
  uint32_t chain = 0, position = 0;  // See ChainPlace.
  auto operator<=>(const TapPlace&) const = default;
};

// Asks for the next lines that pass. The credit replaces that of the previous request, whose place it must repeat.
struct TapRequest {
  uint32_t layout = 0;  // JobRecord::layout
  TapPlace place;
  uint32_t credit_bytes = 0;
  bool operator==(const TapRequest&) const = default;
};

// The first one on a connection confirms the request, and may be empty.
struct TapSample {
  std::string lines;     // Complete ones. Only the first line after a request may exceed its credit.
  bool skipped = false;  // Other lines have passed since the previous sample.
  bool operator==(const TapSample&) const = default;
};

io::Frame encode_tap(const TapRequest& request);
io::Frame encode_tap(TapSample sample);
std::optional<TapRequest> decode_tap_request(io::Frame frame);
std::optional<TapSample> decode_tap_sample(io::Frame frame);
std::map<uint16_t, uint32_t> tap_frame_bounds();  // For NetworkLimits::frame_bytes.
}  // namespace rs
