// The files of one snapshot (docs/internals/formats/snapshot.md).
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/fields.h"
#include "cli/snapshot/place.h"
#include "embedded/run_snapshot.h"
#include "lifecycle/log_copy.h"

namespace rs {
constexpr const char* kManifestName = "snapshot.json";

struct SnapshotFile {  // A program, or a file that programs need.
  std::string path;    // As the job names it.
  std::string name;    // In the snapshot.
  bool executable = false;
};

// A stream or a followed file that the job had read. If it has another id later, the positions mean nothing there.
struct InputId {
  storage::Target target;
  size_t input = 0;
};

// The start of an input file, by which it is recognized at another place.
struct InputHead {
  uint64_t input = 0, bytes = 0;
  std::string checksum;
  auto operator<=>(const InputHead&) const = default;
};

struct Snapshot : RunSnapshot {
  std::string text;                            // The job.
  std::string label;                           // Which job or state it was taken of, for people.
  std::string taken;                           // The time.
  std::map<std::string, std::string> options;  // Those of `run` and `submit`, by their long names.
  std::vector<std::string> variables;          // The names that were given with --env.
  std::string requirements;
  std::vector<SnapshotFile> files;
  std::vector<InputId> input_ids;
  std::vector<InputHead> heads;
  bool was_stopped = false;
  bool is_exact = false;                         // The outputs ended with the snapshot's epoch when they were measured.
  std::vector<std::optional<uint64_t>> outputs;  // The results of measure_outputs().
};

std::string checksum_text(std::string_view bytes);  // Returns their XXH3 as 16 hexadecimal digits.

// Writes the files of a snapshot, and removes them again unless it is completed.
class SnapshotWriter final : public PartWriter {
 public:
  explicit SnapshotWriter(SnapshotPlace* place) : place_(*place) {}
  ~SnapshotWriter() override;
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;

  StatusOr<std::string> add(const std::string& stem, const std::string& bytes) override;
  Status remove(const std::string& name) override;
  void clear();  // Removes all files so far.
  // Writes the remaining files except for the manifest, and opens the snapshot from its place as a restore would.
  StatusOr<Snapshot> seal(const Snapshot& snapshot, io::Directory* directory);
  Status complete();  // Writes the manifest. REQUIRES: seal() has succeeded.
  uint64_t bytes() const;

 private:
  Status put(const std::string& name, const std::string& bytes);

  SnapshotPlace& place_;
  Json contents_ = Json::object();
  std::string manifest_;
  uint64_t added_ = 0;
  bool is_complete_ = false;
};

// Opens the snapshot at this place, or the newest of a series there. Every file must be present, and Snapshot::read
// verifies those that are not read yet. Errors: kBadSnapshot, kNoInput.
StatusOr<Snapshot> open_snapshot(const std::string& where, io::Directory* directory);

// The name of a snapshot in a series. Names sort by time, and end with `series`.
std::string series_member_name(int64_t wall_ns, const std::string& series);
// Deletes all of the series that is older than its newest `keep` complete snapshots.
Status prune_series(SnapshotPlace* place, const std::string& series, uint64_t keep);
}  // namespace rs
