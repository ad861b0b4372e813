#include "connectors/kafka/kept_message.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/log/entries.h"
#include "format/text/byte_vector.h"

namespace rs {
namespace {
constexpr char kKeptEscape = '\x1b';  // It precedes the successor of a line feed, or of itself.

char* put_escaped(char byte, char* to) {
  const bool is_special = byte == '\n' || byte == kKeptEscape;
  to[0] = is_special ? kKeptEscape : byte;
  to[1] = static_cast<char>(byte + 1);
  return to + (is_special ? 2 : 1);
}

// It reads and writes up to a vector of bytes past the ends.
char* put_escaped(std::string_view bytes, char* to) {
  while (!bytes.empty()) {
    const ByteVector block = load_bytes(bytes.data());
    std::memcpy(to, &block, sizeof block);
    const uint32_t special = bits_of((block == each_byte('\n')) | (block == each_byte(kKeptEscape)));
    const size_t plain = std::min<size_t>(std::countr_zero(special | 1U << sizeof block), bytes.size());
    to += plain;
    bytes.remove_prefix(plain);
    if (plain == sizeof block || bytes.empty()) continue;
    to = put_escaped(bytes.front(), to);
    bytes.remove_prefix(1);
  }
  return to;
}
}  // namespace

void put_kept_message(const KeptMessage& message, std::string* line) {
  const size_t bytes = 2 * aggregate::kMaxVarint + message.id.size() + message.topic.size() + message.payload.size();
  line->resize(1 + 2 * bytes + sizeof(ByteVector));
  char* to = line->data();
  *to++ = kKeptMessageMark;
  for (const std::string_view text : {message.id, message.topic}) {
    size_t length = text.size();
    for (; length >= 0x80; length >>= 7U) *to++ = static_cast<char>(length | 0x80U);
    to = put_escaped(static_cast<char>(length), to);
    for (const char byte : text) to = put_escaped(byte, to);
  }
  line->resize(static_cast<size_t>(put_escaped(message.payload, to) - line->data()));
}

KeptMessage read_kept_message(std::string_view line, rows::Arena* arena) {
  RS_CHECK(line.starts_with(kKeptMessageMark), "the line is not JSON");
  char* to = arena->reserve(line.size() + PaddedText::kPadding);
  for (size_t at = 1; at < line.size(); at += 2) {
    const std::string_view plain = line.substr(at, line.find(kKeptEscape, at) - at);
    std::memcpy(to, plain.data(), plain.size());
    to += plain.size();
    at += plain.size();
    if (at + 1 < line.size()) *to++ = static_cast<char>(line[at + 1] - 1);
  }
  std::fill_n(to, PaddedText::kPadding, '\0');
  ByteReader in(arena->commit(to));
  return {in.string(), in.string(), in.raw(in.remaining())};
}
}  // namespace rs
