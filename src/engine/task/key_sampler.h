// Finds the most frequent key in the recent input of a task. It samples one key for each millisecond that the task has
// been busy, so an idle task pays nothing and a busy one a small, fixed share of its time.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/graph.h"
#include "engine/symptom_metrics.h"
#include "engine/task/chunk.h"

namespace rs {
constexpr size_t kMaxShownKeyBytes = 80;  // A longer key is reported as a prefix, followed by "...".

// The values of a join's key (docs/internals/formats/payload.md), separated by ", ". A key that is cut short yields a
// prefix.
std::string join_key_text(std::string_view key);

class KeySampler {
 public:
  // The graph and the gauge must outlive the sampler.
  KeySampler(const Graph& graph, TaskId task, SymptomGauge* gauge) : graph_(graph), task_(task), gauge_(*gauge) {}
  // `busy_ns` is the task's total so far. Chunks without keys, and those that a combiner has added up, are ignored.
  void observe(const Chunk& chunk, uint64_t busy_ns);

 private:
  struct Sample {
    uint64_t hash = 0;
    std::string prefix;  // It is longer than kMaxShownKeyBytes if the key is.
  };
  bool receives_single_rows();
  uint64_t sample(const Chunk& chunk);  // Returns the number of keys taken.
  void keep(std::string_view key);
  void publish();

  const Graph& graph_;
  const TaskId task_;
  SymptomGauge& gauge_;
  std::optional<bool> single_rows_;  // Whether each of its entries is one row.
  std::vector<Sample> samples_;      // A ring of the latest ones.
  uint64_t taken_ = 0;
  uint64_t spent_ns_ = 0;  // The part of the busy time that samples have used up.
};
}  // namespace rs
