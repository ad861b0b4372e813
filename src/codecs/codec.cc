#include "codecs/codec.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "codecs/xlsx/xlsx.h"

namespace rs {
std::span<const Codec* const> all_codecs() {
  static constexpr const Codec* kCodecs[] = {
#define RS_CODEC(descriptor, signature) &(descriptor),
#include "format/codecs.def"
#undef RS_CODEC
  };
  return kCodecs;
}

const Codec* find_codec(std::string_view name) {
  if (name == kXlsxCodec.name) return &kXlsxCodec;
  const auto found = std::ranges::find(all_codecs(), name, &Codec::name);
  return found == all_codecs().end() ? nullptr : *found;
}

const Codec* codec_of_file(std::string_view beginning) {
  static constexpr std::pair<const Codec*, std::string_view> kSignatures[] = {
#define RS_CODEC(descriptor, signature) {&(descriptor), signature},
#include "format/codecs.def"
#undef RS_CODEC
  };
  for (const auto& [codec, signature] : kSignatures) {
    if (signature.empty() || !beginning.starts_with(signature)) continue;
    RS_CHECK(codec->files != nullptr, "only a format with files has a signature");
    return codec;
  }
  return nullptr;
}
}  // namespace rs
