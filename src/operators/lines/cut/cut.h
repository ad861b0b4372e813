// cut: keeps bytes or fields of each line.
#pragma once
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "operators/verb.h"

namespace rs {
struct Cut {
  static constexpr StoredForm kForm = {.name = "cut", .tag = 6};
  static constexpr OperatorTraits kTraits = {};
  std::vector<std::pair<uint32_t, uint32_t>> ranges;  // 1-based, both ends included, ascending, not touching
  bool fields = false;                                // else bytes
  char delimiter = '\t';
  bool only_delimited = false;  // -s
};
template <class Fields>
void fields_of(Cut& cut, Fields& f) {
  f(cut.ranges, cut.fields, cut.delimiter, cut.only_delimited);
}

std::unique_ptr<Operator> make_cut(const Cut& cut);
}  // namespace rs
