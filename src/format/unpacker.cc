#include "format/unpacker.h"

#include <isa-l/igzip_lib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "format/text/utf8_bytes.h"

namespace rs {
namespace {
constexpr int kWindowLog = 27;

// The length of the gzip header (RFC 1952) with which `bytes` begin, or none if more of it has to come. Its checksum
// is skipped, as the RFC allows: no field of the header changes the text.
std::optional<size_t> gzip_header_bytes(std::string_view bytes) {
  constexpr uint8_t kChecksum = 2, kExtra = 4, kName = 8, kComment = 16;
  const auto byte = [&](size_t at) { return at < bytes.size() ? static_cast<uint8_t>(bytes[at]) : 0u; };
  size_t end = 10;
  if (byte(3) & kExtra) end += 2 + byte(10) + 256 * byte(11);
  for (const uint8_t text : {kName, kComment})
    if (byte(3) & text) end = std::min(bytes.find('\0', end), bytes.size()) + 1;
  if (byte(3) & kChecksum) end += 2;
  return end <= bytes.size() ? std::optional(end) : std::nullopt;
}

class GzipUnpacker final : public Unpacker {
 public:
  StatusOr<Unpacked> step(std::string_view packed, std::span<char> text) override {
    if (!inside_) return read_header(packed);
    state_.next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(packed.data()));
    state_.avail_in = static_cast<uint32_t>(packed.size());
    state_.next_out = reinterpret_cast<uint8_t*>(text.data());
    state_.avail_out = static_cast<uint32_t>(text.size());
    const int result = isal_inflate(&state_);
    if (result == ISAL_INCORRECT_CHECKSUM) return absl::DataLossError("checksum mismatch");
    if (result < 0) return absl::DataLossError("invalid compressed data");
    inside_ = state_.block_state != ISAL_BLOCK_FINISH;
    return Unpacked{packed.size() - state_.avail_in, text.size() - state_.avail_out, !inside_};
  }

 private:
  // ISA-L fails on headers that have a checksum or come in two pieces, so it gets only what follows them.
  StatusOr<Unpacked> read_header(std::string_view packed) {
    constexpr std::string_view kSignature = "\x1f\x8b\x08";
    constexpr size_t kStepBytes = 1024, kMostHeaderBytes = size_t{256} << 10;
    const size_t before = header_.size();
    const size_t zeros = std::min(packed.find_first_not_of('\0'), packed.size());
    if (before == 0 && zeros > 0) return Unpacked{zeros, 0, true};
    header_ += packed.substr(0, kStepBytes);
    if (!kSignature.starts_with(header_.substr(0, kSignature.size())) || header_.size() > kMostHeaderBytes)
      return absl::DataLossError("trailing data is not a gzip member");
    const std::optional<size_t> length = gzip_header_bytes(header_);
    if (!length) return Unpacked{header_.size() - before};
    RS_CHECK(*length > before, "the header was not complete before this piece");
    header_.clear();
    isal_inflate_init(&state_);
    state_.crc_flag = ISAL_GZIP_NO_HDR_VER;
    inside_ = true;
    return Unpacked{*length - before};
  }

  inflate_state state_;
  std::string header_;   // What has come of the next member's header.
  bool inside_ = false;  // A member's data is being read.
};

class ZstdUnpacker final : public Unpacker {
 public:
  ZstdUnpacker() : context_(ZSTD_createDCtx()) {
    RS_CHECK(context_ != nullptr, "there is memory for a context");
    RS_CHECK(!ZSTD_isError(ZSTD_DCtx_setParameter(context_, ZSTD_d_windowLogMax, kWindowLog)), "a window has a bound");
  }
  ~ZstdUnpacker() override { ZSTD_freeDCtx(context_); }

  StatusOr<Unpacked> step(std::string_view packed, std::span<char> text) override {
    ZSTD_inBuffer in{packed.data(), packed.size(), 0};
    ZSTD_outBuffer out{text.data(), text.size(), 0};
    const size_t left = ZSTD_decompressStream(context_, &out, &in);
    if (ZSTD_getErrorCode(left) == ZSTD_error_frameParameter_windowTooLarge)
      return absl::OutOfRangeError("decompression requires more than 128 MiB of memory");
    if (ZSTD_isError(left)) return absl::DataLossError(ZSTD_getErrorName(left));
    return Unpacked{in.pos, out.pos, left == 0};
  }

 private:
  ZSTD_DCtx* context_;
};

// Makes UTF-8 of text that begins with a byte-order mark, and drops the mark. Half a surrogate pair becomes U+FFFD.
class Utf16Unpacker final : public Unpacker {
 public:
  StatusOr<Unpacked> step(std::string_view packed, std::span<char> text) override {
    RS_CHECK(text.size() >= 32, "there is room for a character that began in the piece before");
    packed = packed.substr(0, text.size() / 2);  // Two bytes give at most three.
    char* to = text.data();
    for (const char c : packed) {
      const auto byte = static_cast<uint8_t>(c);
      odd_ = !odd_;
      if (odd_)
        first_ = byte;
      else if (std::exchange(at_mark_, false))
        little_endian_ = first_ == 0xff;
      else
        to = put(little_endian_ ? byte << 8 | first_ : first_ << 8 | byte, to);
    }
    return Unpacked{packed.size(), static_cast<size_t>(to - text.data()), !odd_ && high_ == 0};
  }

 private:
  char* put(char32_t unit, char* to) {
    constexpr char32_t kHigh = 0xd800, kLow = 0xdc00, kReplacement = 0xfffd;
    const char32_t range = unit & 0xfc00, high = std::exchange(high_, range == kHigh ? unit : 0);
    if (high != 0 && range == kLow) return write_utf8(0x10000 + ((high - kHigh) << 10) + (unit - kLow), to);
    if (high != 0) to = write_utf8(kReplacement, to);
    return range == kHigh ? to : write_utf8(range == kLow ? kReplacement : unit, to);
  }

  bool at_mark_ = true, little_endian_ = true;
  bool odd_ = false;  // Only first_ has come of the next unit.
  uint8_t first_ = 0;
  char32_t high_ = 0;  // A high surrogate that waits for its low one.
};
}  // namespace

std::unique_ptr<Unpacker> make_unpacker(Packing packing) {
  if (packing == Packing::kGzip) return std::make_unique<GzipUnpacker>();
  if (packing == Packing::kZstd) return std::make_unique<ZstdUnpacker>();
  RS_CHECK(packing == Packing::kUtf16, "only these three are decoded");
  return std::make_unique<Utf16Unpacker>();
}
}  // namespace rs
