// Deletes the uploaded programs and files that no job uses (docs/internals/formats/job.md). A client that finds a file
// of today does not upload it again, so such files stay. Belongs to the loop of the leader.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "node/jobs/job_files.h"

namespace rs {
class JobHost;

class ProgramSweep {
 public:
  explicit ProgramSweep(JobHost* host);

  // Takes all files below kProgramFolder that a listing has found, by their ids. It is called about once a minute.
  void consider(const std::map<Uuid, std::string>& files);

 private:
  struct Plan {
    std::unique_ptr<WholeFile> reading;
    bool has_failed = false;
    std::optional<std::set<std::string>> hashes;
  };
  std::optional<std::set<std::string>> used_hashes();
  void read_plan(const std::string& name, const Uuid& id);

  JobHost& host_;
  files::Calls calls_;
  std::map<Uuid, Plan> plans_;  // Of the jobs that run or can be resumed.
  std::map<Uuid, int64_t> unused_since_ns_;
};
}  // namespace rs
