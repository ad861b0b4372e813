// What the compiler of SQL needs to know about a source before its job exists: its table, and roughly its size. The
// table is the one that a first start of the job would find. No row is consumed, and no header is waited for.
#pragma once
#include <cstdint>

#include "embedded/run.h"
#include "format/column_statistics.h"
#include "io/file.h"
#include "plan/sample/cluster_table.h"

namespace rs {
struct InputSize {
  uint64_t bytes = 0, rows = 0;  // Estimates. Zero means unknown, as for a source that never ends.
  TableStatistics columns = {};
};

struct InspectionDeps {
  io::Directory* files = nullptr;
  ConnectCluster connect = nullptr;  // Needed if the source lies in a cluster.
  RunWatch watch = {};               // It is told when the cluster does not respond.
};

// Sets the table of one input of *job. It stays unset for a pipe, and for a live table whose header has not arrived.
// Errors: those with which `rainstorm run` would refuse the source.
StatusOr<InputSize> inspect_input(size_t input, const InspectionDeps& deps, JobSpec* job);

// Returns zeros if the size cannot be found out. A generated source needs no `call`.
InputSize size_in_cluster(const SourceSpec& source, const StorageCall& call);
}  // namespace rs
