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
  Status look(bool is_for_spark = false);                  // Spark has its own rules for the names of outputs.
  void look_again();                                       // at what may have come until the locks were taken
  Status check_quarantine(const std::string& path) const;  // can it hold refused lines?
  std::string absolute(const std::string& path) const;
  struct Output {
    uint32_t branch = 0;  // See JobSpec::sinks().
    bool exists = false;
    bool is_stream = false;  // It is standard output, a device or a pipe.
  };
  const SinkSpec& sink(const Output& output) const { return job.sink_of(output.branch); }
  // The path of an output that is a regular file or a directory of this machine, or else the empty text.
  std::string file_of(const Output& output) const {
    return sink(output).is_local_file() && !output.is_stream ? sink(output).path : "";
  }
  std::string last_file() const { return outputs.empty() ? "" : file_of(outputs.back()); }
  bool writes_files() const;
  LogFinder log_finder(size_t input) const;  // Null unless that input follows a pattern.

  // Filled by look(); who removes an output notes it here.
  JobSpec job;  // The paths of its outputs are absolute, and it includes the content of pattern files.
  struct Listed {
    std::vector<InputFile> files;
    bool packed = false;  // Some of them are compressed.
    Status missing;       // Why they could not be listed.
    std::vector<InputPath> paths;
  };
  std::vector<Listed> listed;   // For each input.
  Status unread_table;          // Why the table of a lookup could not be read. A state may have a copy.
  Status missing;               // The first error of `listed`.
  std::vector<Output> outputs;  // In the order of JobSpec::sinks().
  std::string quarantine;       // absolute; empty: none
  bool quarantine_exists = false;

 private:
  Status check_names() const;
  Status check_streams() const;
  Status check_temp_folder() const;
  Status look_at_input(size_t number, Listed* found);
  Status look_at_stdin(Listed* found);
  Status check_not_input(const std::string& path) const;
  Status look_at_quarantine();
  Status look_at_picture() const;
  Status look_at_sink(Output* output);
  Status look_at_partitions(const std::string& path, const io::FileStat& root);
  bool is_output(const std::string& path) const;
  Status look_at_folder(const std::string& path) const;

  const RunOptions& options_;
  io::Directory& directory_;
  std::optional<std::string> stdin_path_;
};
}  // namespace rs
