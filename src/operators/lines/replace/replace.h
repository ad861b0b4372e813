// replace: substitutes a text, or with -E the matches of a pattern.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "format/text/pattern.h"
#include "operators/option_fields.h"
#include "operators/verb.h"

namespace rs {
struct Replace {
  static constexpr StoredForm kForm = {.name = "replace", .tag = 4};
  static constexpr OperatorTraits kTraits = {};
  std::string from, to;  // Neither holds '\n', and `from` is not empty.
};
template <class Fields>
void fields_of(Replace& replace, Fields& f) {
  f(replace.from, replace.to);
}

struct ReplacePattern {
  static constexpr StoredForm kForm = {.name = "replace-pattern", .tag = 5};
  static constexpr OperatorTraits kTraits = {};
  Pattern pattern;
  std::vector<std::string> parts;  // literal texts; between two of them stands the match
};
template <class Fields>
void fields_of(ReplacePattern& replace, Fields& f) {
  f(replace.pattern, replace.parts);
}

std::unique_ptr<Operator> make_replace(const Replace& replace);
std::unique_ptr<Operator> make_replace_pattern(const ReplacePattern& replace);
VerbPtr replace_verb(Replace replace);
}  // namespace rs
