// The buffer in which a decoder of messages builds one row of JSON.
//
// The decoder keeps the position in a pointer. Each function takes that pointer and returns the new one, or null if the
// row is too long. After each call there is room for one spelled value and for the brackets of all open levels.
#pragma once
#include <cstring>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"
#include "codecs/message_types.h"
#include "format/text/byte_vector.h"

namespace rs {
class JsonScanner;
}

namespace rs::codecs {
// Text that a schema determines, such as a key. It is padded, so that a short one is copied without a loop.
class Literal {
 public:
  static constexpr size_t kShortBytes = 32;
  explicit Literal(std::string_view text = "") : padded_(std::string(text).append(kShortBytes, '\0')) {}
  static Literal of_string(std::string_view content);
  static Literal of_key(std::string_view name, bool is_first);  // With its comma and colon.
  std::string_view text() const { return {padded_.data(), padded_.size() - kShortBytes}; }

 private:
  std::string padded_;
};

inline char* put_char(char c, char* to) {
  *to = c;
  return to + 1;
}
inline char* put_null(char* to) { return static_cast<char*>(std::memcpy(to, "null", 4)) + 4; }
inline char* put_boolean(bool truth, char* to) {
  return static_cast<char*>(std::memcpy(to, truth ? "true" : "false", 5)) + 5 - truth;
}

class JsonOutput {
 public:
  JsonOutput();
  ~JsonOutput();

  char* begin(size_t most_bytes);
  // Appends the row that ends at `to`. If `to` is null, it returns the error and appends nothing.
  Status finish(const char* to, std::string* out);
  // Records why a message is invalid, as the end of a sentence about a value, and returns null.
  char* fail(const char* fault);
  char* fail_within(std::string_view member);  // Called for each enclosing member, from the inside out.

  // The caller is going to write at least `bytes` more.
  char* reserve(size_t bytes, char* to) { return static_cast<ptrdiff_t>(bytes) <= limit_ - to ? to : grow(bytes, to); }
  // The buffer may move with each call, but an offset into it stays valid.
  size_t offset_of(const char* to) const { return static_cast<size_t>(to - buffer_.get()); }
  char* at_offset(size_t offset) { return buffer_.get() + offset; }
  char* raw(std::string_view json, char* to);
  char* literal(const Literal& literal, char* to) {
    const std::string_view text = literal.text();
    if (text.size() > Literal::kShortBytes || to > limit_) [[unlikely]]
      return raw(text, to);
    return static_cast<char*>(std::memcpy(to, text.data(), Literal::kShortBytes)) + text.size();
  }

  // REQUIRES: 16 bytes after the text can be read.
  [[gnu::always_inline]] char* string(std::string_view text, char* to) {
    to = reserve(text.size(), to);
    if (to == nullptr) return nullptr;
    *to = '"';
    for (size_t at = 0;; at += sizeof(ByteVector)) {
      const ByteVector bytes = load_bytes(text.data() + at);
      std::memcpy(to + 1 + at, &bytes, sizeof bytes);
      const uint32_t special = bits_of((bytes - 0x20 >= 0x60) | (bytes == '"') | (bytes == '\\'));
      if (at + __builtin_ctz(special | 1 << 16) >= text.size()) return put_char('"', to + 1 + text.size());
      if (special != 0) return escaped_string(text, to);
    }
  }
  char* blob(std::string_view bytes, char* to);
  // Text that is not JSON becomes a string. With `keeps_null`, the text `null` becomes kJsonNull.
  char* json(std::string_view text, bool keeps_null, char* to);
  char* decimal(std::string_view unscaled, int64_t scale, char* to);  // Big-endian, in two's complement.
  char* interval(std::string_view bytes, char* to);

 private:
  char* grow(size_t bytes, const char* to);
  char* escaped_string(std::string_view text, char* to);

  std::unique_ptr<char[]> buffer_;
  size_t capacity_ = 0, most_bytes_ = 0;
  char* limit_ = nullptr;
  const char* fault_ = nullptr;
  std::string path_, scratch_;
  std::unique_ptr<JsonScanner> scanner_;
};
}  // namespace rs::codecs
