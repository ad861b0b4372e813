// Decides which stored clocks the stages of an updated job continue (T8).
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "engine/graph.h"

namespace rs {
// Lets each clock task continue the one that fed the same stage. `origins` has the former group of each other group.
void match_clock_tasks(const Graph& before, const Graph& after, std::vector<std::optional<uint32_t>>* origins);

// True unless this group of `after` continues one whose watermark came from other stages. The watermark of another
// stage may be lower, so that rows would reach windows which have closed. `origins` is JobChange::groups.
bool keeps_time_senders(const Graph& before, const Graph& after, const std::vector<std::optional<uint32_t>>& origins,
                        uint32_t group);

// Sets OutputSpec::clock_set in *after. A stage that continues another keeps that one's clocks. A new stage gets a set
// that no earlier layout had, because the log of a source may still hold the clocks of a stage that was removed.
// `layout` is the number of the layout of `before`.
void continue_clocks(const Graph& before, const std::vector<std::optional<uint32_t>>& origins, uint32_t layout,
                     Graph* after);
}  // namespace rs
