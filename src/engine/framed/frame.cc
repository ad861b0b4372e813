#include "engine/framed/frame.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs::framed {
namespace {
constexpr size_t kMaxHeaderBytes = 32;
constexpr size_t kExcerptBytes = 100;
constexpr size_t kReservedBytes = size_t{1} << 20;  // The most that is allocated on the word of a header.
}  // namespace

std::string frame_header(std::string_view name, size_t body_bytes) {
  RS_CHECK(!name.empty() && body_bytes <= kMaxFrameBytes, "a frame has a name and a bounded body");
  return absl::StrCat(std::string(name), " ", body_bytes, "\n");
}

void put_frame(std::string* out, std::string_view name, std::string_view body) {
  RS_CHECK(body.empty() || body.back() == '\n', "a body consists of complete lines");
  out->append(frame_header(name, body.size())).append(body);
}

std::string_view take_line(std::string_view* lines) {
  const size_t end = lines->find('\n');
  RS_CHECK(end != std::string_view::npos, "a complete line is left");
  const std::string_view line = lines->substr(0, end);
  lines->remove_prefix(end + 1);
  return line;
}

std::optional<std::string_view> find_setting(std::string_view body, std::string_view name) {
  while (!body.empty()) {
    const std::string_view line = take_line(&body);
    if (line.starts_with(name) && line.substr(name.size()).starts_with('=')) return line.substr(name.size() + 1);
  }
  return std::nullopt;
}

std::string excerpt(std::string_view bytes) {
  return absl::StrCat("\"", absl::Utf8SafeCEscape(std::string(bytes.substr(0, kExcerptBytes))),
                      bytes.size() > kExcerptBytes ? "\"..." : "\"");
}

// Returns false if no header continues with this byte.
bool FrameReader::add_to_header(char byte) {
  const bool in_size = header_.size() > open_.name.size();
  const bool has_digits = header_.size() > open_.name.size() + 1;
  header_ += byte;
  if (header_.size() > kMaxHeaderBytes) return false;
  if (!in_size) {
    if (byte == ' ') return !open_.name.empty();
    open_.name += byte;
    return byte >= 'a' && byte <= 'z';
  }
  if (byte == '\n') {
    in_body_ = true;
    open_.body.reserve(std::min(size_, kReservedBytes));
    return has_digits;
  }
  if (byte < '0' || byte > '9') return false;
  size_ = size_ * 10 + static_cast<size_t>(byte - '0');
  return size_ <= kMaxFrameBytes;
}

Status FrameReader::feed(std::string_view bytes) {
  RS_CHECK(!failed_, "the stream cannot be resynchronized after an error");
  while (!bytes.empty()) {
    if (in_body_) {
      const std::string_view part = bytes.substr(0, size_ - open_.body.size());
      open_.body.append(part);
      bytes.remove_prefix(part.size());
    } else {
      failed_ = !add_to_header(bytes.front());
      bytes.remove_prefix(1);
      if (failed_) {
        header_.append(bytes.substr(0, kExcerptBytes));
        return absl::InvalidArgumentError("expected a frame header, but received " + excerpt(header_));
      }
    }
    if (!in_body_ || open_.body.size() < size_) continue;
    failed_ = size_ > 0 && open_.body.back() != '\n';
    if (failed_)
      return absl::InvalidArgumentError(absl::StrCat("the ", size_, " bytes of a frame `", open_.name,
                                                     "` do not end with a newline: ", excerpt(open_.body)));
    complete_.push_back(std::exchange(open_, {}));
    header_.clear();
    size_ = 0;
    in_body_ = false;
  }
  return Ok();
}

std::optional<Frame> FrameReader::next() {
  if (complete_.empty()) return std::nullopt;
  Frame frame = std::move(complete_.front());
  complete_.pop_front();
  return frame;
}
}  // namespace rs::framed
