#include "connectors/kafka/schemas/framing.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codecs/codec.h"

namespace rs {
// In a header, the indexes of a Protobuf type follow the id.
std::optional<FramedValue> unframe(const KafkaMessage& message, std::string* scratch) {
  RS_CHECK(message.value.has_value(), "a tombstone has no schema");
  const std::string_view value = *message.value;
  for (auto header = message.headers.rbegin(); header != message.headers.rend(); ++header) {
    if (header->name != kSchemaIdHeader || !header->value) continue;
    const std::string_view named = *header->value;
    const size_t size = named.starts_with('\1') ? kSchemaGuidBytes : kSchemaIdBytes;
    if (named.size() < size || static_cast<uint8_t>(named[0]) > 1) return std::nullopt;
    if (named.size() == size) return FramedValue{named, value};
    return FramedValue{named.substr(0, size), scratch->assign(named.substr(size)).append(value)};
  }
  if (!has_schema_prefix(value)) return std::nullopt;
  return FramedValue{value.substr(0, kSchemaIdBytes), value.substr(kSchemaIdBytes)};
}

std::string schema_prefix(uint32_t id) {
  return {'\0', static_cast<char>(id >> 24), static_cast<char>(id >> 16), static_cast<char>(id >> 8),
          static_cast<char>(id)};
}

std::string schema_id_text(std::string_view id) {
  RS_CHECK(id.size() == kSchemaIdBytes || id.size() == kSchemaGuidBytes, "an id is a number or a GUID");
  if (id.size() == kSchemaIdBytes) {
    uint32_t number = 0;
    for (const char byte : id) number = number << 8 | static_cast<uint8_t>(byte);
    return absl::StrCat(number);
  }
  std::string guid = absl::BytesToHexString({id.data() + 1, id.size() - 1});
  for (const size_t at : {20, 16, 12, 8}) guid.insert(at, 1, '-');
  return guid;
}

// Text may hold white space and the escape sequences of colours.
std::string describe_binary_value(std::string_view value) {
  constexpr size_t kExaminedBytes = 256;
  const auto is_binary = [](char c) { return static_cast<uint8_t>(c) < ' ' && (c < '\t' || c > '\r') && c != '\x1b'; };
  if (std::ranges::none_of(value.substr(0, kExaminedBytes), is_binary)) return "";
  if (const Codec* const codec = codec_of_file(value))
    return absl::StrCat("a whole ", std::string(codec->title), " file; format=envelope reads its bytes");
  if (!has_schema_prefix(value))
    return "binary; if it is Avro or Protobuf, read it with avro: or protobuf: and schema=FILE";
  const std::string schema = "with schema " + schema_id_text(value.substr(0, kSchemaIdBytes)) + " of a registry";
  if (value.substr(kSchemaIdBytes).starts_with('{') && value.ends_with('}'))
    return "JSON " + schema + "; read it with json: and registry=URL";
  return "Avro or Protobuf " + schema + "; read it with avro: or protobuf: and registry=URL";
}
}  // namespace rs
