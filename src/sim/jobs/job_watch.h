// Watches the task processes of all jobs at their networks: invariants 5, 6, 7, 10 and 11, as far as they can be seen
// there.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "sim/channel_watch.h"
#include "sim/log_watch.h"
#include "sim/nodes/node_cluster.h"
#include "worker/channel_message.h"

namespace rs::sim {
constexpr std::string_view kFaultKey = "fault";  // Written together with a record by a fault that plays the leader.

class JobWatch final : public TaskObserver {
 public:
  JobWatch(const io::SimMeta& meta, Verdict* verdict) : meta_(meta), verdict_(*verdict) {}

  void boots(const TaskLife& life, const SubmittedJob& job) override;
  void says(const TaskLife& life, io::ConnectionId connection, const io::Frame& frame) override;
  void hears(const TaskLife& life, const io::NetEvent& event) override;
  void leaves(const TaskLife& life, const Status& why) override;
  void check_writers();                         // of the records, after each event
  bool is_current(const TaskLife& life) const;  // the job's record names it
  const std::map<std::string, uint64_t>& counts() const { return counts_; }
  // Returns true for a further reason for which a task of this job may exit.
  std::function<bool(const JobRecord&, const Status&)> may_fail = [](const JobRecord&, const Status&) { return false; };

 private:
  struct Job {
    Job(const SubmittedJob& submitted, Epoch begins_behind, const JobWatch& watch, Verdict* verdict);
    void amend(const SubmittedJob& amended, uint64_t amended_minted);
    SubmittedJob job;
    ChannelWatch channels;
    uint64_t minted = 0;  // Of the newest record with which a process has started.
  };
  struct Dial {  // of a channel, over one connection
    std::optional<ChannelOpening> opening;
    bool dialled = false;
    ChannelWatch::Flow flow;
  };
  struct Log {
    LogContents found;
    CommitWatch commits;
  };
  struct Process {
    Job* job = nullptr;
    std::map<io::ConnectionId, Dial> dials;
    std::map<TaskId, Log> logs;
  };
  bool is_current(const std::string& job, ProcessId process, Incarnation incarnation) const;
  void says(Process* process, const TaskLife& life, Dial* dial, const io::Frame& frame);

  const io::SimMeta& meta_;
  Verdict& verdict_;
  std::map<std::pair<std::string, uint32_t>, Job> jobs_;  // by layout
  std::map<std::pair<std::string, Incarnation>, Process> processes_;
  std::map<std::string, uint64_t> counts_;
  std::map<std::string, JobRecord> records_;  // By job, as last checked.
  io::Revision checked_;
};
}  // namespace rs::sim
