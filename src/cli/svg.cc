#include "cli/svg.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "cli/json.h"

namespace rs {
std::string svg_escaped(std::string_view text, size_t columns) {
  std::string out;
  size_t used = 0;
  for (const char c : as_utf8(text)) {
    const bool begins = (static_cast<unsigned char>(c) & 0xc0) != 0x80;
    if (begins && used++ == columns) return out + "…";
    if (c == '<' || c == '>' || c == '&' || c == '"')
      absl::StrAppend(&out, "&#", static_cast<int>(c), ";");
    else
      out += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
  }
  return out;
}

std::string svg_text(int x, int y, std::string_view text, std::string_view more) {
  RS_CHECK(text.find('<') == text.npos, "text from users goes through svg_escaped()");
  return absl::StrCat("<text x=\"", x, "\" y=\"", y, "\"", std::string(more), ">", std::string(text), "</text>\n");
}
}  // namespace rs
