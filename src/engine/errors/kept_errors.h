// The state of an operator on appended rows, together with the errors of its input and the lines that have failed on
// their way to it (design.md I1). Each payload is either the operator's own, or one of the entries below.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/aggregate.h"
#include "engine/errors/row_errors.h"
#include "engine/graph.h"

namespace rs {

constexpr uint64_t kMostFailedLineBytes = 16U << 20;  // For each aggregate and each view.

// A line as its source has read it. A chunk of the kind kFailedLines has a list of them.
struct FailedLine {
  uint64_t result = 0;  // In a chunk it is the place of a view, and in a state its id. Otherwise it is 0.
  uint32_t slot = 0;
  uint32_t file = 0;  // These two are those of Batch.
  std::string file_name = {};
  std::string text = {};  // With its line feed. It is empty if the row had no text, or was not kept.
};
template <class Fields>
void fields_of(FailedLine& line, Fields& f) {
  f(line.result, line.slot, line.file, line.file_name, line.text);
}

inline bool keeps_errors(const TaskSpec& task) {
  return task.error_handling == ErrorHandling::kByTask || task.error_handling == ErrorHandling::kLinesOnly;
}

class KeptErrors final : public AggregateState {
 public:
  struct FailedLines {
    std::vector<FailedLine> lines = {};
    uint64_t bytes = 0;
    bool is_complete = true;  // If it is not, none of them is kept.
  };

  // `inner` must outlive this. The lines of other results than `result_ids` are dropped. It may be null only if
  // nothing but fold() and the members of this class are used.
  KeptErrors(AggregateState* inner, std::vector<uint64_t> result_ids);
  explicit KeptErrors(std::unique_ptr<AggregateState> inner);  // It drops no lines.

  static std::string errors_entry(const RowErrors& added);
  static std::string line_entry(const FailedLine& line);
  static std::string repair_entry(uint64_t result);  // The lines of that result are forgotten.
  static bool is_own(std::string_view payload);
  // True if the payload begins with errors, which concern all keys of their task. Lines belong to the empty key.
  static bool begins_with_errors(std::string_view payload);

  RowErrors& errors() { return errors_; }
  const FailedLines& lines_of(uint64_t result) { return lines_[result]; }

  std::unique_ptr<AggregateState> copy_with(std::unique_ptr<AggregateState> copy_of_inner) const;
  // It takes the errors and the lines of its own results. `inner` is what its operator has taken over.
  void take_over(KeptErrors* former, AggregateState* inner);

  Status fold(std::string_view payload) override;
  StatusOr<bool> snapshot_step(const Groups& sink) override;
  void snapshot(const Groups& sink) const override;
  bool share_with(AggregateState* empty) override;
  size_t entry_bytes(std::string_view payload) const override;

  void finals(const Lines& sink) override { inner_->finals(sink); }
  void track_changes(bool on) override { inner_->track_changes(on); }
  void take_changed(const Lines& sink) override { inner_->take_changed(sink); }
  size_t keys() const override { return inner_->keys(); }
  uint64_t missing_numbers() const override { return inner_->missing_numbers(); }
  size_t bytes() const override { return inner_->bytes(); }
  StatusOr<bool> finals_step(const Lines& sink) override { return inner_->finals_step(sink); }
  StatusOr<bool> take_changed_step(const Lines& sink) override { return inner_->take_changed_step(sink); }
  Status restore_progress(const TimeProgress& progress) override;

 private:
  Status fold_entry(std::string_view body);
  void keep(FailedLine line);
  void put_own_entries(const Groups& sink) const;

  const std::unique_ptr<AggregateState> owned_;
  AggregateState* inner_;
  const std::vector<uint64_t> result_ids_;
  RowErrors errors_;
  std::map<uint64_t, FailedLines> lines_;
};

}  // namespace rs
