// What goes wrong while simulated nodes run jobs. A workload says how many of each a seed may meet; then everything is
// mended. Tasks die:
//
//   kill           one
//   kill_some      two to four at once
//   kill_all       all
//   kill_speaking  one that has just said something, drawn from all that tasks say: an append, an acknowledgement, ...
//   kill_hearing   one that is just about to hear something: that its append is durable, what its log holds, ...
//   kill_finished  one that has just said that it has finished
//   fail           one by a signal that counts as its own failure; fewer than would end the job
//
// or they live though the job goes on without them:
//
//   hang           one stands still, perhaps for longer than its node waits for a sign of life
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
//
// and so it goes with what they rely on:
//
//   lag            a node's jobs hear nothing of the meta store, so it sees records late
//   cut_off        the same for one node, and for ever
//   estrange       a node hears neither the meta store nor the leader, but all others: what was replaced goes on there
//   meta_down      nobody reaches the meta store
//   compact        the history of the meta store goes
//   slow_disk      all operations of one node's disk take 100 times as long
//   crash          a node dies, its tasks a moment later, and comes back
//   crash_leader   the same for the one that leads
//   split          one node does not hear the others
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
enum class ChangeFault { kTask, kSource, kAllTasks, kLeader, kZombie, kNextChange, kEndOfInput };
constexpr std::array<const char*, 7> kChangeFaults = {"task dies", "source dies", "all tasks die", "leader dies",
                                                      "zombie",    "next change", "input ends"};

class JobFaults final : public TaskObserver {
 public:
  JobFaults(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, JobClients* clients)
      : workload_(workload),
        world_(*world),
        cluster_(*cluster),
        clients_(*clients),
        random_(world->seed, "job faults") {}
  void begin(int64_t weather_ns);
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
  bool heal_later(std::function<void()> heal);

  bool kill() { return kill_tasks(1); }
  bool kill_some() { return kill_tasks(random_.between(2, 4)); }
  bool kill_all() { return kill_tasks(SIZE_MAX); }
  bool kill_tasks(size_t count);
  bool kill_speaking() { return wait_for(false); }
  bool kill_hearing() { return wait_for(true); }
  bool kill_finished();
  bool wait_for(bool hearing);
  bool fail();
  bool hang();
  bool replace();
  bool late_signals();
  bool stop() { return clients_.stop(false); }
  bool drain() { return clients_.stop(true); }
  bool rescale();
  bool storm();
  bool in_recovery();
  bool in_change();
  bool lag();
  bool cut_off();
  bool estrange();
  bool meta_down();
  bool compact();
  bool slow_disk();
  bool crash();
  bool crash_leader();
  bool split();

  std::optional<std::string> changeable_job();
  void change(const std::string& job);
  void reached(const std::string& job, ChangeStep step, ProcessId process);
  bool hit(const std::string& job, ChangeFault fault, ProcessId process);
  ProcessId some_process(const std::string& job, bool source);
  bool kill_process(const std::string& job, ProcessId process);
  std::optional<size_t> leader();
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
  ChangeSteps steps_{[this](const auto&... step) { reached(step...); }};
  std::multimap<ChangeStep, ChangeFault> aimed_;
  size_t awaits_finished_ = 0;
  int64_t usual_signal_ns_ = 0;
  std::set<Uuid> lagging_;
  std::optional<Uuid> cut_off_;
  bool meta_down_ = false, mended_ = false;
};
}  // namespace rs::sim
