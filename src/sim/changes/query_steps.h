// The steps of which random jobs on changing rows are made. Each has its verbs, and a model that computes its result
// from scratch by brute force. All steps take and give the columns k, v and t, so any can follow any other.
#pragma once
#include <cstdint>
#include <span>
#include <string_view>

#include "sim/changes/change_log.h"

namespace rs::sim {
struct QueryStep {
  enum Trait : uint32_t {
    kNeedsWeights = 1,    // On rows that only append, it would depend on their order or on a watermark.
    kGivesWeights = 2,    // Its result has weights even if its input has none.
    kNoticesMissing = 4,  // It must stop the job if a row of a new key is deleted (R4).
    kUniqueKey = 8,       // No two rows of its result have the same k.
    kCostly = 16,         // The model or the result is too large for thousands of rows.
    // The steps with these traits come only first, and only where the job asks for them.
    kNeedsVersions = 32,  // It fails if it pairs rows of different versions (ChangeLogOptions::has_batches).
    kClosesWindows = 64,  // It takes only rows that append, and emits a window once that has closed.
  };
  // TASKS stands for a number of tasks, OTHER for the second source, and NAME for the name of a result.
  std::string_view verbs;
  ModelRows (*model)(const ModelRows& rows, const ModelRows& other);
  uint32_t traits = 0;

  bool has(Trait trait) const { return (traits & trait) != 0; }
  bool reads_other() const { return verbs.find("OTHER") != std::string_view::npos; }
};

std::span<const QueryStep> query_steps();
std::span<const QueryStep> chained_joins();  // They join three inputs, and are not among query_steps().
const QueryStep& failing_step();             // Nor is this. Its model drops the rows that it fails for.
constexpr std::string_view kLookupPath = "/in/names.csv", kLookupText = "k,w\n0,10\n1,11\n";  // One step reads it.
}  // namespace rs::sim
