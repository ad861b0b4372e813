#include "codecs/codec.h"

namespace rs {
const Codec kProtobufCodec = {.name = "protobuf", .title = "Protobuf"};
}  // namespace rs
