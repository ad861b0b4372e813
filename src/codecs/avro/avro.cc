#include "codecs/codec.h"

namespace rs {
const Codec kAvroCodec = {.name = "avro", .title = "Avro"};
}  // namespace rs
