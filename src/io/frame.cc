#include "io/frame.h"

#include <algorithm>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"

namespace rs::io {
namespace {
constexpr std::string_view kMagic = "RSF";
constexpr char kVersion = '1';
constexpr size_t kChecksumAt = 12;
constexpr size_t kFirstPiece = size_t{1028} << 10;  // of a body: the longest entry of a file comes without a copy
constexpr size_t kTrust = 16;                       // times what came is reserved for what was promised

std::string_view take_front(std::string_view* from, size_t most) {
  const std::string_view front = from->substr(0, most);
  from->remove_prefix(front.size());
  return front;
}
}  // namespace

FrameHeader frame_header(uint16_t type, std::string_view body, const SharedBytes& tail) {
  RS_CHECK(body.size() + tail->size() <= kMaxFrameBytes, "a frame within the bound of frames");
  std::string bytes(kMagic);
  bytes += kVersion;
  put_fixed<uint16_t>(&bytes, type);
  put_fixed<uint16_t>(&bytes, 0);
  put_fixed(&bytes, static_cast<uint32_t>(body.size() + tail->size()));
  put_fixed(&bytes, tail.crc_behind(crc32c(body, crc32c(bytes))));
  RS_CHECK(bytes.size() == kFrameHeaderBytes, "a header is of fixed size");
  FrameHeader header;
  std::copy(bytes.begin(), bytes.end(), header.begin());
  return header;
}

Status FrameDecoder::begin() {
  const std::string_view magic = std::string_view(header_).substr(0, kMagic.size());
  if (magic != kMagic) return absl::DataLossError("received data that is not a frame");
  if (header_[kMagic.size()] != kVersion) {
    return absl::FailedPreconditionError("the peer uses a different version of the frame format");
  }
  ByteReader reader(std::string_view(header_).substr(kMagic.size() + 1));
  type_ = reader.fixed<uint16_t>();
  const uint16_t reserved = reader.fixed<uint16_t>();
  length_ = reader.fixed<uint32_t>();
  RS_CHECK(reader.ok(), "a whole header");
  const auto limit = limits_->find(type_);
  if (reserved != 0 || limit == limits_->end()) {
    return absl::DataLossError(absl::StrCat("unexpected frame of type ", type_));
  }
  if (length_ > limit->second) {
    return absl::DataLossError(
        absl::StrCat("a frame of type ", type_, " has ", length_, " bytes; the limit is ", limit->second));
  }
  body_.reserve(std::min<size_t>(length_, kFirstPiece));
  return Ok();
}

void FrameDecoder::reserve(size_t bytes) {
  if (bytes > body_.capacity())
    body_.reserve(std::min<size_t>(length_, kTrust * std::max(body_.capacity(), kFirstPiece)));
}

std::span<char> FrameDecoder::room(std::span<char> buffer) {
  if (header_.size() < kFrameHeaderBytes || length_ - body_bytes_ <= buffer.size()) return buffer;
  if (body_bytes_ == body_.size()) {
    reserve(body_bytes_ + 1);
    body_.resize(std::min<size_t>(length_, body_.capacity()));
  }
  return std::span(body_).subspan(body_bytes_);
}

StatusOr<std::optional<Frame>> FrameDecoder::next(std::string_view* bytes) {
  if (header_.size() < kFrameHeaderBytes) {
    header_ += take_front(bytes, kFrameHeaderBytes - header_.size());
    if (header_.size() < kFrameHeaderBytes) return std::nullopt;
    RS_RETURN_IF_ERROR(begin());
  }
  RS_CHECK(body_bytes_ <= length_, "no byte of the next frame is in this one");
  const std::string_view more = take_front(bytes, length_ - body_bytes_);
  if (more.data() != body_.data() + body_bytes_) {  // it was not read to room()
    body_.resize(body_bytes_);
    reserve(body_bytes_ + more.size());
    body_ += more;
  }
  body_bytes_ += more.size();
  if (body_bytes_ < length_) return std::nullopt;
  uint32_t sum = 0;
  std::memcpy(&sum, header_.data() + kChecksumAt, sizeof sum);
  const uint32_t before = crc32c(std::string_view(header_).substr(0, kChecksumAt));
  std::optional<uint32_t> body_crc;
  if (length_ >= kLongBytes) body_crc = crc32c(body_);
  if ((body_crc ? crc32c_join(before, *body_crc, length_) : crc32c(body_, before)) != sum) {
    return absl::DataLossError(absl::StrCat("checksum mismatch in a frame of type ", type_));
  }
  header_.clear();
  body_bytes_ = 0;
  return Frame{type_, std::exchange(body_, {}), nullptr, body_crc};
}
}  // namespace rs::io
