// Fills one new directory with the programs and files of a job, and prepares its virtual environment. Nothing is
// synced: tasks die with their node, and a node never uses a directory from before its start. Belongs to its loop.
#pragma once
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/stream_hash.h"
#include "node/jobs/job_files.h"
#include "node/jobs/virtual_environment.h"
#include "worker/shipped_programs.h"

namespace rs {
class JobDirectory {
 public:
  // `root` must not exist, and `deps` must outlive this object. The caller removes the directory afterwards.
  JobDirectory(const JobFiles::Deps& deps, std::string root, const SubmittedJob& job, const Uuid& secret);

  // Plans with the same fingerprint can share a directory.
  static std::string fingerprint(const SubmittedJob& job);

  void step();
  bool polls() const { return builder_.has_value(); }  // Whether step() is due again without any news.

  bool ready() const { return ready_; }
  const Status& status() const { return status_; }  // An error is final.
  std::string waits_for() const;                    // For people, as in "waits for ...".
  const std::string& root() const { return root_; }
  const std::vector<std::string>& environment() const { return environment_; }  // For TaskStart, once it is ready.

 private:
  struct Fetch {
    std::unique_ptr<io::File> copy;  // It is written piece by piece, so that a large file does not stall the loop.
    StreamHash hash;
    std::unique_ptr<WholeFile> reading;
    bool done = false;
  };
  Status begin(const SubmittedJob& job, const Uuid& secret);
  Status fetch(const std::string& path, const ShippedFile& file);
  StatusOr<std::unique_ptr<io::File>> create(const std::string& path, bool executable);

  const JobFiles::Deps& deps_;
  const std::string root_;
  std::map<std::string, ShippedFile> missing_;  // Those that are not being fetched yet, by their path on this node.
  std::list<Fetch> fetches_;
  std::optional<VirtualEnvironment::Order> build_;  // Set until the builder starts.
  std::optional<VirtualEnvironment> builder_;
  std::vector<std::string> environment_;
  Status status_;
  bool ready_ = false;
};

// Removes `path` and all that is below it, without following links; the directory that holds `path` must be a real
// path. Each removed entry takes one from `*budget`. Returns false if that ran out. What cannot be removed is left.
bool remove_tree(const std::string& path, io::Directory* directory, size_t* budget);
}  // namespace rs
