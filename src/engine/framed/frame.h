// The frames of the operator protocol (docs/internals/formats/operator.md): a header line "NAME SIZE", then SIZE bytes
// of lines.
#pragma once
#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rs::framed {
constexpr size_t kMaxFrameBytes = size_t{1} << 30;

struct Frame {
  std::string name;
  std::string body;  // Complete lines.
  bool operator==(const Frame&) const = default;
};

std::string frame_header(std::string_view name, size_t body_bytes);
void put_frame(std::string* out, std::string_view name, std::string_view body);

// Removes the first line from `lines`, which must not be empty, and returns it without its newline.
std::string_view take_line(std::string_view* lines);
// The value of a `name=value` line in the body.
std::optional<std::string_view> find_setting(std::string_view body, std::string_view name);
// The start of some bytes, quoted and escaped for an error message.
std::string excerpt(std::string_view bytes);

// Splits a stream into frames. Its memory grows with the bytes that arrive, whatever size a header announces.
class FrameReader {
 public:
  // Fails with kInvalidArgument at the first byte that cannot belong to a frame, and must not be called again after
  // that. The frames before that byte remain available.
  Status feed(std::string_view bytes);
  std::optional<Frame> next();

 private:
  bool add_to_header(char byte);

  Frame open_;
  std::string header_;  // As much of it as has arrived.
  size_t size_ = 0;     // Of the open frame's body.
  bool in_body_ = false, failed_ = false;
  std::deque<Frame> complete_;
};
}  // namespace rs::framed
