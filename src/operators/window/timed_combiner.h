// Aggregates rows by key and pane, or by key and part of a session, before the shuffle.
#pragma once
#include <memory>

#include "engine/aggregate.h"
#include "operators/window/timed_spec.h"

namespace rs::window {
// Without TimedSpec::time, the intervals of its entries are zero. The spec must outlive the combiner.
std::unique_ptr<Combiner> make_timed_combiner(const TimedSpec& spec);
}  // namespace rs::window
