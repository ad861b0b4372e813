#include "lifecycle/lineage.h"

#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"

namespace rs {
std::vector<uint64_t> lineages_of(const JobIdentity& job) {
  std::map<std::pair<uint32_t, uint32_t>, uint64_t> ends;  // Of each pipeline so far, by input and branch.
  const auto end_of = [&ends](uint32_t input, uint32_t branch) -> uint64_t& {
    return ends.try_emplace({input, branch}, input).first->second;
  };
  std::map<uint32_t, uint32_t> input_of_branch;
  std::vector<uint64_t> lineages;
  size_t merged_sources = 0;
  for (const StageIdentity& stage : job.stages) {
    RS_CHECK(stage.other_branch <= job.branches.size(), "a stage links a branch of its job");
    uint64_t& own = end_of(stage.input, stage.branch);
    if (stage.is_tee()) {
      end_of(input_of_branch[stage.other_branch] = stage.input, stage.other_branch) = own;
    } else if (stage.other_branch != 0) {
      const uint64_t other = end_of(input_of_branch[stage.other_branch], stage.other_branch);
      own = hash64(absl::StrCat(own, " ", other, " ", job.branches[stage.other_branch - 1]));
    } else if (stage.type() == VerbType::kJoin || stage.type() == VerbType::kUnion) {
      // An identity does not name the second input. It is known by its place among them, and nested ones have higher
      // numbers.
      std::string text = absl::StrCat(own, " ", ++merged_sources);
      for (const auto& [pipeline, end] : ends)
        if (pipeline.first > stage.input && pipeline.second == 0 && end != pipeline.first)
          absl::StrAppend(&text, " ", end);
      own = hash64(text);
    }
    lineages.push_back(own);
  }
  return lineages;
}
}  // namespace rs
