#include "base/hash.h"

#include <isa-l/crc.h>

#include <array>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/hash_avx2.h"
#include "base/stream_hash.h"

namespace rs {
namespace {
// Part of every format that stores a hash or a key group: it never changes.
constexpr uint64_t kSeed = 0x7261696e73746f72;  // "rainstor"
constexpr size_t kCrcPiece = size_t{1} << 30;   // ISA-L counts bytes in an int

// A CRC is a polynomial over bits, the highest power in the lowest bit, modulo that of Castagnoli.
constexpr uint32_t kCastagnoli = 0x82f63b78, kOne = 0x80000000, kX = 0x40000000;

constexpr uint32_t multiply(uint32_t a, uint32_t b) {
  uint32_t product = 0;
  for (uint32_t bit = kOne; bit != 0; bit >>= 1) {
    if (a & bit) product ^= b;
    b = b & 1 ? (b >> 1) ^ kCastagnoli : b >> 1;
  }
  return product;
}

// At k: x to the power of 8 * 2^k, by which a CRC moves over 2^k bytes.
constexpr std::array<uint32_t, 64> kMoves = [] {
  std::array<uint32_t, 64> moves{};
  uint32_t power = kX;
  for (int i = 0; i < 3; ++i) power = multiply(power, power);
  for (uint32_t& move : moves) {
    move = power;
    power = multiply(power, power);
  }
  return moves;
}();
}  // namespace

uint64_t hash64(std::string_view bytes) { return hash64(bytes, kSeed); }

uint64_t hash64(std::string_view bytes, uint64_t seed) {
#ifdef __x86_64__
  constexpr size_t kLongBytes = 1024;
  if (bytes.size() >= kLongBytes && __builtin_cpu_supports("avx2")) return hash64_avx2(bytes, seed);
#endif
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

// ISA-L takes and gives the bare register; the standard inverts it at both ends.
uint32_t crc32c(std::string_view bytes, uint32_t before) {
  uint32_t state = ~before;
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, kCrcPiece);
    auto* data = reinterpret_cast<unsigned char*>(const_cast<char*>(piece.data()));  // read only, see ISA-L
    state = crc32_iscsi(data, static_cast<int>(piece.size()), state);
    bytes.remove_prefix(piece.size());
  }
  return ~state;
}

uint32_t crc32c_join(uint32_t first, uint32_t second, uint64_t second_bytes) {
  for (size_t k = 0; second_bytes != 0; ++k, second_bytes >>= 1)
    if (second_bytes & 1) first = multiply(kMoves[k], first);
  return first ^ second;
}

struct StreamHash::State {
  XXH3_state_t xxh3{};
};

StreamHash::StreamHash() : state_(std::make_unique<State>()) { XXH3_64bits_reset_withSeed(&state_->xxh3, kSeed); }
StreamHash::~StreamHash() = default;
void StreamHash::add(std::string_view bytes) { XXH3_64bits_update(&state_->xxh3, bytes.data(), bytes.size()); }
uint64_t StreamHash::value() const { return XXH3_64bits_digest(&state_->xxh3); }
}  // namespace rs
