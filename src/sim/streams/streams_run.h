// One seed of one workload of a stream on whole nodes (src/sim/stream_workloads/*.sim). Clients write and read while
// faults strike. When all is healed they finish, retention catches up, and the stream is removed without a trace.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "sim/outcome.h"
#include "sim/weather.h"

namespace rs::sim {
StatusOr<Weather> parse_streams_workload(const std::string& name, std::string_view text);
Outcome run_streams(const Weather& workload, uint64_t seed, const TraceLine& trace = nullptr);
}  // namespace rs::sim
