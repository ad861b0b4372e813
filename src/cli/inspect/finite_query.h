// A preview treats each source as finite. Its query then compiles as it would over files, so it can sort, and its
// result is final. Pure.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "plan/job.h"

namespace rs {
// Makes each endless source of the job finite, also those that its stages `sql` name. Returns false if there is none.
bool end_sources(JobSpec* job);

// A script whose endless sources have been replaced by finite ones.
class FiniteScript {
 public:
  explicit FiniteScript(std::string_view script);

  const std::string& text() const { return text_; }
  bool was_endless() const { return !edits_.empty(); }
  // Returns the offset in the original script. One within a replaced string becomes the beginning of that.
  size_t original_offset(size_t offset) const;

 private:
  struct Edit {
    size_t begin = 0, end = 0;  // In text_.
    size_t original_begin = 0, original_end = 0;
  };
  std::string text_;
  std::vector<Edit> edits_;
};
}  // namespace rs
