// The source of a shipper: a job that writes live input to a stream. It reports to the stream every second whether all
// of its input has arrived there, so that readers can tell a quiet log from an outage (T5). It also announces each new
// partition before it reads on, so that readers wait for that partition's first lines (T7).
#pragma once
#include <memory>

#include "connectors/storage_client.h"
#include "engine/metrics.h"
#include "engine/source/source.h"
#include "engine/time/time_paths.h"

namespace rs {
// What a shipper's source and a sink with a backlog know of each other, from their two threads (I5). The source then
// reads on while the cluster is away, and the sink waits for its announcements instead.
struct ShippedBacklog {
  Counter is_announced;  // The stream knows all partitions that the source has found.
  Counter delivered;     // See SinkStore::note_backlog().
  Counter after_logged;  // The same, plus one. It is zero until the sink has recovered.
};

// True if the job is a shipper, or a finite job with several partitions, which announces them in the same way.
bool reports_to_streams(const Graph& graph, const SourceTraits& source);

// `logs` is the source of the pacer. `report` says where the reports go and whom they are from. `paths` are those to
// the sink. `backlog` is null unless that keeps one.
std::unique_ptr<Source> shipper_source(std::unique_ptr<Source> logs, storage::ReportShipper report,
                                       const SourceContext& context, StorageClient* client, PartitionPaths paths = {},
                                       ShippedBacklog* backlog = nullptr);
}  // namespace rs
