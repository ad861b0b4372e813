// Writes partitioned output to HyDFS. An epoch is one append to each of its files, with the epoch's number as the
// token. The epoch commits in the task's log once all of these have (E12). If it comes again after a crash, the files
// that already have its number are skipped.
#pragma once
#include <memory>

#include "connectors/connector.h"

namespace rs {
std::unique_ptr<Sink> open_partitioned_sink(const SinkContext& context);
}  // namespace rs
