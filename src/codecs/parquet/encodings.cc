#include "codecs/parquet/encodings.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "codecs/message_types.h"

namespace rs::codecs {
namespace {
template <class Word>
Word word_at(const char* bytes) {
  Word word;
  std::memcpy(&word, bytes, sizeof word);
  return word;
}

// Appends the low `width` bytes of each number. Sums wrap around, as they did in the writer.
bool read_deltas(ByteReader& in, size_t most_values, size_t width, std::string* plain) {
  RS_CHECK(width == 4 || width == 8, "only integers have deltas");
  const uint64_t block = in.varint(), parts = in.varint();
  uint64_t left = in.varint();
  auto number = static_cast<uint64_t>(from_zigzag(in.varint()));
  if (!in.ok() || parts == 0 || block < parts || block > INT32_MAX || block / parts % 8 != 0 || left > most_values)
    return false;
  const auto put = [&] {
    plain->append(reinterpret_cast<const char*>(&number), width);
    --left;
  };
  if (left > 0) put();
  while (left > 0 && in.ok()) {
    const auto least = static_cast<uint64_t>(from_zigzag(in.varint()));
    for (const unsigned char bits : in.raw(parts)) {
      if (left == 0) break;
      const uint64_t count = std::min(left, block / parts);
      const std::string_view packed = in.raw(std::min<uint64_t>(block / parts * bits / 8, in.remaining()));
      if (bits > 64 || count * bits > 8 * packed.size()) return false;
      const unsigned __int128 mask = (static_cast<unsigned __int128>(1) << bits) - 1;
      for (uint64_t i = 0, bit = 0; i < count; ++i, bit += bits) {
        number += least + static_cast<uint64_t>(word_at<unsigned __int128>(packed.data() + bit / 8) >> bit % 8 & mask);
        put();
      }
    }
  }
  return in.ok();
}

// With `has_prefixes`, each value begins with a part of the one before it.
bool read_delta_bytes(ByteReader& in, bool has_prefixes, size_t width, size_t most_values, size_t most_bytes,
                      std::string* plain) {
  std::string prefixes, lengths, value;
  if (has_prefixes && !read_deltas(in, most_values, 4, &prefixes)) return false;
  if (!read_deltas(in, most_values, 4, &lengths) || (has_prefixes && prefixes.size() != lengths.size())) return false;
  for (size_t at = 0; at < lengths.size(); at += 4) {
    const size_t prefix = has_prefixes ? word_at<uint32_t>(&prefixes[at]) : 0;
    if (prefix > value.size()) return false;
    value.erase(prefix).append(in.raw(word_at<uint32_t>(&lengths[at])));
    if (!in.ok() || (width > 0 && value.size() != width) || plain->size() + value.size() > most_bytes) return false;
    if (width == 0) put_fixed(plain, static_cast<uint32_t>(value.size()));
    plain->append(value);
  }
  return true;
}

// Unpacks groups of eight values, each of which takes kBits bytes. The result is negative if a value exceeds
// `greatest`.
template <size_t kBits>
int64_t unpack_eights(const char* packed, size_t groups, int64_t greatest, uint32_t* to) {
  int64_t margins = 0;
  for (; groups > 0; --groups, packed += kBits, to += 8) {
#pragma GCC unroll 8
    for (size_t i = 0; i < 8; ++i) {
      to[i] = static_cast<uint32_t>(word_at<uint64_t>(packed + i * kBits / 8) >> i * kBits % 8 &
                                    ((uint64_t{1} << kBits) - 1));
      margins |= greatest - to[i];
    }
  }
  return margins;
}
constexpr auto kUnpackers = []<size_t... kBits>(std::index_sequence<kBits...>) {
  return std::array{unpack_eights<kBits>...};
}(std::make_index_sequence<33>());

bool join_byte_streams(std::string_view input, size_t width, std::string* plain) {
  if (width == 0 || input.size() % width != 0) return false;
  plain->resize(input.size());
  const char* from = input.data();
  char* const to = plain->data();
  for (size_t stream = 0; stream < width; ++stream)
    for (size_t at = stream; at < input.size(); at += width) to[at] = *from++;
  return true;
}
}  // namespace

size_t plain_width(const SchemaNode& leaf) {
  RS_CHECK(leaf.physical != Physical::kGroup, "only a leaf has values");
  if (leaf.physical == Physical::kInt32 || leaf.physical == Physical::kFloat) return 4;
  if (leaf.physical == Physical::kInt64 || leaf.physical == Physical::kDouble) return 8;
  return leaf.physical == Physical::kInt96 ? 12 : static_cast<size_t>(leaf.length);
}

bool read_plain_values(const SchemaNode& leaf, size_t count, std::string_view* input, PlainValues* values) {
  RS_CHECK(leaf.physical != Physical::kBoolean, "booleans are single bits");
  const size_t width = plain_width(leaf);
  if (count > input->size() / (width > 0 ? width : 4)) return false;
  const char *at = input->data(), *const end = at + input->size();
  if (leaf.physical == Physical::kInt96 || leaf.physical >= Physical::kBytes) {
    values->bytes.resize(count);
    for (std::string_view& value : values->bytes) {
      if (width == 0 && end - at < 4) return false;
      const size_t size = width > 0 ? width : word_at<uint32_t>(std::exchange(at, at + 4));
      if (size > static_cast<size_t>(end - at)) return false;
      value = {std::exchange(at, at + size), size};
    }
  } else {
    values->numbers.resize(count);
    int64_t* const to = values->numbers.data();
    if (width == 8 && count > 0) std::memcpy(to, at, count * width);
    for (size_t i = 0; width == 4 && i < count; ++i) to[i] = word_at<int32_t>(at + 4 * i);
    at += count * width;
  }
  *input = {at, end};
  return true;
}

bool rewrite_as_plain(const SchemaNode& leaf, int64_t encoding, std::string_view input, size_t most_values,
                      size_t most_bytes, std::string* plain) {
  plain->clear();
  if (input.empty()) return true;  // The page has only nulls.
  const size_t width = plain_width(leaf);
  most_values = std::min(most_values, most_bytes / 8);
  ByteReader in(input);
  if (encoding == PageEncoding::kByteStreams) return join_byte_streams(input, width, plain);
  if (encoding == PageEncoding::kDelta)
    return (leaf.physical == Physical::kInt32 || leaf.physical == Physical::kInt64) &&
           read_deltas(in, most_values, width, plain);
  return (encoding == PageEncoding::kDeltaLengths || encoding == PageEncoding::kDeltaBytes) &&
         leaf.physical >= Physical::kBytes &&
         read_delta_bytes(in, encoding == PageEncoding::kDeltaBytes, width, most_values, most_bytes, plain);
}

RunDecoder::RunDecoder(std::string_view bytes, unsigned bits) : in_(bytes), bits_(bits) {
  RS_CHECK(bits <= 32, "the caller has checked the width");
}

RunDecoder RunDecoder::of_bits(std::string_view bytes) {
  RunDecoder decoder({}, 1);
  decoder.packed_ = bytes.data();
  decoder.left_ = 8 * bytes.size();
  return decoder;
}

// Some writers leave out the unused end of the last packed run.
[[gnu::flatten]] bool RunDecoder::begin_run() {
  RS_CHECK(left_ == 0, "the previous run has ended");
  const uint64_t header = in_.varint(), length = std::min<uint64_t>(header >> 1, INT32_MAX);
  const bool is_packed = (header & 1) != 0;
  const std::string_view bytes =
      in_.raw(is_packed ? std::min<uint64_t>(length * bits_, in_.remaining()) : (bits_ + 7) / 8);
  if (!in_.ok()) return false;
  left_ = !is_packed ? length : bytes.size() == length * bits_ ? 8 * length : 8 * bytes.size() / bits_;
  packed_ = is_packed && bits_ > 0 ? bytes.data() : nullptr;
  bit_ = repeated_ = 0;
  for (size_t i = 0; i < bytes.size() && !is_packed; ++i)
    repeated_ |= uint32_t{static_cast<uint8_t>(bytes[i])} << 8 * i;
  return true;
}

bool RunDecoder::skip_run(size_t count, uint32_t value) {
  if ((left_ == 0 && !begin_run()) || packed_ != nullptr || repeated_ != value || left_ < count) return false;
  left_ -= count;
  return true;
}

// Nearly all columns have levels of one bit, whose runs are short if there are many nulls.
bool RunDecoder::read_levels(std::span<uint8_t> levels, uint8_t greatest) {
  for (uint32_t wide[64]; bits_ != 1 && !levels.empty();) {
    const size_t count = std::min(levels.size(), std::size(wide));
    if (!read({wide, count}, greatest)) return false;
    std::copy_n(wide, count, levels.data());
    levels = levels.subspan(count);
  }
  while (!levels.empty()) {
    while (left_ == 0)
      if (!begin_run()) return false;
    const size_t count = std::min<uint64_t>(left_, levels.size());
    if (repeated_ > greatest) return false;
    constexpr uint64_t kOnes = 0x0101010101010101;
    uint8_t* const to = levels.data();
    const char* const packed = packed_;
    const uint64_t first_bit = bit_, repeated = kOnes * repeated_;
    for (size_t at = 0; at < count; at += 8) {
      uint64_t eight = repeated;
      if (packed != nullptr) {
        const uint64_t bits = word_at<uint16_t>(packed + (first_bit + at) / 8) >> first_bit % 8 & 0xff;
        eight = ((bits * kOnes & 0x8040201008040201) + 0x7f7f7f7f7f7f7f7f) >> 7 & kOnes;
      }
      std::memcpy(to + at, &eight, sizeof eight);
    }
    bit_ += count;
    left_ -= count;
    levels = levels.subspan(count);
  }
  return true;
}

bool RunDecoder::read(std::span<uint32_t> values, uint32_t greatest) {
  int64_t margins = 0;
  while (!values.empty()) {
    while (left_ == 0)  // A run may be empty.
      if (!begin_run()) return false;
    size_t count = std::min<uint64_t>(left_, values.size());
    if (packed_ == nullptr) {
      std::fill_n(values.data(), count, repeated_);
      margins |= int64_t{greatest} - repeated_;
    } else if (bit_ % 8 == 0 && count >= 8) {
      count -= count % 8;
      margins |= kUnpackers[bits_](packed_ + bit_ / 8, count / 8, greatest, values.data());
    } else {
      count = 1;
      values[0] =
          static_cast<uint32_t>(word_at<uint64_t>(packed_ + bit_ / 8) >> bit_ % 8 & ((uint64_t{1} << bits_) - 1));
      margins |= int64_t{greatest} - values[0];
    }
    bit_ += count * bits_;
    left_ -= count;
    values = values.subspan(count);
  }
  return margins >= 0;
}
}  // namespace rs::codecs
