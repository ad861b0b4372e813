// Timed verbs keep their state as the written parts of accumulators. This merges such parts, one group at a time.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "operators/stats/results.h"
#include "operators/window/timed_spec.h"

namespace rs::window {
// Appends the accumulators of the inner verb to *to.
std::unique_ptr<stats::GroupResults> make_timed_results(const TimedSpec& spec, stats::Accumulators* to);

class GroupMerger {
 public:
  explicit GroupMerger(const TimedSpec& spec) : results_(make_timed_results(spec, &accumulators_)) {}

  void begin();  // Starts an empty group.
  Status merge(std::string_view parts);
  // These results are valid until the next call of a method.
  std::span<const std::string_view> parts();  // The merged state, in one or more pieces of bounded size.
  StatusOr<std::span<const std::string_view>> rows(std::string_view key);
  std::string_view input_order() const { return results_->input_order(group_); }

 private:
  stats::Accumulators accumulators_;
  const std::unique_ptr<stats::GroupResults> results_;
  // Groups are allocated and cleared in batches, which spares virtual calls.
  stats::GroupId group_ = 0, groups_ = 0;
  size_t merged_bytes_ = 0;
  stats::PartWriter writer_;
  std::string entries_;
  std::vector<std::string_view> views_;
};
}  // namespace rs::window
