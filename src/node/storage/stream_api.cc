#include "node/storage/stream_api.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "format/unpacker.h"
#include "streams/names.h"

namespace rs {
std::unique_ptr<FileOperation> StreamApi::list() {
  return files::make_operation(deps_,
                               {.kind = FileOrder::Kind::kList, .name = std::string(streams::kDefinitionFolder)});
}

Uuid StreamApi::new_id() { return files::new_uuid(deps_.random); }

bool StreamApi::is_plain_text(std::string_view body) {
  return packing_of(body.substr(0, kSignatureBytes)) == Packing::kNone;
}

StatusOr<std::string> StreamApi::gunzip(std::string_view compressed, size_t max_bytes) {
  const auto malformed = [](const std::string& why) {
    return make_error(ErrorId::kApiRequest, "the body is not valid gzip: " + why);
  };
  const std::unique_ptr<Unpacker> unpacker = make_unpacker(Packing::kGzip);
  std::string text, piece(size_t{64} << 10, '\0');
  for (bool may_end = false; !compressed.empty() || !may_end;) {
    const StatusOr<Unpacked> step = unpacker->step(compressed, piece);
    if (!step.ok()) return malformed(std::string(step.status().message()));
    if (step->eaten == 0 && step->made == 0 && !step->border) return malformed("unexpected end of data");
    if (text.size() + step->made > max_bytes)
      return make_error(ErrorId::kStreamAppendSize,
                        absl::StrCat("the body has more than ", max_bytes >> 20, " MiB after decompression"));
    RS_CHECK(step->eaten <= compressed.size(), "a decoder consumes only its input");
    compressed.remove_prefix(step->eaten);
    text.append(piece, 0, step->made);
    may_end = step->border;
  }
  return text;
}
}  // namespace rs
