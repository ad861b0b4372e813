// Lets the tasks of `lookup ... reload=` find new versions of their tables
// (docs/internals/design/joins.md#lookups-that-reload).
#pragma once
#include "connectors/storage_client.h"
#include "engine/graph.h"
#include "engine/task/transport.h"
#include "io/clock.h"
#include "io/file.h"

namespace rs {
// These must outlive the tasks, and are first used when those run.
struct TableWatchDeps {
  io::Clock* clock = nullptr;
  JobEvents* events = nullptr;       // It gets a note about each version that cannot be used.
  io::Directory* files = nullptr;    // Null on a cluster.
  StorageClient* storage = nullptr;  // Null elsewhere.
};

// Whoever runs a graph calls this before making its tasks. The stored form of the graph stays the same.
void watch_lookup_tables(const TableWatchDeps& deps, Graph* graph);

// True if a lookup of the graph follows the file of this name in HyDFS.
bool watches_stored_table(const Graph& graph, const std::string& name);
}  // namespace rs
