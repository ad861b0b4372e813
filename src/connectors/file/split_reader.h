// Reads the lines of a split: those that start in its range. A file ends its last line (a missing '\n' is added);
// a line over the job's bound is an error with file and line, never cut.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "codecs/packed_file.h"
#include "connectors/multiline.h"
#include "engine/source/source.h"
#include "engine/task/chunk.h"
#include "io/file.h"

namespace rs {
// A file whose bytes are in memory already, so that a reader need not copy them.
class ResidentFile : public io::File {
 public:
  // Returns some of the bytes from `offset` on, or none. They stay valid while a split is being read.
  virtual std::string_view bytes_at(uint64_t offset) const = 0;
};

class SplitReader {
 public:
  enum class Kind {
    kWhole,   // files that stay as they are
    kPacked,  // so do these, and some are compressed: all that follows speaks of their text
  };
  SplitReader(const std::vector<InputFile>* files, io::Directory* directory, Kind kind = Kind::kWhole,
              size_t max_line_bytes = kDefaultLineLimitBytes, std::string_view multiline = {},
              std::string reading = {});
  void keep_open(size_t files) { most_open_ = files; }  // So many of the files that were read last. The default is 1.
  // Calls `lines` with blocks of complete lines, valid during the call.
  Status read(const Split& split, const std::function<Status(std::string_view lines)>& lines);
  uint64_t block_offset() const { return block_offset_; }  // of what `lines` is called with
  // A block of whole lines from `offset` on, at most up to `limit`: for inputs that are read as they come. Empty: no
  // whole line there yet, or a compressed file ends there. `at_end`: there is nothing behind `limit`, so the last line
  // may lack its '\n'.
  StatusOr<std::string_view> block(uint32_t file, uint64_t offset, uint64_t limit, bool at_end);
  std::string place(uint32_t file, uint64_t offset);  // path:line. Ends the reading: it needs the buffer
  // Before each commit: fails if the file is another one, shorter, or of the same size with another mtime.
  Status unchanged(uint32_t file);
  // Where a file that stays as it is ends; that of a compressed one is found only by reading.
  StatusOr<uint64_t> size(uint32_t file);
  static constexpr uint64_t kUnknown = UINT64_MAX;

 private:
  struct OpenFile {
    uint32_t index = 0;
    Packing packing = Packing::kNone;
    std::unique_ptr<io::File> text;
  };
  Status open(uint32_t file);
  bool is_packed() const { return open_.back().packing != Packing::kNone; }
  const std::string& name(uint32_t file) const { return (*files_)[file].path; }
  Status shorter(uint32_t file) const;
  StatusOr<size_t> fill(uint64_t offset, size_t at, size_t most);
  std::string_view resident(uint64_t offset, size_t bytes, bool is_last) const;
  Status too_long(uint32_t file, uint64_t offset);

  const std::vector<InputFile>* files_;
  io::Directory* directory_;
  const Kind kind_;
  const size_t max_line_bytes_;
  std::unique_ptr<const Multiline> multiline_;  // If it is set, each record is read as one line.
  std::string reading_;                         // See codecs/container_reading.h.
  uint64_t block_offset_ = 0;
  std::vector<OpenFile> open_;  // The one that is being read is last.
  size_t most_open_ = 1;
  bool counts_lines_ = false;  // place() needs the lines of the file, and not the records of its table.
  std::string buffer_;
};
}  // namespace rs
