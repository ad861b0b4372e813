// What a run finds where it starts: its inputs, its output, the other files that it is told to write. Looks and
// refuses; nothing is taken, written or removed.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "connectors/file/inputs.h"
#include "embedded/run.h"
#include "engine/graph.h"

namespace rs {
class RunSite {
 public:
  RunSite(const RunOptions& options, io::Directory* directory) : options_(options), directory_(*directory) {}
  Status look();
  void look_again();                                       // at what may have come until the locks were taken
  Status check_quarantine(const std::string& path) const;  // can it hold refused lines?
  std::string absolute(const std::string& path) const;
  // True if the output is a regular file of this machine.
  bool replaces_file() const { return job.sink.is_local_file() && !sink_is_stream; }
  LogFinder log_finder(size_t input) const;  // Null unless that input follows a pattern.

  // Filled by look(); who removes an output notes it here.
  JobSpec job;  // the output's path is absolute, and what stands in pattern files is a part of it
  struct Listed {
    std::vector<InputFile> files;
    bool packed = false;  // Some of them are compressed.
    Status missing;       // Why they could not be listed.
    std::vector<InputPath> paths;
  };
  std::vector<Listed> listed;  // For each input.
  Status unread_table;         // Why the table of a lookup could not be read. A state may have a copy.
  Status missing;              // The first error of `listed`.
  bool output_exists = false, sink_is_stream = false;
  std::string quarantine;  // absolute; empty: none
  bool quarantine_exists = false;

 private:
  Status check_streams() const;
  Status check_temp_folder() const;
  Status look_at_input(const SourceSpec& source, Listed* found);
  Status look_at_stdin(Listed* found);
  Status check_not_input(const std::string& path) const;
  Status look_at_quarantine();
  Status look_at_picture() const;
  Status look_at_sink();
  Status look_at_partitions(const io::FileStat& root);
  Status look_at_folder(const std::string& path) const;

  const RunOptions& options_;
  io::Directory& directory_;
  std::optional<std::string> stdin_path_;
};
}  // namespace rs
