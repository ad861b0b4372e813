// Lines of a whole screen, and the bytes that bring them onto a terminal. Pure.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "io/terminal.h"

namespace rs {
struct ScreenLine {
  enum class Style { kPlain, kBold, kChosen, kWarning };
  std::string text;  // as wide as the screen, or less
  Style style = Style::kPlain;
  bool operator==(const ScreenLine&) const = default;
};

// The text in exactly so many columns: cut, or with blanks behind it. Control bytes become blanks.
std::string fitted(std::string_view text, size_t columns);
size_t columns_of_text(std::string_view text);  // East Asian characters take two, and combining marks none.
// Any bytes as UTF-8 that a terminal shows and does not obey. Control characters become escapes such as \t and \x1b.
std::string printable(std::string_view text);

// What makes `now` out of the lines that stand there; `before` of another number of lines: everything is drawn.
std::string redraw(const std::vector<ScreenLine>& before, const std::vector<ScreenLine>& now, bool colour);
}  // namespace rs
