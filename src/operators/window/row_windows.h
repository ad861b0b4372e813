// Windows that hold a fixed number of rows of their key (Timing::Kind::kRows).
//
// A row's window depends on how many rows precede it, so nothing is combined before the shuffle. Each row is one entry,
// whose interval is its time. Its parts follow a text whose bytes order the rows of that time.
#pragma once
#include <memory>

#include "engine/aggregate.h"
#include "engine/task/stateful_operator.h"
#include "operators/window/timed_spec.h"

namespace rs::window {
// The spec must outlive the results.
std::unique_ptr<Combiner> make_row_window_combiner(const TimedSpec& spec);
std::unique_ptr<AggregateState> make_row_window_state(const TimedSpec& spec);
std::unique_ptr<StatefulOperator> make_row_window_operator(const TimedSpec& spec, const StatefulContext& context);
}  // namespace rs::window
