// What the states of windows and of `expire` share: reading, stamping and snapshotting entries with intervals.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/aggregate.h"
#include "engine/task/chunk.h"
#include "engine/task/stateful_operator.h"
#include "operators/window/timed_entry.h"
#include "operators/window/timed_spec.h"

namespace rs::window {
class TimedState : public AggregateState {
 public:
  // Its operator emits the results, because they depend on the epoch's progress.
  void finals(const Lines& sink) final;
  void track_changes(bool /*on*/) final {}
  void take_changed(const Lines& sink) final;

  void snapshot(const Groups& sink) const final;  // It aborts if the disk fails, so only tests use it.
  StatusOr<bool> snapshot_step(const Groups& sink) final { return write_step(sink); }
  bool share_with(AggregateState* empty) final {
    auto& copy = dynamic_cast<TimedState&>(*empty);
    copy.missing_ = missing_;
    share_entries(&copy);
    return true;
  }
  uint64_t missing_numbers() const final { return missing_; }
  size_t entry_bytes(std::string_view payload) const final;

 protected:
  using Visit = std::function<void(const TimedEntry&)>;
  // Appends the entries of a payload to *entries, except for those that count missing numbers.
  Status read_payload(std::string_view payload, std::vector<TimedEntry>* entries);
  // Visits the next few MiB of entries. Returns true after the last one; the call after that starts again.
  virtual StatusOr<bool> scan_step(const Visit& visit) const = 0;
  virtual void share_entries(TimedState* empty) = 0;  // Of the same class. See share_with().

 private:
  StatusOr<bool> write_step(const Groups& sink) const;
  uint64_t missing_ = 0;
};

// A value in a StateStore is a list of entries without keys. This appends them to *entries, with the given key.
void read_stored_entries(std::string_view key, std::string_view value, std::vector<TimedEntry>* entries);

// Gives every entry of the chunks this interval. The combiner cannot, because an epoch gets its time when it closes.
Status stamp_chunks(Interval interval, std::vector<Chunk>* chunks);

// For Timing::Kind::kExpiry, and for the other kinds. The spec must outlive the results.
std::unique_ptr<AggregateState> make_expiring_state(const TimedSpec& spec, Scratch* scratch);
std::unique_ptr<StatefulOperator> make_expiring_operator(const TimedSpec& spec, const StatefulContext& context);
std::unique_ptr<AggregateState> make_window_state(const TimedSpec& spec, Scratch* scratch);
std::unique_ptr<StatefulOperator> make_window_operator(const TimedSpec& spec, const StatefulContext& context);
}  // namespace rs::window
