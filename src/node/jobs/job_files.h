// What a job keeps in HyDFS besides its logs: its plan, and the programs and files that came with it. A node reads the
// plan when a process of the job is assigned to it, and copies the files if that process runs a program. Belongs to the
// node's loop.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/job_record.h"
#include "control/known_jobs.h"
#include "control/submitted_job.h"
#include "io/child.h"
#include "node/files/deps.h"
#include "node/jobs/job_children.h"

namespace rs {
// The HyDFS file with the job as a layout has it. The first one has the name of the job alone.
std::string spec_name(const std::string& job, uint32_t layout = 1, const Uuid& spec = {});
// A resume can replace the plan of the first layout, whose file is then named by its id too.
inline std::string spec_name(const JobRecord& record, uint32_t layout, const Uuid& spec) {
  return spec_name(record.id, record.first_spec_amended ? 0 : layout, spec);
}
inline std::string spec_name(const JobRecord& record) { return spec_name(record, record.layout, record.spec); }

// Reads a whole file, piece by piece. `done` is called once, unless this ends before.
class WholeFile {
 public:
  using Done = std::function<void(StatusOr<std::string>)>;
  using Take = std::function<Status(std::string_view piece)>;  // With one, `done` gets no bytes. An error ends it.
  WholeFile(const files::Deps& deps, std::string name, const Uuid& file, Done done, Take take = nullptr);

 private:
  void read();
  files::Calls calls_;
  const std::string name_;
  const Uuid file_;
  const Done done_;
  const Take take_;
  std::string bytes_;
  uint64_t offset_ = 0;
  std::optional<hydfs::LogIndex> token_;
};

class JobDirectory;

class JobFiles {
 public:
  struct Deps {  // borrowed
    const files::Deps& files;
    io::Directory& directory;
    io::Children& children;
    std::string folder;    // Jobs have their directories in work/, and virtual environments are in venvs/.
    std::string own_path;  // Of this executable, whose mode the copies of programs get.
  };
  explicit JobFiles(Deps deps);
  ~JobFiles();

  struct Found {
    Status trouble;                           // The next call after step() tries again.
    std::shared_ptr<const SubmittedJob> job;  // Null until all that the process needs is on this node.
    std::string waits_for;                    // Meanwhile, for people. It is empty while the plan is read.
    std::string directory;                    // These two are for TaskStart.
    std::vector<std::string> environment;
    std::string next_job;  // For TaskStart too.
  };
  // Finds the plan that `record` names. Deps::files.news() or step() tells when to ask again.
  Found find(const JobRecord& record, ProcessId process);
  // Returns that of its next layout, encoded, once it has been read. It is empty if the file is unreadable.
  std::optional<std::string_view> find_next(const JobRecord& record);

  // Forgets jobs that have ended, and removes the directories that no task uses. Returns when it is due again.
  int64_t step(const KnownJobs& jobs, const JobChildren& children);

 private:
  struct Entry {
    Uuid spec, next_spec;
    std::unique_ptr<WholeFile> reading, reading_next;
    std::string next_job;  // It is read only for a fill.
    Status next_trouble;
    std::shared_ptr<const SubmittedJob> job;
    Status trouble;           // Of reading the plan.
    std::string fingerprint;  // Of the plan that the directory was made for.
    std::unique_ptr<JobDirectory> directory;
    bool failed = false;  // find() has reported trouble.
  };
  void read_plan(const JobRecord& record, Entry* entry);
  void read_next_plan(const JobRecord& record, Entry* entry) const;
  std::string new_root(const std::string& job);
  int64_t remove_unused(const JobChildren& children);
  void retire_environments();

  Deps deps_;
  std::map<std::string, Entry> jobs_;
  uint64_t last_root_ = 0;
  std::map<std::string, int64_t> unused_since_ns_;  // Of virtual environments, by their paths.
  int64_t retire_ns_ = 0;                           // When those are looked at next.
  int64_t remove_ns_ = 0;  // When work/ is searched for unused directories, which an earlier life may have left too.
};
}  // namespace rs
