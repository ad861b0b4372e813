// Translates RE2's syntax into that of java.util.regex, which Spark uses. The two differ in classes, anchors and case
// folding, so RE2 itself is asked which characters each class matches.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/text/regex.h"

namespace rs {
struct JavaRegexOptions {
  // With kBytes, Java must see the text decoded as ISO-8859-1.
  Regex::Unit unit = Regex::Unit::kCharacters;
  // It matters where the match and its groups are. Groups keep their numbers, and lose their names.
  bool keeps_groups = false;
  // The text contains no LF, which allows a shorter spelling.
  bool one_line = false;
  // No class matches U+FFFD, which is what Java sees in place of bytes that are not UTF-8.
  bool skips_invalid = false;
};

struct JavaGroup {
  std::string name;
  bool is_optional = false;  // A match may leave it out. Spark then returns an empty text for it.
  bool nullable = false;     // It may be empty.
};

struct JavaRegex {
  std::string pattern;            // It can stand between the quotes of a raw string of Python.
  std::vector<JavaGroup> groups;  // The first is group 1.
  bool nullable = false;          // A match may be empty.
  bool is_anchored = false;       // A match begins at the start of the text.
  bool is_ascii = true;           // A match consists of ASCII characters.
  bool is_longest = false;        // Java's match is known to be the longest one, as POSIX requires.
  bool is_fast = false;           // Java needs little backtracking, and no stack in proportion to the text.
  bool needs_view = false;        // Of kBytes: unless this is set, a search in the text as UTF-8 has the same answer.

  std::string code() const { return "r\"" + pattern + "\""; }
};

// `expression` has RE2's default flags; a caller with other options puts them in front, as in (?is). The class Regex
// has (?m). An error's message names what has no translation.
StatusOr<JavaRegex> java_regex(std::string_view expression, const JavaRegexOptions& options = {});

// Escapes literal text for the replacement of a match. After a reference to a group, a digit needs an escape too.
std::string java_replacement_text(std::string_view text, bool follows_group);
}  // namespace rs
