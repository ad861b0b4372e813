// Aggregates that keep one value for each key: count, sum, avg, min, max; distinct keeps the keys alone.
#pragma once
#include <memory>

#include "engine/spill/spilling_state.h"
#include "operators/aggregate/aggregate.h"

namespace rs::aggregate {
std::unique_ptr<Combiner> make_key_combiner(const AggregateSpec& spec);
std::unique_ptr<SpillableState> make_key_state(const AggregateSpec& spec);
}  // namespace rs::aggregate
