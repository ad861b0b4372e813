// The exact counterpart of StateStore::next_due(), which can be too early.
#pragma once
#include <cstdint>
#include <optional>

#include "base/status.h"
#include "engine/spill/state_store.h"

namespace rs {
// Returns the earliest due time of any key, or StateStore::kNeverDue. Every key keeps its value and its due time.
inline StatusOr<int64_t> earliest_due(StateStore* store) {
  const std::optional<StateStore::Entry> first = store->take_due(StateStore::kNeverDue - 1);
  const int64_t due = first ? first->due : StateStore::kNeverDue;
  if (first) store->put(first->key, first->value, due);
  RS_RETURN_IF_ERROR(store->make_room());
  return due;
}
}  // namespace rs
