// Some lines of a batch, without a copy of them.
#pragma once
#include <string_view>
#include <vector>

#include "base/check.h"
#include "engine/batch.h"
#include "format/text/scan.h"

namespace rs {
inline std::string_view text_of(const Batch& batch, Run run) {
  return batch.text.substr(run.begin, run.end - run.begin);
}
inline void add_run(Run run, std::vector<Run>* runs) {  // behind the others; joined to the last if they touch
  if (!runs->empty() && runs->back().end == run.begin)
    runs->back().end = run.end;
  else
    runs->push_back(run);
}

// The part of a batch that `runs` selects, with the keys of its lines.
class Selection {
 public:
  std::vector<Run> runs;      // lines of the batch, ascending
  Batch of(const Batch& in);  // borrowed: until the next call

  // Selects the lines for which keeps(line) is true; answers whether that is all of them.
  template <class F>
  bool keep(const Batch& in, F&& keeps) {
    runs.clear();
    bool all = true;
    for (const Run& run : in.runs) {
      uint32_t at = run.begin;
      for_each_line(text_of(in, run), [&](std::string_view line) {
        const uint32_t end = at + static_cast<uint32_t>(line.size()) + 1;
        const bool kept = keeps(line);
        if (kept) add_run({at, end}, &runs);
        all &= kept;
        at = end;
      });
      RS_CHECK(at == run.end, "a run is whole lines");
    }
    return all;
  }

 private:
  std::vector<std::string_view> keys_;
};
}  // namespace rs
