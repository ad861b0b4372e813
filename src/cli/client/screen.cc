#include "cli/client/screen.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/json.h"

namespace rs {
namespace {
struct Character {
  size_t bytes = 1, columns = 1;
  bool control = false;
  uint32_t code = 0;
};

using CodeRange = std::pair<uint32_t, uint32_t>;
constexpr CodeRange kWideCodes[] = {
    {0x1100, 0x115f}, {0x231a, 0x231b}, {0x26a1, 0x26a1}, {0x26d4, 0x26d4}, {0x2705, 0x2705},   {0x2728, 0x2728},
    {0x274c, 0x274c}, {0x2753, 0x2755}, {0x2757, 0x2757}, {0x2b50, 0x2b50}, {0x2e80, 0xa4cf},   {0xac00, 0xd7a3},
    {0xf900, 0xfaff}, {0xfe30, 0xfe6f}, {0xff00, 0xff60}, {0xffe0, 0xffe6}, {0x1f300, 0x1faff}, {0x20000, 0x3fffd}};
constexpr CodeRange kZeroWidthCodes[] = {{0x300, 0x36f},   {0x483, 0x489},   {0x591, 0x5bd},   {0x64b, 0x65f},
                                         {0xe31, 0xe31},   {0xe34, 0xe3a},   {0xe47, 0xe4e},   {0x1160, 0x11ff},
                                         {0x1ab0, 0x1aff}, {0x1dc0, 0x1dff}, {0x200b, 0x200f}, {0x20d0, 0x20ff},
                                         {0x3099, 0x309a}, {0xfe00, 0xfe0f}, {0xfe20, 0xfe2f}, {0xfeff, 0xfeff}};
// C0 and C1, and the characters that break a line or reverse its direction.
constexpr CodeRange kControlCodes[] = {{0, 0x1f}, {0x7f, 0x9f}, {0x2028, 0x202e}, {0x2066, 0x2069}};

bool is_among(uint32_t code, std::span<const CodeRange> ranges) {
  return std::ranges::any_of(ranges,
                             [code](const CodeRange& range) { return code >= range.first && code <= range.second; });
}

// The text must be valid UTF-8.
Character first_character(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text[0]);
  Character character;
  uint32_t code = lead < 0x80 ? lead : lead < 0xe0 ? lead & 0x1f : lead < 0xf0 ? lead & 0x0f : lead & 0x07;
  while (character.bytes < text.size() && (static_cast<unsigned char>(text[character.bytes]) & 0xc0) == 0x80)
    code = code << 6 | (static_cast<unsigned char>(text[character.bytes++]) & 0x3f);
  character.code = code;
  character.control = is_among(code, kControlCodes);
  if (lead >= 0x80) character.columns = is_among(code, kZeroWidthCodes) ? 0 : is_among(code, kWideCodes) ? 2 : 1;
  return character;
}

const char* style_of(ScreenLine::Style style, bool colour) {
  switch (style) {
    case ScreenLine::Style::kPlain:
      return "";
    case ScreenLine::Style::kBold:
      return "\x1b[1m";
    case ScreenLine::Style::kChosen:
      return "\x1b[7m";
    case ScreenLine::Style::kWarning:
      return colour ? "\x1b[1;31m" : "\x1b[1m";
  }
  return "";
}
}  // namespace

std::string fitted(std::string_view text, size_t columns) {
  std::string line;
  size_t used = 0;
  while (!text.empty()) {
    const Character next = first_character(text);
    if (used + next.columns > columns) break;
    line += next.control ? std::string_view(" ") : text.substr(0, next.bytes);
    used += next.columns;
    text.remove_prefix(next.bytes);
  }
  return line + std::string(columns - used, ' ');
}

size_t columns_of_text(std::string_view text) {
  size_t columns = 0;
  while (!text.empty()) {
    const Character next = first_character(text);
    columns += next.columns;
    text.remove_prefix(next.bytes);
  }
  return columns;
}

std::string printable(std::string_view text) {
  if (std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; })) return std::string(text);
  const std::string valid = as_utf8(text);
  std::string shown;
  for (std::string_view rest = valid; !rest.empty();) {
    const Character next = first_character(rest);
    if (!next.control)
      shown += rest.substr(0, next.bytes);
    else if (next.code == '\t' || next.code == '\n' || next.code == '\r')
      shown += next.code == '\t' ? "\\t" : next.code == '\n' ? "\\n" : "\\r";
    else
      absl::StrAppend(&shown, next.code <= 0xff ? "\\x" : "\\u", absl::Hex(next.code, absl::kZeroPad2));
    rest.remove_prefix(next.bytes);
  }
  return shown;
}

// The old line is erased before the new one is written: behind a full one the cursor still stands in the last column.
std::string redraw(const std::vector<ScreenLine>& before, const std::vector<ScreenLine>& now, bool colour) {
  const bool all = before.size() != now.size();
  std::string bytes = all ? "\x1b[0m\x1b[H\x1b[J" : "";
  for (size_t i = 0; i < now.size(); ++i) {
    if (!all && now[i] == before[i]) continue;
    const std::string style = style_of(now[i].style, colour);
    const bool is_bar = now[i].style == ScreenLine::Style::kChosen;  // else blanks at the end show nothing
    const size_t size = is_bar ? now[i].text.size() : now[i].text.find_last_not_of(' ') + 1;
    absl::StrAppend(&bytes, "\x1b[", i + 1, ";1H\x1b[K", style, now[i].text.substr(0, size),
                    style.empty() ? "" : "\x1b[0m");
  }
  return bytes;
}
}  // namespace rs
