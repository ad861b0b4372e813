// The descriptors of binary formats (docs/internals/design/files.md#codecs). A codec turns bytes into rows and back,
// and knows nothing of connectors. Wherever a row must be a line, it is one JSON object, and a DataType tells what its
// values mean.
#pragma once
#include <span>
#include <string_view>

namespace rs {
struct FileCodec;     // See file_codec.h.
struct MessageCodec;  // See message_codec.h.

struct Codec {
  std::string_view name;                   // The scheme without its colon, and the extension of files: "avro".
  std::string_view title;                  // For messages: "Avro".
  const FileCodec* files = nullptr;        // Null unless the format has container files, which hold their schema.
  const MessageCodec* messages = nullptr;  // Null unless a row can be a message of its own.
};

#define RS_CODEC(descriptor, signature) extern const Codec descriptor;
#include "format/codecs.def"
#undef RS_CODEC

std::span<const Codec* const> all_codecs();
const Codec* find_codec(std::string_view name);          // Returns null if there is none.
const Codec* codec_of_file(std::string_view beginning);  // Returns null unless the bytes begin a container file.
}  // namespace rs
