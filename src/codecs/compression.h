// Compresses and decompresses the blocks of container files. Any thread may call these functions.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rs::codecs {
// kDeflate, kSnappy and kLz4 are raw blocks. kHadoopLz4 has Hadoop's lengths, or is a raw block of an old writer.
enum class Compression : uint8_t { kNone, kSnappy, kGzip, kDeflate, kZstd, kLz4, kHadoopLz4, kBrotli };

// Returns the number of bytes written. Errors: kOutOfRange if `plain` is too short, and kDataLoss. LZ4 cannot tell the
// two apart, and reports kDataLoss.
StatusOr<size_t> decompress(Compression compression, std::string_view packed, std::span<char> plain);

// Appends to `packed`. REQUIRES: the compression is neither LZ4 nor Brotli, and `plain` has less than 2 GiB.
// `adds_checksum` applies to zstd, whose frames have an optional one.
void compress(Compression compression, std::string_view plain, std::string* packed, bool adds_checksum = false);

uint32_t crc32_of(std::string_view bytes);  // The checksum of gzip, which Parquet and Avro use too.
}  // namespace rs::codecs
