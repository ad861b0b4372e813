// The bases of states that have no results of their own, because their operator emits the rows.
#pragma once
#include "base/check.h"
#include "engine/aggregate.h"
#include "engine/log/entries.h"

namespace rs::aggregate {
// Each of its entries is a key and a body, both with their lengths.
class PassiveState : public AggregateState {
 public:
  void finals(const Lines&) final {}
  void track_changes(bool) final {}
  void take_changed(const Lines&) final {}
  size_t entry_bytes(std::string_view payload) const final { return sized_entry_bytes(payload); }
};

// Its entries may be on disk, so it visits them only in steps.
class SteppedState : public PassiveState {
 public:
  void snapshot(const Groups& sink) const final {
    StatusOr<bool> done = false;
    while (done.ok() && !*done) done = visit_step(sink);
    RS_CHECK(done.ok(), "only a state in memory is visited in one step");
  }
  StatusOr<bool> snapshot_step(const Groups& sink) final { return visit_step(sink); }

 private:
  virtual StatusOr<bool> visit_step(const Groups& sink) const = 0;  // See AggregateState::snapshot_step().
};
}  // namespace rs::aggregate
