// Timed verbs keep their state as the written parts of accumulators. This merges such parts, one group at a time.
#pragma once
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/spill/run_set.h"
#include "operators/aggregate/stats/results.h"
#include "operators/aggregate/stats/value_records.h"
#include "operators/window/timed_spec.h"

namespace rs::window {
// Appends the accumulators of the inner verb to *to.
std::unique_ptr<stats::GroupResults> make_timed_results(const TimedSpec& spec, stats::Accumulators* to);

class GroupMerger {
 public:
  // With a Scratch, the values of a large group move to disk. It then gives its parts only by visit_parts().
  explicit GroupMerger(const TimedSpec& spec, Scratch* scratch = nullptr);

  void begin();  // Starts an empty group.
  Status merge(std::string_view parts);
  bool is_large(const Scratch* scratch) const;  // The group takes more memory than one group should.
  // These results are valid until the next call of a method.
  std::span<const std::string_view> parts();  // The merged state, in one or more pieces of bounded size.
  using Visit = std::function<Status(std::string_view parts)>;
  Status visit_parts(const Visit& visit);
  bool has_spilled() const { return !runs_.empty(); }
  StatusOr<std::span<const std::string_view>> rows(std::string_view key);
  std::string_view input_order() const { return results_->input_order(group_); }

 private:
  void start_batch();
  Status spill();

  Scratch* scratch_ = nullptr;  // It is null unless an aggregate keeps values.
  spill::RunSet runs_;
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
