// The path of a sink that is partitioned by columns or by time, such as out/{day}/ or out/dt={ts:%Y-%m}/{country}/.
#pragma once
#include <string>
#include <string_view>

#include "operators/planning/row_builder.h"
#include "plan/job.h"

namespace rs {
std::string zone_of_window(const StageSpec& window);  // The value of its zone=, or the empty text.

// Only a path that ends in a slash is partitioned. In the name of a single file, braces are ordinary characters.
bool is_partitioned_path(std::string_view path);
// If sink->path is partitioned, moves everything after its fixed directory to sink->partitions. Errors: kBadSink.
Status split_partitions(SinkAddress* sink);
Status split_directory(SinkAddress* sink);  // The same for a local directory without braces, which has one partition.
std::string typed_path(const SinkAddress& sink);  // Puts the two together again.

// Adds the step that computes the partition of each row, as "/2026-03-01/NO/". A CSV sink writes it as a first column.
StatusOr<RowColumn> plan_partition(const JobSpec& job, RowBuilder* rows);
// For other sinks: returns the slot of `line` with its partition before it.
rows::Slot with_partition(const RowColumn& partition, rows::Slot line, RowBuilder* rows);
// The value of SinkSpecPhysical::partitioning. `header` is that of a CSV sink.
std::string partitioning_of(const JobSpec& job, std::string header);
}  // namespace rs
