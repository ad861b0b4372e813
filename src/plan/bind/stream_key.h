// Finds the key by which a sink distributes its rows over the partitions of a stream (S9).
#pragma once
#include <string>

#include "plan/bind/sink_table.h"

namespace rs {
// Returns SinkLayout::stream_key. The key is that of key=, or else that of the rows. Errors: kNoColumn,
// kStreamPartitions.
StatusOr<std::string> plan_stream_key(const Edge& edge, const SinkSpec& sink, const RowBuilder& rows);

// Refuses an update after which the rows of a key would go to another partition.
Status check_same_stream_keys(const Graph& before, const JobSpec& after);
}  // namespace rs
