// What kind of file its first bytes announce: text, text that has to be decoded first, or something else.
#pragma once
#include <string>
#include <string_view>

#include "io/file.h"

namespace rs {
constexpr size_t kSignatureBytes = 512;  // A file's first bytes are enough to tell; tar needs the most.

// A kContainer holds rows in a format of codecs.def. kOther is an archive or another binary format.
enum class Packing { kNone, kGzip, kZstd, kUtf16, kContainer, kOther };
Packing packing_of(std::string_view beginning);
StatusOr<Packing> packing_of(io::File& file);

// The refusal (kInputKind) of a kOther file, with the command that makes text of it. `name` is shown as it is;
// `argument` stands for the file in that command.
Status not_text(std::string_view beginning, const std::string& name, const std::string& argument);
}  // namespace rs
