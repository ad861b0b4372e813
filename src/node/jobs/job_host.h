// Jobs on one node: it runs what their records assign to it, leads when it holds the key, and answers for both. The
// decisions are those of control/ (NodeWorker, Leader, Leadership); this carries them out, over the meta store, the
// network of the nodes, HyDFS and child processes. Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/error.h"
#include "control/cut_links.h"
#include "control/drained_nodes.h"
#include "control/leader.h"
#include "control/leadership.h"
#include "control/node_releases.h"
#include "control/node_worker.h"
#include "hydfs/links.h"
#include "node/jobs/job_answers.h"
#include "node/jobs/job_children.h"
#include "node/jobs/job_cleanup.h"
#include "node/jobs/job_files.h"
#include "node/jobs/job_monitors.h"
#include "node/jobs/node_question.h"
#include "node/jobs/snapshot_timers.h"
#include "node/jobs/task_links.h"
#include "storage/service.h"

namespace rs {
class FactMigration;
class JobScaling;
class MetricSheet;
class PlanSweep;
class WalWatch;

struct JobHostOptions {
  Uuid node;
  std::string name;
  std::string folder;    // for sockets and programs
  std::string log_root;  // logs of tasks go to jobs/ below it
  std::string own_path;  // of this executable
  // Beyond loopback, tasks listen at the first free port of this range and use TLS. Else they use Unix sockets.
  io::Endpoint task_address{io::Endpoint::Kind::kUnix};
  uint16_t last_task_port = 0;
  std::string key_file;
  uint64_t log_segment_bytes = files::LogChainOptions().segment_bytes;
  std::string connections = {};  // See TaskStart.
  std::string cluster = {};      // The directory of the cluster.
};

class JobHost {
 public:
  struct Deps {  // borrowed
    io::Clock& clock;
    io::Random& random;
    io::Directory& directory;
    io::Network& network;  // between the nodes
    io::MetaStore& meta;   // nobody else takes its events
    io::Children& children;
    const files::Deps& files;
    storage::Service& storage;
    std::function<std::unique_ptr<io::Network>(const SubmittedJob&)> job_network;  // as TaskLinks::Deps
    ExternalAccess external = {};
    std::function<void()> wake = nullptr;  // Any thread may call it to have the node's loop stepped.
  };
  JobHost(JobHostOptions options, const Deps& deps);
  ~JobHost();

  bool handle(const io::NetEvent& event);      // false: others may want to know of it
  int64_t step();                              // the next time to call it, or after any other call
  bool has_news() const { return has_news_; }  // Then step() is due at once.
  void see_cuts(const std::set<Uuid>& peers);  // The nodes that this one reaches only through a relay.

  // For the API. `done` is called once, on a later step or at once.
  using Answered = std::function<void(StatusOr<JobAnswer>)>;
  void ask(const NodeQuestion& question, const std::string& node, Answered done);  // node: a name; empty: the leader
  using Committed = std::function<void(const Status&)>;
  io::MetaCall commit(io::MetaTransaction transaction, Committed done);
  // Like commit(), but a success is reported only when jobs() shows it, or after 2 s. The transaction must write a key
  // below kJobKeys. A comparison that did not hold is reported as is_conflict().
  using Watched = std::function<void(const StatusOr<io::Revision>&)>;
  io::MetaCall commit_and_watch(io::MetaTransaction transaction, Watched done);
  // Calls `done` when jobs() includes every change that was committed before this call.
  io::MetaCall catch_up(Committed done);
  void forget(io::MetaCall call);  // Its callback is not called. The transaction may still happen.

  const KnownJobs& jobs() const { return known_; }
  std::vector<Uuid> living() const;  // The nodes that are not lost. Processes go to usable_nodes() alone.
  const std::vector<ClusterNode>& nodes() const { return nodes_; }
  const ClusterNode* node_named(const std::string& name) const;  // nullptr: there is none
  std::vector<std::string> warnings() const;                     // for `rainstorm status`
  ProcessCounts process_counts(const std::string& except_job) const;
  uint32_t cluster_level() const;  // The lowest level of the nodes that are not lost.
  // Returns kPeerVersion, with the name of the feature, if one of them is below this level.
  Status check_releases(std::string_view feature, uint32_t level = kLevel030) const;
  // Connects the job's sinks to its quarantine (E21), unless a node could not run that plan. True if it has changed.
  bool quarantine_rejected_rows(SubmittedJob* job) const;
  // Lets a live job rest (E22), unless a node could not run it then. Fails if such a node could not keep its latency.
  Status enable_rest(SubmittedJob* job) const;
  bool has_older_leader() const;
  bool has_metrics(const Uuid& node) const;  // See ClusterNode::has_metrics. It is always true of this node.
  void measure(MetricSheet* sheet) const;    // Adds the metrics of jobs if this node leads.
  // The number of the last job that was ever submitted, and the revision at which that was so; nullopt: not known yet.
  const std::optional<std::pair<uint64_t, io::Revision>>& last_job() const { return last_job_; }
  const Deps& deps() const { return deps_; }

 private:
  struct Waiting {  // a question of this node
    Answered done;
    NodeQuestion::Kind kind = NodeQuestion::Kind::kList;
    std::string job;
    Uuid node;
    int64_t until_ns = 0;
  };
  struct Unsent {
    Uuid node;
    io::Frame frame;
    int64_t until_ns = 0;
  };
  struct Unseen {  // A committed transaction that the watch has not shown yet.
    io::Revision revision;
    Watched done;
    int64_t until_ns = 0;
  };
  void send(const Uuid& node, io::Frame frame);
  void send_waiting(int64_t now_ns);
  bool take_meta();  // true: there was something
  void finish_watched();
  void note_outcome(const Status& status);
  void see_members();
  void see_drains_and_disks(int64_t now_ns);
  void see_releases(int64_t now_ns);
  bool is_full(const Uuid& node) const;
  bool is_older(const Uuid& node) const;
  void lead(const std::vector<ClusterNode>& nodes, int64_t now_ns);
  void keep_lease(int64_t now_ns);
  void send_update(const Uuid& node, JobUpdate update);
  const std::string& home() const;
  bool owns_tasks() const;
  void claim_tasks(int64_t now_ns);
  void hear_processes(int64_t now_ns);
  void run_processes(int64_t now_ns);
  bool start(const ProcessOrder& order);
  Status spawn(const ProcessOrder& order, const JobFiles::Found& found, const KnownJob& known);
  void tell_processes();
  // These three are defined in job_host_fills.cc.
  void note_end(const ProcessOrder& order, const ProcessEnd& end);
  bool keep_for_heir(const ProcessOrder& order);  // Returns true if the process goes on in the next layout.
  bool send_next_plans();                         // Returns true while one of them is being read.
  void report(int64_t now_ns);
  void dial_unreachable(const ProcessReport& process);
  void receive(const Uuid& from, const io::Frame& frame);
  NodeAnswer answer(const NodeQuestion& question);
  void answered(NodeAnswer answer);
  void give_up_questions(int64_t now_ns);
  Obstacles obstacles() const;
  JobAnswer answer_without_leader(const std::string& job) const;
  io::Endpoint socket(const std::string& name) const;
  void bound_logs(int64_t now_ns);
  int64_t now_ns() const { return deps_.clock.now_ns(); }

  const JobHostOptions options_;
  const Deps deps_;
  hydfs::Links links_;
  std::map<io::ConnectionId, Uuid> accepted_;
  std::vector<std::pair<Uuid, io::Frame>> received_;
  std::vector<ClusterNode> nodes_;
  uint64_t seen_ = UINT64_MAX;  // the number of the view that says so

  KnownJobs known_;
  NodeWorker worker_;
  int64_t claim_ns_ = 0;  // When this node may next write its task home.
  DrainedNodes drained_;
  int64_t undrain_ns_ = 0;  // when it may try again to end the drain of its former life
  CutLinks cuts_;
  int64_t announce_cuts_ns_ = 0;  // When this node may next update its list of cuts.
  NodeReleases releases_;
  int64_t announce_ns_ = 0;  // When this node may next announce its release.
  Leadership leadership_;
  std::optional<Leader> leader_;
  JobMonitors monitors_;  // Empty unless it leads.
  int64_t lead_ns_ = 0;   // when it has to look at all jobs again; 0: it has news
  std::optional<std::pair<uint64_t, io::Revision>> last_job_;
  io::LeaseId lease_;
  std::optional<io::MetaCall> granting_;
  bool taking_key_ = false;
  bool meta_full_ = false;   // by its last answer
  int64_t take_key_ns_ = 0;  // the meta store refused something, and is not asked for the key before then
  struct Commit {
    Watched done;
    bool watched = false;
  };
  std::map<io::MetaCall, Commit> commits_;
  std::map<io::MetaCall, Unseen> unseen_;

  JobFiles files_;
  TaskLinks task_links_;
  JobChildren children_;
  JobCleanup cleanup_;
  SnapshotTimers snapshots_;
  std::vector<ProcessOrder> starting_;
  int64_t look_at_children_ns_ = 0;
  int64_t review_ns_ = 0, processes_ns_ = 0;  // When the nodes and the processes are looked at without any news.
  int64_t last_spawn_ns_ = 0;
  int64_t start_ns_ = 0;                    // a start failed for lack of room, and the next one waits until then
  std::map<std::string, JobVersion> told_;  // what the processes of each job here know
  int64_t rotate_logs_ns_ = 0, remove_logs_ns_ = 0;  // When these are due next.

  uint64_t last_question_ = 0;
  std::map<uint64_t, Waiting> questions_;
  std::vector<Unsent> unsent_;
  int64_t next_ns_ = 0;
  bool has_news_ = false;
  // These exist while this node leads. They are destroyed first, because their requests use the other members.
  std::unique_ptr<JobScaling> scaling_;
  std::unique_ptr<PlanSweep> sweep_;
  std::unique_ptr<FactMigration> migration_;
  std::unique_ptr<WalWatch> wal_;
};

// True if a transaction was refused because a key had changed. Errors of other origins have an ErrorId.
inline bool is_conflict(const Status& status) { return absl::IsFailedPrecondition(status) && !error_id(status); }

constexpr std::string_view kLastJobKey = "last-job";
std::map<uint16_t, uint32_t> job_frame_bounds();  // for NetworkLimits::frame_bytes
}  // namespace rs
