#include "codecs/compression.h"

#include <brotli/decode.h>
#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>
#include <lz4.h>
#include <snappy-c.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <memory>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"

namespace rs::codecs {
namespace {
Status invalid_block(const char* name) { return absl::DataLossError(std::string("a block is not valid ") + name); }
Status oversized_block() { return absl::OutOfRangeError("a block is larger than declared"); }
uint8_t* as_octets(const char* bytes) { return reinterpret_cast<uint8_t*>(const_cast<char*>(bytes)); }

StatusOr<size_t> from_snappy(std::string_view packed, std::span<char> plain) {
  size_t size = plain.size();
  const snappy_status status = snappy_uncompress(packed.data(), packed.size(), plain.data(), &size);
  if (status == SNAPPY_OK) return size;
  return status == SNAPPY_BUFFER_TOO_SMALL ? oversized_block() : invalid_block("Snappy");
}

// A block of gzip may have several members, and some writers use zlib's header instead.
StatusOr<size_t> from_deflate(std::string_view packed, bool has_header, std::span<char> plain) {
  const auto state = std::make_unique_for_overwrite<inflate_state>();
  size_t size = 0;
  do {
    isal_inflate_init(state.get());
    state->crc_flag = !has_header ? ISAL_DEFLATE : packed.starts_with('\x1f') ? ISAL_GZIP : ISAL_ZLIB;
    state->next_in = as_octets(packed.data());
    state->avail_in = static_cast<uint32_t>(packed.size());
    state->next_out = as_octets(plain.data() + size);
    state->avail_out = static_cast<uint32_t>(plain.size() - size);
    if (isal_inflate(state.get()) != ISAL_DECOMP_OK) return invalid_block("deflate");
    if (state->block_state != ISAL_BLOCK_FINISH)
      return state->avail_out == 0 ? oversized_block() : invalid_block("deflate");
    size = plain.size() - state->avail_out;
    packed.remove_prefix(packed.size() - state->avail_in);
  } while (has_header && !packed.empty());
  return size;
}

StatusOr<size_t> from_zstd(std::string_view packed, std::span<char> plain) {
  thread_local const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  const size_t size = ZSTD_decompressDCtx(context.get(), plain.data(), plain.size(), packed.data(), packed.size());
  if (ZSTD_isError(size) == 0) return size;
  return ZSTD_getErrorCode(size) == ZSTD_error_dstSize_tooSmall ? oversized_block() : invalid_block("zstd");
}

StatusOr<size_t> from_lz4(std::string_view packed, std::span<char> plain) {
  const int size =
      LZ4_decompress_safe(packed.data(), plain.data(), static_cast<int>(packed.size()), static_cast<int>(plain.size()));
  if (size < 0) return invalid_block("LZ4");
  return static_cast<size_t>(size);
}

StatusOr<size_t> from_hadoop_lz4(std::string_view packed, std::span<char> plain) {
  size_t size = 0;
  for (ByteReader in(packed); !in.done();) {
    const size_t expected = __builtin_bswap32(in.fixed<uint32_t>());
    const std::string_view frame = in.raw(__builtin_bswap32(in.fixed<uint32_t>()));
    if (!in.ok() || from_lz4(frame, plain.subspan(size)).value_or(SIZE_MAX) != expected) return from_lz4(packed, plain);
    size += expected;
  }
  return size;
}

StatusOr<size_t> from_brotli(std::string_view packed, std::span<char> plain) {
  size_t size = plain.size();
  if (BrotliDecoderDecompress(packed.size(), as_octets(packed.data()), &size, as_octets(plain.data())) !=
      BROTLI_DECODER_RESULT_SUCCESS)
    return invalid_block("Brotli");
  return size;
}

size_t to_zstd(std::string_view plain, bool adds_checksum, std::span<char> packed) {
  thread_local const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, 1);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, adds_checksum ? 1 : 0);
  const size_t size = ZSTD_compress2(context.get(), packed.data(), packed.size(), plain.data(), plain.size());
  RS_CHECK(ZSTD_isError(size) == 0, "there is room for the block");
  return size;
}

size_t to_deflate(std::string_view plain, bool has_header, std::span<char> packed) {
  std::vector<uint8_t> tables(ISAL_DEF_LVL2_DEFAULT);
  const auto stream = std::make_unique_for_overwrite<isal_zstream>();
  isal_deflate_stateless_init(stream.get());
  stream->gzip_flag = has_header ? IGZIP_GZIP : IGZIP_DEFLATE;
  stream->level = 2;
  stream->level_buf = tables.data();
  stream->level_buf_size = static_cast<uint32_t>(tables.size());
  stream->end_of_stream = 1;
  stream->next_in = as_octets(plain.data());
  stream->avail_in = static_cast<uint32_t>(plain.size());
  stream->next_out = as_octets(packed.data());
  stream->avail_out = static_cast<uint32_t>(packed.size());
  RS_CHECK(isal_deflate_stateless(stream.get()) == COMP_OK, "there is room for the block");
  return stream->total_out;
}
}  // namespace

StatusOr<size_t> decompress(Compression compression, std::string_view packed, std::span<char> plain) {
  RS_CHECK(packed.size() <= INT32_MAX && plain.size() <= INT32_MAX, "the caller limits the size of a block");
  switch (compression) {
    case Compression::kSnappy:
      return from_snappy(packed, plain);
    case Compression::kGzip:
    case Compression::kDeflate:
      return from_deflate(packed, compression == Compression::kGzip, plain);
    case Compression::kZstd:
      return from_zstd(packed, plain);
    case Compression::kLz4:
      return from_lz4(packed, plain);
    case Compression::kHadoopLz4:
      return from_hadoop_lz4(packed, plain);
    case Compression::kBrotli:
      return from_brotli(packed, plain);
    case Compression::kNone:
      break;
  }
  if (packed.size() > plain.size()) return oversized_block();
  return packed.copy(plain.data(), plain.size());
}

void compress(Compression compression, std::string_view plain, std::string* packed, bool adds_checksum) {
  RS_CHECK(compression <= Compression::kZstd && plain.size() <= INT32_MAX, "such a block can be written");
  if (compression == Compression::kNone) {
    packed->append(plain);
    return;
  }
  const size_t begin = packed->size();
  size_t size = snappy_max_compressed_length(plain.size()) + 1024;  // No other compression needs more room.
  packed->resize(begin + size);
  char* const to = packed->data() + begin;
  if (compression == Compression::kSnappy) {
    RS_CHECK(snappy_compress(plain.data(), plain.size(), to, &size) == SNAPPY_OK, "there is room for the block");
  } else if (compression == Compression::kZstd) {
    size = to_zstd(plain, adds_checksum, {to, size});
  } else {
    size = to_deflate(plain, compression == Compression::kGzip, {to, size});
  }
  packed->resize(begin + size);
}

uint32_t crc32_of(std::string_view bytes) { return crc32_gzip_refl(0, as_octets(bytes.data()), bytes.size()); }
}  // namespace rs::codecs
