// When an input was written, as far as its job could tell at the first start. Times without a year get theirs from
// these dates, so they are stored with the plan and never change. All are Unix seconds, and zero means unknown.
#pragma once
#include <cstdint>
#include <vector>

namespace rs {
struct InputDates {
  std::vector<int64_t> files = {};  // For each file of a finite input, if its source dates them.
  int64_t first_start = 0;          // It dates any other input, and gives now() its value in a finite job.
};
}  // namespace rs
