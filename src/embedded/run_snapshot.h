// Begins the state of a `rainstorm run` from a snapshot (docs/internals/design/updates.md#snapshots-of-jobs).
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "embedded/run_site.h"
#include "embedded/state_folder.h"
#include "engine/log/log.h"
#include "engine/spill/scratch.h"
#include "io/memory_directory.h"
#include "lifecycle/restored_job.h"

namespace rs {
struct RunSnapshot {
  std::string id;
  RestoredJob job;
  std::optional<StateJob> state = {};              // Its record, if the snapshot was taken of a state.
  std::map<std::string, std::string> tables = {};  // Those of its lookups, by their pins.
  std::function<StatusOr<std::string>(const std::string& name)> read = nullptr;  // It verifies the file.

  // Gives each lookup the snapshot's table, and each live source the columns that its state has recorded. Fails with
  // `unread` if a lookup is left without any.
  Status restore_tables(const Status& unread, const std::function<void(const std::string&)>& warn, JobSpec* spec) const;
};

// *record has the inputs of `job` as they are now, and gets those that the snapshot's positions refer to.
Status continue_inputs(const RunSnapshot& snapshot, const JobSpec& job, const JobIdentity& identity,
                       io::Directory* directory, StateJob* record);

struct SnapshotStart {
  const RunSnapshot& snapshot;
  const Graph& graph;
  const std::vector<std::optional<uint32_t>>& origins;  // See continue_stages().
  ScratchOptions scratch;
};
// Writes the logs of `start.graph` into the state's empty journal, and returns their layout. A local output that exists
// is continued at its end.
StatusOr<uint32_t> write_restored_logs(const SnapshotStart& start, const std::string& folder, io::Directory* directory);

Status stop_run(const std::string& folder);  // Sends SIGTERM to the run that has locked this state.
// Opens the journal of a state that the caller has locked. `use` gets its logs, and an incarnation above all that have
// written them.
Status with_state_logs(const std::string& folder, uint32_t layout, const Graph& graph,
                       const std::function<Status(LogStore*, Incarnation)>& use);
// Fails if the file exists.
Status create_restored_file(const std::string& path, std::string_view bytes, bool executable);

// Fails unless this run may continue a state that exists.
Status check_continues_state(const RunOptions& options, StateFolder* state, io::Directory* directory);
}  // namespace rs
