// grep: keeps the lines that match.
#pragma once
#include <memory>
#include <vector>

#include "format/text/pattern.h"
#include "operators/option_fields.h"
#include "operators/verb.h"

namespace rs {
struct Grep {
  static constexpr StoredForm kForm = {.name = "grep", .tag = 3};
  static constexpr OperatorTraits kTraits = {.keeps_lines = true};
  std::vector<Pattern> patterns;  // a line matches if one of them does
  bool invert = false;
  bool word = false;  // -w
  bool line = false;  // -x; wins over -w
};
template <class Fields>
void fields_of(Grep& grep, Fields& f) {
  f(grep.patterns, grep.invert, grep.word, grep.line);
}

std::unique_ptr<Operator> make_grep(const Grep& grep);
bool can_make(const Grep& grep);  // False if the patterns together are too big.
}  // namespace rs
