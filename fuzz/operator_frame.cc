// Any bytes as an operator's output and as its stored state. How the output is cut must not matter, and what is
// accepted must survive being written and read again.
#include <cstdint>
#include <map>
#include <vector>

#include "base/check.h"
#include "engine/framed/frame.h"
#include "engine/framed/keyed_state.h"

namespace {
std::vector<rs::framed::Frame> frames_of(std::string_view bytes, size_t piece_bytes) {
  rs::framed::FrameReader reader;
  for (size_t at = 0; at < bytes.size(); at += piece_bytes) {
    if (!reader.feed(bytes.substr(at, piece_bytes)).ok()) break;
  }
  std::vector<rs::framed::Frame> frames;
  for (auto frame = reader.next(); frame; frame = reader.next()) frames.push_back(*frame);
  return frames;
}

std::map<std::string, std::string> values_of(rs::framed::KeyedState* state) {
  std::map<std::string, std::string> values;
  const auto add = [&](std::string_view key, std::string_view value) { values.emplace(key, value); };
  for (bool done = false; !done;) done = state->visit_values_step(add);
  return values;
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(data, data + size);
  const std::vector<rs::framed::Frame> frames = frames_of(bytes, size + 1);
  RS_CHECK(frames_of(bytes, 1) == frames, "the cuts do not matter");
  std::string written;
  for (const rs::framed::Frame& frame : frames) {
    rs::framed::put_frame(&written, frame.name, frame.body);
    rs::framed::find_setting(frame.body, "version");
  }
  RS_CHECK(frames_of(written, 7) == frames, "frames are read as they were written");

  rs::framed::KeyedState state, restored;
  if (!state.fold(bytes).ok()) return 0;
  state.snapshot([&](rs::KeyGroup, std::string_view payload) {
    const rs::Status folded = restored.fold(payload);
    RS_CHECK(folded.ok(), "a snapshot can be read");
  });
  RS_CHECK(restored.keys() == state.keys() && values_of(&restored) == values_of(&state), "a snapshot holds all values");
  RS_CHECK(restored.timers_until(INT64_MAX) == state.timers_until(INT64_MAX), "a snapshot holds all timers");
  RS_CHECK(restored.first_hold_ms() == state.first_hold_ms(), "a snapshot holds the holds of timers");
  RS_CHECK(restored.history() == state.history(), "a snapshot holds the program's history");
  return 0;
}
