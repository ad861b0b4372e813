// Writes partitioned output to a local directory: one file of lines for each partition.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "connectors/partitioned/partitioning.h"
#include "connectors/partitioned/placed_writer.h"
#include "io/file.h"

namespace rs {
class PartitionWriter final : public PlacedWriter {
 public:
  // Creates directories below `root` as it needs them.
  PartitionWriter(std::string root, const Partitioning& partitioning, io::Directory* directory);

  Status reserve(std::string_view bytes) override;
  std::string take_placement() override;
  Status restore(std::string_view placement) override;
  Status begin(std::string_view placement) override;
  Status write(std::string_view bytes) override;
  Status flush() override;
  Status sync() override;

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
  const bool is_packed_;  // Its bytes come from PartitionedLines::take_packed().
  PartitionedLines reserving_, writing_;
  Placement placement_;                           // Of the epoch that is being reserved.
  std::map<std::string, uint64_t> reserved_end_;  // Of the files whose reserved bytes are not all synced.
  std::map<std::string, uint64_t> written_end_;   // Of the files that were begun or written since the last sync.
  std::map<std::string, std::unique_ptr<io::File>> open_;
  std::set<std::string> unsynced_directories_;
};

// Whether any file of a partitioned output is below `root`.
bool has_partitions(const std::string& root, io::Directory* directory);
// Durably removes those files, and the directories that this leaves empty. All other files stay. With
// `only_named`, so do those below a directory without = in its name, which is another output's.
Status remove_partitions(const std::string& root, io::Directory* directory, bool only_named = false);
}  // namespace rs
