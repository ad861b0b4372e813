// Sorted files in memory, for tests and the simulator. A commit copies the content. All objects belong to one thread.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "io/sorted_file.h"

namespace rs::io {
// The counterpart of a directory of LMDB files. It must outlive the files that it creates.
class MemorySortedFiles final : public SortedFileReader {
 public:
  using Content = std::map<std::string, std::string, std::less<>>;

  std::unique_ptr<SortedFile> create(uint64_t incarnation);
  static std::unique_ptr<SortedFile> create_private();  // It has no readers.
  StatusOr<std::unique_ptr<SortedEntries>> snapshot() override;

 private:
  class File;
  // Snapshots share a version, and may outlive its file.
  std::shared_ptr<const Content> published_;
  uint64_t incarnation_ = 0;  // Of the writer that has published last.
};
}  // namespace rs::io
