#include "connectors/kafka/kept_message.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/entries.h"
#include "format/text/byte_vector.h"

namespace rs {
namespace {
constexpr char kKeptEscape = '\x1b';  // It precedes the successor of a line feed, or of itself.

char* put_escaped(std::string_view bytes, char* to) {
  for (const char byte : bytes) {
    const bool is_special = byte == '\n' || byte == kKeptEscape;
    to[0] = is_special ? kKeptEscape : byte;
    to[1] = static_cast<char>(byte + 1);
    to += is_special ? 2 : 1;
  }
  return to;
}
}  // namespace

void put_kept_message(const KeptMessage& message, std::string* line) {
  line->resize(1 + 2 * (2 * aggregate::kMaxVarint + message.id.size() + message.topic.size() + message.payload.size()));
  char* to = line->data();
  *to++ = kKeptMessageMark;
  for (const std::string_view text : {message.id, message.topic}) {
    std::string length;
    put_varint(&length, text.size());
    to = put_escaped(text, put_escaped(length, to));
  }
  line->resize(static_cast<size_t>(put_escaped(message.payload, to) - line->data()));
}

KeptMessage read_kept_message(std::string_view line, rows::Arena* arena) {
  RS_CHECK(line.starts_with(kKeptMessageMark), "the line is not JSON");
  char* to = arena->reserve(line.size() + PaddedText::kPadding);
  for (size_t at = 1; at < line.size(); at += 2) {
    const std::string_view plain = line.substr(at, line.find(kKeptEscape, at) - at);
    to = std::ranges::copy(plain, to).out;
    at += plain.size();
    if (at + 1 < line.size()) *to++ = static_cast<char>(line[at + 1] - 1);
  }
  std::fill_n(to, PaddedText::kPadding, '\0');
  ByteReader in(arena->commit(to));
  return {in.string(), in.string(), in.raw(in.remaining())};
}
}  // namespace rs
