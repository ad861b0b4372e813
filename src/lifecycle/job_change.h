// Compares a job that has state with the job that is to replace it (docs/internals/design/updates.md#updates).
// `rainstorm update` and `run --update` share these rules. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "engine/graph.h"
#include "plan/stored/identity.h"

namespace rs {
struct ComparedJob {
  const JobIdentity& identity;
  const Graph& graph;  // Planned from the same stages, in one segment.
};

struct JobChange {
  std::vector<std::string> lines;  // What changes, for people. Empty if the two versions do the same.
  // For each new stage, the old stage that it continues.
  std::vector<std::optional<size_t>> stages;
  // For each new group of tasks, the old group whose logs or output it takes over. Groups without state have none.
  std::vector<std::optional<uint32_t>> groups;

  // Only continue_job() sets the following members (rebuild.h).
  std::vector<std::optional<uint32_t>> inputs = {};  // For each new input, the old one that it continues.
  bool rebuilds = false;                             // The states were matched by their fingerprints, and no stage was.
  std::vector<uint32_t> filled = {};                 // The new groups for which a fill writes a log (fill.h).
  std::vector<uint32_t> read_groups = {};            // The old groups whose rows it reads for them.
  std::vector<std::string> warnings = {};            // A result will differ from that of a job that starts over.
  std::set<size_t> replayed = {};                    // The new inputs that are read again.
  bool changes_views = false;                        // Their definitions differ.
  bool reads_history = false;  // New results get the earlier rows of a log after the change has taken effect.
  std::vector<std::string> backfilled_views = {};  // The views among those. It is empty if an input is replayed.
  std::vector<std::string> notices = {};           // Those of `lines` that say how far back a backfill reaches (V8).
};

// Fails with kUpdateRefused, which names the difference, if the positions or the state would lose their meaning.
StatusOr<JobChange> compare_jobs(const ComparedJob& before, const ComparedJob& after);
// The part of compare_jobs() that needs no plans: the sources and the last sink must be the same.
Status check_same_ends(const JobIdentity& before, const JobIdentity& after);
// True if the two have the same ends, branches and stages, whatever their numbers of tasks and their limits are.
bool has_same_work(const ComparedJob& before, const ComparedJob& after);

// For each stage, the number of tasks that run it.
std::vector<uint32_t> stage_sizes(const Graph& graph);
std::vector<std::string> stage_texts(const Graph& graph);  // In the order of the job.

// Returns the old graph with its one changed program replaced, or with `cat` in place of its one removed program. That
// graph treats each line exactly as the new job does, so it can finish the recorded epochs on which the old program
// fails. Returns nothing if the stages differ in any other way.
std::optional<Graph> with_replaced_program(const ComparedJob& before, const ComparedJob& after);
// Returns the old graph, in which the programs of the branches that `after` removes drop all lines. A failing branch
// can then be removed. Returns nothing if there is no such program.
std::optional<Graph> without_removed_programs(const ComparedJob& before, const ComparedJob& after);
}  // namespace rs
