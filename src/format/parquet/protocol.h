// What rainstorm and rainstorm-parquet agree on (docs/formats/parquet.md).
#pragma once
#include <cstdint>

namespace rs {
// The first argument of every call. It stands for the exact text of the rows that are read, because states hold offsets
// into that text. A converter that cannot produce the text of this version refuses the call.
constexpr char kParquetProtocol[] = "1";

// The output is a sequence of frames: a length in four bytes, and that many bytes.
using ParquetFrameLength = uint32_t;
constexpr ParquetFrameLength kParquetFrameBytes = 64u << 20;  // At most.

enum class ConverterExit { kOk = 0, kFailed = 1, kUsage = 2, kDamaged = 3, kWrongType = 4 };
}  // namespace rs
