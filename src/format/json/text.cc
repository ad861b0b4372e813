#include "format/json/text.h"

#include <charconv>
#include <optional>

#include "base/check.h"
#include "format/json/json_null.h"
#include "format/text/byte_vector.h"
#include "format/text/utf8_bytes.h"

namespace rs {
namespace {
constexpr char32_t kReplacementCharacter = 0xfffd;

// Reads \uXXXX at the start of `text`.
std::optional<char32_t> escaped_unit(std::string_view text) {
  uint32_t unit = 0;
  if (text.size() < 6 || !text.starts_with("\\u")) return std::nullopt;
  if (std::from_chars(text.data() + 2, text.data() + 6, unit, 16).ptr != text.data() + 6) return std::nullopt;
  return unit;
}

struct EscapedCharacter {
  char32_t code = 0;
  size_t size = 0;  // Of the escape, or 0 if `text` does not start with \uXXXX.
};
EscapedCharacter escaped_character(std::string_view text) {
  const std::optional<char32_t> high = escaped_unit(text);
  if (!high) return {};
  if (*high < 0xd800 || *high > 0xdfff) return {*high, 6};
  const char32_t low = escaped_unit(text.substr(6)).value_or(0);
  if (*high > 0xdbff || low < 0xdc00 || low > 0xdfff) return {kReplacementCharacter, 6};
  return {0x10000 + ((*high - 0xd800) << 10) + (low - 0xdc00), 12};
}

// Returns the size of the well-formed character at the start of `text`, or 0.
size_t multibyte_size(std::string_view text) {
  const auto lead = static_cast<uint8_t>(text[0]);
  RS_CHECK(lead >= 0x80, "ASCII is handled by the caller");
  const size_t size = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (lead < 0xc2 || lead > 0xf4 || text.size() < size) return 0;
  char32_t code = lead & (0x7f >> size);
  for (size_t i = 1; i < size; ++i) {
    if ((text[i] & 0xc0) != 0x80) return 0;
    code = code << 6 | (text[i] & 0x3f);
  }
  const bool overlong = (size == 3 && code < 0x800) || (size == 4 && code < 0x10000);
  return overlong || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff) ? 0 : size;
}

struct JsonPiece {
  size_t size = 1;
  std::string_view replacement = {};  // Empty if the piece is sound.
};
JsonPiece piece_in_string(std::string_view text) {
  if (text[0] == '\\') {
    const EscapedCharacter escape = escaped_character(text);
    if (escape.size == 0) return {std::min<size_t>(2, text.size())};
    return {escape.size, escape.code == kReplacementCharacter ? "\\ufffd" : ""};
  }
  if ((text[0] & 0x80) == 0) return {};
  const size_t size = multibyte_size(text);
  return size > 0 ? JsonPiece{size} : JsonPiece{1, "\xef\xbf\xbd"};
}
JsonPiece piece_between_strings(std::string_view text) {
  if (static_cast<uint8_t>(text[0]) < ' ') return {1, " "};
  for (const std::string_view word : std::initializer_list<std::string_view>{"NaN", "Infinity", "-Infinity", kJsonNull})
    if (text[0] == word[0] && text.starts_with(word)) return {word.size(), "null"};
  return {};
}
}  // namespace

char* unescape_json(std::string_view escaped, char* to) {
  constexpr std::string_view kLetters = "\"\\/bfnrt", kMeanings = "\"\\/\b\f\n\r\t";
  const char* const limit = to + escaped.size();
  while (!escaped.empty()) {
    for (; !escaped.empty() && escaped.front() != '\\'; escaped.remove_prefix(1)) *to++ = escaped.front();
    if (escaped.empty()) break;
    if (const size_t letter = escaped.size() > 1 ? kLetters.find(escaped[1]) : kLetters.npos; letter != kLetters.npos) {
      *to++ = kMeanings[letter];
      escaped.remove_prefix(2);
    } else if (const EscapedCharacter escape = escaped_character(escaped); escape.size > 0) {
      to = write_utf8(escape.code, to);
      escaped.remove_prefix(escape.size);
    } else {
      *to++ = '\\';
      escaped.remove_prefix(1);
    }
  }
  RS_CHECK(to <= limit, "no escape is shorter than its meaning");
  return to;
}

void put_strict_json(std::string_view json, std::string* out, bool keeps_nan) {
  bool in_string = false;
  size_t copied = 0;
  for (size_t at = 0; at < json.size();) {
    in_string ^= json[at] == '"';
    const JsonPiece piece = in_string ? piece_in_string(json.substr(at)) : piece_between_strings(json.substr(at));
    if (!piece.replacement.empty() && !(keeps_nan && piece.replacement == "null")) {
      out->append(json.substr(copied, at - copied)).append(piece.replacement);
      copied = at + piece.size;
    }
    at += piece.size;
  }
  out->append(json.substr(copied));
}

bool may_need_strict_json(std::string_view json) {
  if (json.size() <= sizeof(ByteVector)) return true;
  ByteTests suspects = {};
  const auto look = [&](size_t at) {
    const ByteVector bytes = load_bytes(json.data() + at), following = load_bytes(json.data() + at + 1);
    suspects |= (bytes - 0x20 >= 0x60) | ((bytes == '\\') & (following == 'u'));
  };
  const size_t last = json.size() - sizeof(ByteVector) - 1;
  for (size_t at = 0; at < last; at += sizeof(ByteVector)) look(at);
  look(last);
  return bits_of(suspects) != 0 || json.back() < ' ';
}
}  // namespace rs
