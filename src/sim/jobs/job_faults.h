// What goes wrong while simulated nodes run jobs. A workload says how many of each a seed may meet; then everything is
// mended. Tasks die:
//
//   kill           one
//   kill_some      two to four at once
//   kill_adjacent  both ends of a channel
//   kill_all       all
//   kill_speaking  one that has just said something, drawn from all that tasks say: an append, an acknowledgement, ...
//   kill_hearing   one that is just about to hear something: that its append is durable, what its log holds, ...
//   kill_finished  one that has just said that it has finished
//   fail           one by a signal that counts as its own failure; fewer than would end the job
//
// or they live though the job goes on without them:
//
//   hang           one stands still, perhaps for longer than its node waits for a sign of life
//   zombie         one stands still for 2 minutes, outlives its SIGKILL, and wakes beside its successor
//   slow_sink      one that writes the output hardly runs
//   replace        the record names a successor of a process that is well
//   late_signals   a node's SIGKILL takes up to five seconds
//   stop, drain    somebody wants no more of a job
//
// or the job changes its layout (change_faults.cc):
//
//   rescale        somebody wants other numbers of tasks in one or two stages
//   storm          eight times within a second and a half
//   in_recovery    just when a task has been killed
//   in_change      and a ChangeFault hits the next change that reaches a certain ChangeStep
//   in_update      the same without a rescale, so that it hits an update
//
// and so it goes with what they rely on:
//
//   lag            a node's jobs hear nothing of the meta store, so it sees records late
//   cut_off        the same for one node, and for ever
//   estrange       a node hears neither the meta store nor the leader, but all others: what was replaced goes on there
//   meta_down      nobody reaches the meta store
//   compact        the history of the meta store goes while a node lags
//   slow_disk      all operations of one node's disk take 100 times as long
//   crash          a node dies, its tasks a moment later, and comes back
//   crash_leader   the same for the one that leads
//   split          one node does not hear the others
//
// and worse (node_faults.cc):
//
//   crash_two, crash_all, power_loss   nodes die at once; after a power loss unsynced bytes are gone
//   crash_primary    the primary of an output or of a log dies
//   pause, starve    a node stands still, with or without its tasks; or it hardly runs
//   drain_node       somebody drains a node, and undoes that later
//   rolling_restart  each node in turn is drained, leaves, and starts again
//   leader_at_step   the leader dies or stands still at a JobStep
//   pause_leader     it stands still for 60 s
//   revoke           it loses its lease
//   meta_away        the meta store is down for 5 minutes
//   meta_full        it refuses all writes
//   full_disk        of one node, or of all
//   loss, one_way    a tenth of all packets is lost; nothing passes from one node to another
//   long_split       the cluster is in two parts for 5 minutes
//   cut_link         two nodes, often including the leader, cannot reach each other; this is never repaired
//   copy_node        a node's directory is copied, and the copy starts later, while the original is paused or dead
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sim/jobs/change_steps.h"
#include "sim/jobs/job_clients.h"
#include "sim/nodes/node_cluster.h"
#include "sim/weather.h"

namespace rs::sim {
// A task is an old one up to ChangeStep::kStart, and a new one from there on.
enum class ChangeFault { kTask, kSource, kAllTasks, kLeader, kZombie, kNextChange, kEndOfInput, kLeaderPauses };
constexpr std::array<const char*, 8> kChangeFaults = {"task dies", "source dies", "all tasks die", "leader dies",
                                                      "zombie",    "next change", "input ends",    "leader pauses"};

class JobFaults final : public TaskObserver {
 public:
  JobFaults(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, JobClients* clients)
      : workload_(workload),
        world_(*world),
        cluster_(*cluster),
        clients_(*clients),
        random_(world->seed, "job faults") {}
  static std::vector<std::string> names();
  void begin(int64_t weather_ns);
  int64_t lasts_until_ns() const { return lasts_until_ns_; }  // A long fault is not over before then.
  void mend();
  ChangeSteps& steps() { return steps_; }  // the caller shows it all tasks and records
  const std::map<std::string, uint64_t>& counts() const { return counts_; }  // that took place

  void says(const TaskLife& life, io::ConnectionId connection, const io::Frame& frame) override;
  void hears(const TaskLife& life, const io::NetEvent& event) override;

 private:
  using Deed = bool (JobFaults::*)();  // false: not now
  static const std::map<std::string, Deed>& deeds();
  void strike(const std::string& name);
  void later(int64_t ns, std::function<void()> event);
  bool heal_after(int64_t ns, std::function<void()> heal);
  bool heal_later(std::function<void()> heal) { return heal_after(outage_ns(), std::move(heal)); }
  int64_t outage_ns() { return static_cast<int64_t>(workload_.knob("outage_ms").draw(&random_)) * 1'000'000; }
  int64_t long_time_ns(int64_t seconds);

  bool kill() { return kill_tasks(1); }
  bool kill_some() { return kill_tasks(random_.between(2, 4)); }
  bool kill_all() { return kill_tasks(SIZE_MAX); }
  bool kill_tasks(size_t count);
  bool kill_speaking() { return wait_for(false); }
  bool kill_hearing() { return wait_for(true); }
  bool kill_finished();
  bool wait_for(bool hearing);
  bool fail();
  bool kill_adjacent();
  bool hang();
  bool zombie();
  bool slow_sink();
  bool replace();
  bool late_signals();
  bool stop() { return clients_.stop(false); }
  bool drain() { return clients_.stop(true); }
  bool rescale();
  bool storm();
  bool in_recovery();
  bool in_change() { return rescale() && in_update(); }
  bool in_update();
  bool lag();
  bool cut_off();
  bool estrange();
  bool meta_down() { return !meta_down_ && meta_down_for(outage_ns()); }
  bool compact();
  bool slow_disk();
  bool crash();
  bool crash_leader();
  bool split();
  bool crash_two();
  bool crash_all();
  bool power_loss();
  bool crash_primary();
  bool pause() { return pause_node(some_node(), outage_ns()); }
  bool starve();
  bool drain_node();
  bool rolling_restart() { return restart_from(0); }
  bool pause_leader() { return cluster_.leader() && pause_node(cluster_.leader(), long_time_ns(60)); }
  bool revoke();
  bool meta_away() { return !meta_down_ && meta_down_for(long_time_ns(300)); }
  bool meta_full();
  bool full_disk();
  bool loss();
  bool one_way();
  bool long_split();
  bool cut_link();
  bool copy_node();

  void replace_process(size_t node, const TaskLife& life);
  void starve_process(io::ProcessId process, int times);
  bool pause_node(std::optional<size_t> node, int64_t ns);
  bool restart_from(size_t node);
  void aim_at_leader(int64_t cause_ns);
  void passed(JobStep step);
  bool meta_down_for(int64_t ns);
  void set_loss(double loss);

  std::optional<std::string> changeable_job();
  void change(const std::string& job);
  void reached(const std::string& job, ChangeStep step, ProcessId process);
  bool hit(const std::string& job, ChangeFault fault, ProcessId process);
  ProcessId some_process(const std::string& job, bool source);
  bool kill_process(const std::string& job, ProcessId process);
  bool crash_node(size_t node);
  size_t some_node() { return random_.below(cluster_.size()); }
  int64_t between_ms(uint64_t low, uint64_t high) {
    return static_cast<int64_t>(random_.between(low, high)) * 1'000'000;
  }

  const Weather& workload_;
  io::SimWorld& world_;
  NodeCluster& cluster_;
  JobClients& clients_;
  io::SimRandom random_;
  std::map<std::string, uint64_t> counts_;
  std::map<std::string, uint64_t> own_failures_;  // by job
  std::set<std::pair<bool, uint16_t>> frames_;    // that tasks said, or heard (true), so far
  std::multiset<std::pair<bool, uint16_t>> awaited_;
  ChangeSteps steps_{[this](const auto&... step) { reached(step...); }, [this](JobStep step) { passed(step); }};
  std::set<JobStep> leader_steps_;  // at which the leader is hit
  int64_t lasts_until_ns_ = 0;
  std::multimap<ChangeStep, ChangeFault> aimed_;
  size_t awaits_finished_ = 0;
  int64_t usual_signal_ns_ = 0;
  std::set<Uuid> lagging_;
  std::optional<Uuid> cut_off_;
  std::optional<std::pair<size_t, size_t>> cut_link_;
  bool copied_ = false;
  bool meta_down_ = false, mended_ = false;
};
}  // namespace rs::sim
