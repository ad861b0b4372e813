// `rainstorm snapshot` (docs/operating/snapshots.md).
#pragma once
#include <functional>
#include <map>
#include <string>

#include "cli/client/api_client.h"
#include "cli/snapshot/snapshot.h"
#include "plan/sample/cluster_table.h"

namespace rs {
StatusOr<int> run_snapshot(const ClientCommand& command, const Console& console, ApiClient* client);

struct SnapshotOrder {
  const ClientCommand& command;
  const Console& console;
  ApiClient* client;
  SnapshotWriter* writer;
  StorageCall cluster;  // It chooses a node when it is first called.
  std::function<void(const std::string&)> note;
  std::string taken;  // The time.
};
// Each fills in *snapshot, writes all its files except for the manifest, and verifies them.
Status copy_cluster_job(const SnapshotOrder& order, const std::string& job, Snapshot* snapshot);     // cluster_job.cc
Status copy_local_state(const SnapshotOrder& order, const std::string& folder, Snapshot* snapshot);  // local_state.cc

// Their last step: writes the description of the job, and reads all files back.
Status seal_snapshot(const SnapshotOrder& order, Snapshot* snapshot);
// Adds the advice on how to continue a job that has been stopped for a snapshot that then failed.
Status with_stopped_job(const Status& failure, const std::string& how);

// The options that give a job the limits of this graph.
std::map<std::string, std::string> options_of_graph(const Graph& graph, bool emits_changes);

// Sets what identifies the inputs of snapshot->job.graph, or refuses a source whose past the server does not keep.
struct JobEnds;
Status describe_inputs(const JobEnds& ends, const SnapshotOrder& order, Snapshot* snapshot);
// The outputs of a job that was stopped for an earlier snapshot may hold the rows of its successor.
Status stopped_before(const std::string& command);
}  // namespace rs
