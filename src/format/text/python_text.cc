#include "format/text/python_text.h"

#include <algorithm>
#include <bit>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/regex.h"

namespace rs {
namespace {
void put_escaped(char c, const char* prefix_beyond_ascii, std::string* out) {
  const auto byte = static_cast<uint8_t>(c);
  if (const size_t at = std::string_view("\\\"\n\r\t").find(c); at != std::string_view::npos)
    *out += {'\\', "\\\"nrt"[at]};
  else if (byte >= ' ' && byte < 0x7f)
    *out += c;
  else
    absl::StrAppend(out, byte < 0x80 ? "\\x" : prefix_beyond_ascii, absl::Hex(byte, absl::kZeroPad2));
}

// Returns the code point beyond ASCII that these bytes spell in UTF-8, or 0 if Python would not decode them.
uint32_t code_point(std::string_view bytes) {
  constexpr uint32_t kLeast[] = {0x80, 0x800, 0x10000};
  if (bytes.size() < 2 || bytes.size() > 4) return 0;
  uint32_t code = bytes[0] & (0x7f >> bytes.size());
  for (const char c : bytes.substr(1)) {
    if ((c & 0xc0) != 0x80) return 0;
    code = code << 6 | (c & 0x3f);
  }
  return code < kLeast[bytes.size() - 2] || code > 0x10ffff || (code >= 0xd800 && code < 0xe000) ? 0 : code;
}

// Visible characters stay as they are.
std::string escaped_text(std::string_view bytes, bool in_quotes) {
  std::string out;
  while (!bytes.empty()) {
    const auto size = static_cast<size_t>(std::countl_one(static_cast<uint8_t>(bytes[0])));
    const uint32_t code = size <= bytes.size() ? code_point(bytes.substr(0, size)) : 0;
    if (code != 0) {
      static const Regex kVisible(R"([\pL\pM\pN\pP\pS])", Regex::Prefer::kFirst, Regex::Unit::kCharacters);
      const std::string character(bytes.substr(0, size));
      out += kVisible.matches(character) ? character : absl::StrCat("\\U", absl::Hex(code, absl::kZeroPad8));
    } else if (!in_quotes && (bytes[0] == '\\' || bytes[0] == '"')) {
      out += bytes[0];
    } else {
      put_escaped(bytes[0], "\\udc", &out);
    }
    bytes.remove_prefix(code != 0 ? size : 1);
  }
  RS_CHECK(std::ranges::none_of(out, [](uint8_t c) { return c < ' '; }), "no text ends its line of the program");
  return out;
}
}  // namespace

std::string python_bytes(std::string_view bytes) {
  std::string out = "b\"";
  for (const char c : bytes) put_escaped(c, "\\x", &out);
  return out + '"';
}

std::string python_bytes(char byte) { return python_bytes(std::string_view(&byte, 1)); }
std::string python_str(std::string_view bytes) { return absl::StrCat("\"", escaped_text(bytes, true), "\""); }

bool is_python_text(std::string_view bytes) {
  while (!bytes.empty()) {
    const auto size = static_cast<size_t>(std::countl_one(static_cast<uint8_t>(bytes[0])));
    if (size > bytes.size() || (size > 0 && code_point(bytes.substr(0, size)) == 0)) return false;
    bytes.remove_prefix(std::max<size_t>(size, 1));
  }
  return true;
}

std::string python_strs(const std::vector<std::string>& words) {
  std::string out = "[";
  for (const std::string& word : words) absl::StrAppend(&out, out.size() > 1 ? ", " : "", python_str(word));
  return out + ']';
}

std::optional<std::string> python_glob(std::string_view pattern) {
  std::string out;
  for (size_t at = 0; at < pattern.size(); ++at) {
    const std::string_view rest = pattern.substr(at, pattern.find('/', at) - at);
    const size_t first = rest.starts_with("[!") || rest.starts_with("[^") ? 2 : 1;
    const size_t close = rest.find(']', first + 1);
    if (rest.starts_with('[') && close != rest.npos) {
      if (rest.find('\\') < close) return std::nullopt;
      out.append(first == 2 ? "[!" : "[").append(rest.substr(first, close + 1 - first));
      at += close;
      continue;
    }
    const bool escaped = rest.size() > 1 && rest[0] == '\\';
    at += escaped;
    const char c = pattern[at];
    out += c == '[' || (escaped && (c == '*' || c == '?')) ? std::string{'[', c, ']'} : std::string{c};
  }
  return out;
}
}  // namespace rs
