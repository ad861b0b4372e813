// The descriptor of Parquet.
#include "codecs/codec.h"
#include "codecs/parquet/read_file.h"
#include "codecs/parquet/write_file.h"

namespace rs {
namespace {
constexpr FileCodec kParquetFiles = {
    .open_decoder = [](io::File* file) { return open_columnar_decoder(*kParquetCodec.files, file); },
    .open_encoder = codecs::open_parquet_encoder,
    .open_columns = codecs::open_parquet_columns,
    .has_footer = true,
};
}  // namespace

const Codec kParquetCodec = {.name = "parquet", .title = "Parquet", .files = &kParquetFiles};
}  // namespace rs
