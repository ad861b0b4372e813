// The source of a shipper: a job that writes followed logs to a stream. It reports to the stream every second whether
// all lines of its logs have arrived there, so that readers can tell a quiet log from an outage (T5).
#pragma once
#include <memory>

#include "connectors/storage_client.h"
#include "engine/source.h"

namespace rs {
// `logs` is a sequential source that follows logs. `report` says where the reports go and whom they are from.
std::unique_ptr<Source> shipper_source(std::unique_ptr<Source> logs, storage::ReportShipper report,
                                       const SourceContext& context, StorageClient* client);

storage::Target output_stream(const SinkSpecPhysical& sink);  // REQUIRES: the sink is a resolved `stream:`.
}  // namespace rs
