#include "engine/aggregate.h"

#include "engine/log/entries.h"

namespace rs {
size_t Combiner::entry_bytes(std::string_view payload) const { return aggregate::entry_bytes(payload); }

StatusOr<bool> AggregateState::finals_step(const Lines& sink) {
  finals(sink);
  return true;
}

StatusOr<bool> AggregateState::take_changed_step(const Lines& sink) {
  take_changed(sink);
  return true;
}

StatusOr<bool> AggregateState::snapshot_step(const Groups& sink) {
  snapshot(sink);
  return true;
}

size_t AggregateState::entry_bytes(std::string_view payload) const { return aggregate::entry_bytes(payload); }

size_t AggregateState::first_entries(std::string_view payload, size_t most) const {
  return aggregate::first_entries(payload, most, [this](std::string_view rest) { return entry_bytes(rest); }).bytes;
}
}  // namespace rs
