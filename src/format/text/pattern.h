// Patterns of `LC_ALL=C grep` and `sed -E`, read into RE2's spelling. What is not surely the same there is not
// read at all: back references, unusual repetitions, locale classes, escapes that differ between programs.
// A pattern that ignores the case of a letter outside ASCII matches UTF-8 characters; all others match bytes.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rs {
enum class Syntax { kFixed, kBasic, kExtended };

struct Pattern {
  std::string expression;       // for Regex: sets of bytes spelled out, without '\n', the case already folded
  bool is_literal = false;      // nothing but this string matches
  bool ignore_case = false;     // for `literal`
  std::string literal;          // is_literal: all of it; else a string that every match holds, "" if none is known
  bool nullable = false;        // may match the empty string
  bool anchored = false;        // looks at line ends: ^ $
  bool looks_around = false;    // looks at words: \b \B \< \>
  bool repeats_border = false;  // one of these inside of a repetition
  bool backslash_in_set = false;
};

// nullopt: only the program itself knows. `text` holds no '\n'. ascii_only: other letters keep their case.
std::optional<Pattern> parse_pattern(std::string_view text, Syntax syntax, bool ignore_case, bool ascii_only = false);

// True if `text` is UTF-8 and holds an upper or lower case letter outside ASCII.
bool has_unicode_case(std::string_view text);
// True if the expression is meant for Regex::Unit::kCharacters.
bool matches_characters(const Pattern& pattern);
constexpr char kNoWordCharacter[] = "[^\\pL\\p{Nd}_\\n]";
}  // namespace rs
