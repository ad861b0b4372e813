// What tasks say to each other, as frames (docs/internals/formats/channel.md). A connection serves one dial of one
// channel, so a frame holds the body of a message alone; the first one says whose dial it is.
#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "base/status.h"
#include "engine/task/message.h"
#include "io/network.h"

namespace rs {
struct ChannelOpening {  // from the task that dials
  std::string job;
  uint32_t layout = 0;
  TaskId from, to;
  Incarnation incarnation;  // of `from`
  Incarnation wanted;       // of `to`, at least
  ChannelId channel;        // kPacerLink: from a source to the pacer
  ConnectionId dial = 0;
};

// Who says what. On a channel the receiver dials, between sources all but the pacer.
enum class Speaker { kReceiver, kSender, kSource, kPacer, kControl };
Speaker speaker_of(const Body& body);

io::Frame encode_opening(const ChannelOpening& opening);
StatusOr<ChannelOpening> decode_opening(io::Frame frame);  // kDataLoss
io::Frame encode_body(const Body& body);                   // of tasks, not of control
StatusOr<Body> decode_body(io::Frame frame);               // kDataLoss: malformed, or a chunk that its digest denies
const std::map<uint16_t, uint32_t>& channel_frame_bounds();
}  // namespace rs
