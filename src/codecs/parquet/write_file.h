// Writes a Parquet file (docs/internals/formats/parquet.md).
#pragma once
#include "codecs/file_codec.h"

namespace rs::codecs {
// See FileCodec::open_encoder. After an error, the encoder must not be used again.
StatusOr<std::unique_ptr<FileEncoder>> open_parquet_encoder(const DataType& schema, std::string_view compression,
                                                            FileEncoder::Output output);
}  // namespace rs::codecs
