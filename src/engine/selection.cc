#include "engine/selection.h"

#include <algorithm>

namespace rs {
Batch Selection::of(const Batch& in) {
  if (!in.keyed) return {in.text, runs};
  keys_.clear();
  size_t key = 0;  // of the line at `from`
  auto selected = runs.begin();
  for (const Run& run : in.runs) {
    uint32_t from = run.begin;
    for (; selected != runs.end() && selected->begin < run.end; ++selected) {
      // Runs of different input runs are joined where they touch: then this one goes on in the next.
      const uint32_t begin = std::max(selected->begin, run.begin), end = std::min(selected->end, run.end);
      key += count_newlines(text_of(in, {from, begin}));
      const size_t lines = count_newlines(text_of(in, {begin, end}));
      RS_CHECK(key + lines <= in.keys.size(), "a keyed batch has a key for each line");
      keys_.insert(keys_.end(), in.keys.begin() + key, in.keys.begin() + key + lines);
      key += lines;
      from = end;
      if (selected->end > run.end) break;
    }
    key += count_newlines(text_of(in, {from, run.end}));
  }
  return {in.text, runs, true, keys_};
}
}  // namespace rs
