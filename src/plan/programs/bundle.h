// Collects the local files that a job's programs need: what its stages name, what those scripts load, and what --file
// and --requirements name. No other file is ever taken from a directory, because it may hold a secret.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "io/file.h"
#include "plan/job.h"
#include "plan/programs/command_files.h"

namespace rs {
constexpr size_t kMostBundleFiles = 1000;
constexpr uint64_t kMostBundleBytes = uint64_t{256} << 20;

struct BundleFile {
  std::string local;  // An absolute path on this machine.
  std::string label;  // For the list of what is sent. The files of a directory share its label.
  bool executable = false;
  bool for_pip = false;
};

class Bundle {
 public:
  // `search_path` is the value of PATH.
  Bundle(std::string working_directory, std::string search_path, io::Directory* directory);

  // These fail with kNoInput or kBadValue, the latter as soon as a limit is exceeded.
  Status add_stage(StageSpec* stage);  // It makes the path of an interpreter absolute.
  Status add_option(const std::string& path);
  StatusOr<std::string> add_requirements(const std::string& path);  // Returns the content.

  // For a resume, before add_option(): a file with the base name of a script of `stage` takes the place of that script.
  void allow_replacing(const StageSpec& stage);

  const std::vector<std::string>& programs() const { return programs_; }     // As argv[0]. Each is among files().
  const std::map<std::string, BundleFile>& files() const { return files_; }  // By their normalized path in the job.
  uint64_t bytes() const { return bytes_; }
  size_t count() const { return counted_.size(); }  // A file with two paths counts once.
  std::vector<std::string> labels() const;          // What is sent. A directory is one entry.
  std::vector<std::string> notes() const;           // What the user may expect to be sent but is not.
  // The absolute paths of existing files that stages name. Unless they are among files(), they are not sent.
  std::vector<std::string> absolute_arguments() const;

 private:
  struct Place {  // A file or directory, which has different paths in the job and on this machine.
    std::string path, local;
    Place operator/(const std::string& name) const;
  };
  using Roots = std::vector<Place>;  // Where Python looks for modules.

  Place place_of(const std::string& typed) const;
  Place directory_of(const Place& file) const;
  bool is(io::FileStat::Type type, const Place& place) const;
  bool is_own_program(const std::string& argv0) const;
  Status add_command(const std::vector<std::string>& argv, bool is_stage);
  Status add_argument(const CommandFile& argument, const Roots& roots, bool is_stage);
  Status add_file(const Place& file, BundleFile how);
  Status add_script(const Place& file, ScriptLanguage language, Roots roots, bool is_module = false);
  Status add_imports(const std::string& source, const Place& directory, const Roots& roots);
  Status add_module(Place directory, const std::string& dotted_name, const Roots& roots);
  Status add_included(const std::string& path, const Place& directory);
  Status add_tree(const Place& top, const BundleFile& how);
  Status add_entries(const Place& directory, const std::string& top, const BundleFile& how);
  Status add_requirement(const std::string& option, const std::string& word, const Place& directory);
  Status add_requirement_lines(const std::string& content, const Place& directory);
  void add_absolute_aliases();

  const std::string working_directory_, search_path_;
  io::Directory& directory_;
  std::vector<std::string> programs_;
  std::map<std::string, BundleFile> files_;
  std::set<std::string> counted_;                          // The local paths that count towards the limits.
  std::set<std::pair<std::string, std::string>> scanned_;  // Scripts, each with the first of its roots.
  std::set<std::string> open_directories_;                 // The real paths of those that are being listed.
  std::set<std::string> absolute_;     // Absolute arguments, and the directories of scripts with an absolute path.
  std::set<std::string> replaceable_;  // The scripts of a job that is resumed.
  std::map<std::string, std::string> left_;  // Paths that were not sent, with the reason.
  std::vector<std::string> warnings_;
  uint64_t bytes_ = 0;
};
}  // namespace rs
