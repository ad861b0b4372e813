// Writes partitioned output to a local directory. To the sink task it is one sequence of bytes under the rules of E12a.
// What replaces the offset of an epoch is its *placement*: the range that the epoch takes in each of its files. The
// placement is durable before any of these bytes is written, so a replay writes the same bytes to the same places.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "connectors/partitioned/partitioning.h"
#include "io/file.h"

namespace rs {
class PartitionWriter {
 public:
  // Creates directories below `root` as it needs them.
  PartitionWriter(std::string root, const Partitioning& partitioning, io::Directory* directory);

  // Before an epoch is recorded, all of its bytes are passed to reserve(), and take_placement() goes into the record.
  Status reserve(std::string_view bytes);
  std::string take_placement();
  // Recovery passes the placements of the epochs that are not known to be synced, oldest first.
  Status restore(std::string_view placement);

  // Without begin(), each file is written from its start.
  Status begin(std::string_view placement);
  Status write(std::string_view bytes);
  Status flush();  // After the last bytes of an epoch.
  Status sync();   // Makes everything that was written durable, the names too.

  // Moves the files that were written without begin() to the same places below `root`, replacing what is there.
  Status move_to(const std::string& root);

 private:
  StatusOr<uint64_t> size_on_disk(const std::string& name);
  StatusOr<io::File*> open(const std::string& name);

  struct Range {
    uint64_t begin = 0, end = 0;
  };
  using Placement = std::map<std::string, Range>;
  static StatusOr<Placement> decode(std::string_view bytes);

  const std::string root_;
  io::Directory* const directory_;
  PartitionedLines reserving_, writing_;
  Placement placement_;                           // Of the epoch that is being reserved.
  std::map<std::string, uint64_t> reserved_end_;  // Of the files whose reserved bytes are not all synced.
  std::map<std::string, uint64_t> written_end_;   // Of the files that were begun or written since the last sync.
  std::map<std::string, std::unique_ptr<io::File>> open_;
  std::set<std::string> unsynced_directories_;
};

// Whether any file of a partitioned output is below `root`.
bool has_partitions(const std::string& root, io::Directory* directory);
// Durably removes those files, and the directories that this leaves empty. All other files stay.
Status remove_partitions(const std::string& root, io::Directory* directory);
}  // namespace rs
