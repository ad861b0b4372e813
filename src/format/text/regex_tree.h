// The structure of a regular expression in RE2's syntax, with its flags applied.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/text/character_set.h"

namespace rs {
struct RegexNode {
  enum class Kind { kSet, kGroup, kTextStart, kTextEnd, kLineStart, kLineEnd, kWordBorder, kNoWordBorder };
  using Sequence = std::vector<RegexNode>;
  static constexpr int kUnbounded = 1 << 30;

  Kind kind = Kind::kGroup;
  CharacterSet set = {};
  std::vector<std::string> properties = {};  // The Unicode classes that the set was written with, such as Lu.
  std::vector<Sequence> alternatives = {};
  bool captures = false;
  std::string name = {};
  int min = 1, max = 1;  // How often it is repeated.
  bool lazy = false;

  bool body_is_nullable() const;  // One repetition may match the empty text.
  bool is_nullable() const { return min == 0 || body_is_nullable(); }
};

// Returns a group. `expression` is valid for RE2. An error's message names the part that cannot be represented.
StatusOr<RegexNode> parse_regex(std::string_view expression, Regex::Unit unit);
}  // namespace rs
