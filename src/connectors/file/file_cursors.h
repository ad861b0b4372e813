// How far each file of an input with clocks has been handed out, and which one is next (T1). Each file has one reader,
// which gets the file with the lowest watermark first. This class does no I/O.
#pragma once
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "connectors/partitions.h"
#include "engine/source/source.h"

namespace rs {
// How many files a reader of an input with clocks keeps open. A compressed one holds up to 16 MiB of its text.
inline size_t open_files_of(const Graph& graph) { return graph.source.packed ? 4 : 32; }

class FileCursors {
 public:
  FileCursors(const Graph& graph, size_t readers);
  Status restore(std::span<const LoggedSource> records);

  // The file that the demand's reader continues with, or nothing if all of its files are finished.
  std::optional<uint32_t> choose(const Demand& demand);
  void advance(uint32_t file, uint64_t offset);  // REQUIRES: `file` was chosen last for its reader.
  void finish(uint32_t file);

  uint64_t offset(uint32_t file) const { return cursors_[file].offset; }
  bool is_finished(uint32_t file) const { return cursors_[file].finished; }
  bool all_finished() const { return unfinished_ == 0; }
  // True if only a little of the file should be read now, to learn its time. It may not be needed for a long while.
  bool is_probe(uint32_t file) const;

  std::string position();
  static bool is_complete(std::string_view position);
  void require_complete_position() { cycle_.require_complete(); }

 private:
  struct Cursor {
    uint64_t offset = 0;
    bool finished = false;
  };
  using Rank = std::tuple<int64_t, uint64_t, uint32_t>;  // Watermark, offset and file.
  struct Reader {
    std::set<Rank> queue;         // A rank may be out of date, but then it is too low.
    std::deque<uint32_t> recent;  // The files that it has open, the most recent one last.
    uint64_t turn_end = 0;        // It stays with the most recent file up to this offset.
  };
  void note_use(uint32_t file, Reader* reader) const;

  const Graph& graph_;
  std::vector<Cursor> cursors_;
  std::vector<Reader> readers_;
  size_t unfinished_ = 0;
  std::set<uint32_t> changed_;  // Since the last position.
  PositionCycle cycle_;
};
}  // namespace rs
