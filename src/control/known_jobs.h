// What a node knows of all jobs: their records, as its watch of the meta store and the leader told it, and where their
// processes listen. The newer record counts, whichever way it came: so a node that is cut off from the meta store still
// learns who replaced whom.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "control/job_record.h"
#include "control/leader_message.h"
#include "meta/meta_store.h"

namespace rs {
struct KnownJob {
  JobRecord record;
  io::Revision revision;               // to be compared by whoever writes the next record
  std::vector<std::string> endpoints;  // by ProcessId, of the incarnations in `record`; empty: not known
};

// A name or a request id that stands for a job. Aliases are separate keys, which older releases ignore (L10).
struct JobAlias {
  std::string job;
  io::Revision revision;  // 0: the key does not exist.
};
constexpr std::string_view kNameKeys = "jobs/name/", kRequestKeys = "jobs/request/";
inline std::string name_key(const std::string& name) { return std::string(kNameKeys) + name; }
inline std::string request_key(const std::string& id) { return std::string(kRequestKeys) + id; }
// A node writes this key and waits for its own watch to show it. It has then seen every earlier change of a job.
constexpr std::string_view kSyncKey = "jobs/sync";
// The home (H19) from which a node that has moved starts its tasks. Watches of different prefixes are not ordered, so
// this key is kept among the records.
constexpr std::string_view kTaskHomeKeys = "jobs/home/";
inline std::string task_home_key(const Uuid& node) { return std::string(kTaskHomeKeys) + uuid_text(node); }
// The dashboards of a job have a key each. They are deleted after its record.
constexpr std::string_view kDashboardKeys = "jobs/dashboard/";
inline std::string dashboard_key(const std::string& job, const std::string& name) {
  return std::string(kDashboardKeys) + job + "/" + name;
}

class KnownJobs {
 public:
  // Of the watch of kJobKeys; what it says of other prefixes is ignored.
  void take(const io::MetaSnapshot& snapshot);
  void take(const io::MetaChange& change);
  // From the leader. False: malformed.
  bool take(const JobUpdate& update);

  // The meta store has shown all records once. Before that a job may be missing.
  bool complete() const { return complete_; }
  const std::map<std::string, KnownJob>& all() const { return jobs_; }
  const KnownJob* find(const std::string& id) const;
  // The process that has this incarnation in a job that has not ended; nullptr: none.
  const Assignment* find(const std::string& id, ProcessId process, Incarnation incarnation) const;
  io::Revision watched() const { return watched_; }
  std::string task_home(const Uuid& node) const;  // As of watched(). Empty if the node has no such key.

  const std::map<std::string, JobAlias>& aliases() const { return aliases_; }  // By key.
  JobAlias alias(const std::string& key) const;
  const KnownJob* resolve(const std::string& id_or_name) const;  // Null if there is no such job, or it was removed.
  std::map<std::string, std::string> names() const;              // By job id.

  std::map<std::string, std::string> dashboards(const std::string& id) const;  // Their documents, by name.
  std::vector<io::MetaTransaction> remove_stale_dashboards() const;            // Those of jobs without a record.

 private:
  void take(const io::MetaEntry& entry);
  void take(JobRecord record, io::Revision revision);

  std::map<std::string, KnownJob> jobs_;
  std::map<std::string, JobAlias> aliases_;
  std::map<std::string, std::string> task_homes_;  // By key.
  std::map<std::string, std::string> dashboards_;  // By key.
  io::Revision watched_;                           // the watch has shown everything up to here
  bool complete_ = false;
};

bool runs_on(const JobRecord& record, const Uuid& node);  // it has not ended, and has a process there
JobVersion version_of(const KnownJob& job);
bool older(const JobVersion& a, const JobVersion& b);

// Makes `next` the record of its job if the present one is still that of `seen`; 0: if there is none.
io::MetaTransaction swap_record(const JobRecord& next, io::Revision seen);
}  // namespace rs
