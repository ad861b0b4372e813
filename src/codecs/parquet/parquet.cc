#include "codecs/codec.h"

namespace rs {
const Codec kParquetCodec = {.name = "parquet", .title = "Parquet"};
}  // namespace rs
