// Tests only: a few nodes that run jobs in virtual time, over a meta store in memory (meta/sim_meta.h) and a network,
// under faults from one seed. Nodes are what control makes of them; a job is a chain of tasks, each with a log that
// counts its epochs and refuses who is not its newest writer. Another layout is a chain of another length: the source
// keeps its log, and the others load their state from those of the layout before.
#pragma once
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/leader.h"
#include "control/leadership.h"
#include "control/node_worker.h"
#include "io/sim/world.h"
#include "meta/sim_meta.h"

namespace rs {
class ControlWorld {
 public:
  static constexpr uint64_t kEpochs = 60;
  static constexpr int64_t kTickNs = 50 * kMillisecond;

  struct Task {
    ProcessOrder order;
    int64_t starts_ns = 0, ends_ns = kNever;  // when it begins to work, and when its end is seen
    io::ChildExit exit;
    bool hangs = false, opened = false;
    uint32_t layout = 1;
    Epoch epoch;
    std::optional<Epoch> stopped_behind;
    Incarnation peer;  // whom it can't reach, since when
    int64_t peer_ns = 0;
  };
  struct Node {
    Uuid uuid;
    std::string name;
    std::optional<io::SimProcess> life;  // nullopt: it is down
    int64_t down_ns = 0;
    std::unique_ptr<io::MetaStore> store;
    KnownJobs jobs;
    std::unique_ptr<NodeWorker> worker;
    std::unique_ptr<Leadership> leadership;
    std::unique_ptr<Leader> leader;
    io::MetaCall grant, take;  // 0: none is under way
    io::LeaseId lease;
    std::map<io::MetaCall, LeaderOrders::Write> writes;
    std::map<std::pair<std::string, Incarnation>, Task> tasks;
  };
  struct Log {
    Incarnation writer;
    Epoch last;
    bool final = false;                    // of the first task: nothing comes behind `last`
    bool loaded = false, deleted = false;  // loaded: it holds the state of the layout before
  };

  ControlWorld(uint64_t seed, size_t nodes) : random(seed, "control"), world_(seed), meta_(&world_), nodes_(nodes) {
    for (size_t i = 0; i < nodes; ++i) {
      nodes_[i].uuid = {random.next(), i + 1};
      nodes_[i].name = absl::StrCat("n", i + 1);
      boot(i);
    }
  }

  io::SimRandom random;
  std::string breach;  // the first rule that did not hold
  std::map<std::string, uint64_t> counts;

  int64_t now_ns() { return world_.clock.now_ns(); }
  Node& operator[](size_t node) { return nodes_[node]; }
  size_t size() const { return nodes_.size(); }
  io::SimMeta& meta() { return meta_; }
  void run(int64_t ns) {
    const int64_t end_ns = now_ns() + ns;
    while (now_ns() < end_ns && breach.empty()) {
      bool ticked = false;
      world_.scheduler.post(now_ns() + kTickNs, [&] { ticked = true; });
      while (!ticked) world_.scheduler.step();
      for (size_t i = 0; i < size(); ++i)
        if (nodes_[i].life) step(&nodes_[i]);
      for (Node& node : nodes_)
        if (node.life) step_tasks(&node);
      check();
    }
  }

  // Faults.
  void crash(size_t node) {
    Node& dead = nodes_[node];
    world_.crash(dead.life->id);
    dead = {.uuid = dead.uuid, .name = dead.name, .down_ns = now_ns()};
  }
  void boot(size_t node) {
    Node& fresh = nodes_[node];
    fresh.life = world_.boot();
    fresh.store = meta_.attach(&*fresh.life, fresh.uuid, [] {});
    fresh.store->watch(std::string(kJobKeys));
    fresh.store->watch(std::string(kLeaderKey));
    fresh.worker = std::make_unique<NodeWorker>(fresh.uuid);
    fresh.leadership = std::make_unique<Leadership>(fresh.uuid);
  }
  std::set<size_t> second_half;                    // is parted from all others
  int64_t split_ns = 0;                            // since when
  std::set<std::pair<size_t, size_t>> blocked;     // do not reach each other, but others reach both
  std::set<std::pair<size_t, size_t>> suspicions;  // who wrongly takes whom for dead
  double lost = 0, late = 0;                       // of the messages between nodes; late ones come twice

  // Jobs.
  void submit(size_t node, const std::string& id, size_t processes) {
    JobRecord record{.id = id, .text = "a chain", .submitted_wall_ns = world_.clock.wall_ns()};
    std::vector<Uuid> living;
    for (const ClusterNode& member : members(node))
      if (member.state == ClusterNode::State::kAlive) living.push_back(member.node);
    assign_processes(&record, processes, living, {});
    nodes_[node].store->commit(swap_record(record, {}));
  }
  void stop(size_t node, const std::string& id, bool drain) {
    const KnownJob* job = nodes_[node].jobs.find(id);
    if (job == nullptr) return;
    JobRecord next = job->record;
    if (stop_job(&next, drain, world_.clock.wall_ns())) nodes_[node].store->commit(swap_record(next, job->revision));
  }
  void change(size_t node, const std::string& id, uint32_t processes) {
    const KnownJob* job = nodes_[node].jobs.find(id);
    if (job == nullptr || job->record.processes.size() < 2) return;  // the source reads, and does not scale
    JobRecord next = job->record;
    if (change_layout(&next, {{random.next(), 1}, processes}))
      nodes_[node].store->commit(swap_record(next, job->revision));
  }
  std::vector<JobRecord> records() const {
    std::vector<JobRecord> all;
    for (const io::MetaEntry& entry : meta_.table().below(kJobKeys)) all.push_back(*decode_record(entry.value));
    return all;
  }
  std::string describe() const {  // for whoever looks into a seed
    std::string all;
    for (const Node& node : nodes_) {
      absl::StrAppend(&all, "\n", node.name, node.life ? "" : " is down", node.leader ? " leads" : "");
      for (const auto& [key, task] : node.tasks)
        absl::StrAppend(&all, " ", key.first, ".", task.order.process.value, "#", key.second.value, "@",
                        task.epoch.value, task.hangs ? " hangs" : "");
    }
    for (const JobRecord& record : records()) {
      absl::StrAppend(&all, "\n", record.id, " state ", static_cast<int>(record.state), ":");
      for (const Assignment& process : record.processes)
        absl::StrAppend(&all, " #", process.incarnation.value, " on ", nodes_[index(process.node)].name);
    }
    return all;
  }
  size_t running_tasks() const {
    size_t count = 0;
    for (const Node& node : nodes_) count += node.tasks.size();
    return count;
  }
  Log& log(const std::string& job, uint32_t layout, uint32_t process) {
    return logs_[{job, process == 0 ? 1 : layout, process}];
  }
  void end_task(Task* task, int code, int signal) {
    task->exit = {.exited = true, .code = code, .signal = signal};
    task->ends_ns = now_ns();
  }

 private:
  bool linked(size_t a, size_t b) const {
    return a == b || (second_half.count(a) == second_half.count(b) && blocked.count(std::minmax(a, b)) == 0);
  }
  size_t index(const Uuid& uuid) const {
    size_t i = 0;
    while (nodes_[i].uuid != uuid) ++i;
    return i;
  }
  int64_t lost_since_ns(size_t by, size_t of) const {  // membership needs 3 s to find out; kNever: it is not lost
    constexpr int64_t kDetectNs = 3 * kSecond;
    if (suspicions.count({by, of}) > 0) return 0;
    if (!nodes_[of].life) return nodes_[of].down_ns + kDetectNs;
    return second_half.count(by) != second_half.count(of) ? split_ns + kDetectNs : kNever;
  }
  std::vector<ClusterNode> members(size_t by) {
    std::vector<ClusterNode> all;
    for (size_t i = 0; i < size(); ++i) {
      const bool gone = i != by && lost_since_ns(by, i) <= now_ns();
      all.push_back({nodes_[i].uuid, nodes_[i].name, gone ? ClusterNode::State::kLost : ClusterNode::State::kAlive});
    }
    return all;
  }
  void send(size_t from, size_t to, const std::function<void(Node*)>& deliver) {
    const auto arrive = [this, from, to, deliver] {
      if (nodes_[to].life && linked(from, to)) deliver(&nodes_[to]);
    };
    const bool is_lost = random.chance(lost), is_late = random.chance(late);
    if (!is_lost) world_.scheduler.post(now_ns() + static_cast<int64_t>(random.below(5 * kMillisecond)), arrive);
    if (is_late) world_.scheduler.post(now_ns() + static_cast<int64_t>(random.below(20 * kSecond)), arrive);
    counts["lost"] += is_lost ? 1 : 0;
    counts["late"] += is_late ? 1 : 0;
  }

  void step(Node* node);
  void hear(Node* node, const io::MetaEvent& event);
  void lead(Node* node);
  void delete_old_logs(Node* node);
  void work(Node* node);
  void step_tasks(Node* node);
  bool advance(Node* node, Task* task);
  bool load(const JobRecord& record, Task* task, Log* log);
  void read_input(const JobRecord& record, Task* task, Log* log);
  void reach_peer(Node* node, Task* task, const KnownJob& job);
  ProcessReport report_of(const Node& node, const Task& task, const KnownJob& job);
  void check();

  io::SimWorld world_;
  io::SimMeta meta_;
  std::vector<Node> nodes_;
  std::map<std::tuple<std::string, uint32_t, uint32_t>, Log> logs_;  // by job, layout, process
  std::map<std::string, Epoch> outputs_;                             // the last epoch that is in the output of a job
  std::set<std::pair<std::string, Incarnation>> started_;
  std::map<std::string, JobRecord> seen_;
  io::Revision checked_;
};

// What a node's host does with the meta store.
inline void ControlWorld::hear(Node* node, const io::MetaEvent& event) {
  if (const auto* snapshot = std::get_if<io::MetaSnapshot>(&event)) node->jobs.take(*snapshot);
  if (const auto* change = std::get_if<io::MetaChange>(&event)) node->jobs.take(*change);
  if (const auto key = leader_key(event)) node->leadership->take(*key, now_ns());
  if (const auto* lost = std::get_if<io::MetaLeaseLost>(&event); lost && lost->lease == node->lease) node->lease = {};
  if (const auto* lease = std::get_if<io::MetaLease>(&event); lease && lease->call == node->grant) {
    node->grant = {};
    node->lease = lease->lease.value_or(io::LeaseId());
  }
  const auto* done = std::get_if<io::MetaCommitted>(&event);
  if (done && done->call == node->take) node->take = {};
  if (!done || node->writes.count(done->call) == 0) return;
  if (node->leader) node->leader->settled(node->writes.at(done->call), done->revision.status(), now_ns());
  counts["refused"] += done->revision.ok() ? 0 : 1;
  node->writes.erase(done->call);
}

inline void ControlWorld::step(Node* node) {
  node->store->step();
  for (const io::MetaEvent& event : node->store->take()) hear(node, event);
  std::vector<HeardMember> heard;
  const size_t self = index(node->uuid);
  for (size_t i = 0; i < size(); ++i) {
    const int64_t since_ns = i == self ? kNever : lost_since_ns(self, i);
    heard.push_back({nodes_[i].uuid, since_ns > now_ns(), since_ns});
  }
  const Leadership::Act act = node->leadership->decide(now_ns(), heard);
  if (act == Leadership::Act::kTake && node->lease.value == 0 && node->grant.value == 0) {
    node->grant = node->store->grant(kLeaderLeaseMs);
  } else if (act == Leadership::Act::kTake && node->lease.value != 0 && node->take.value == 0) {
    node->take = node->store->commit(take_leader_key(node->uuid, *node->leadership->key(), node->lease));
  } else if (act == Leadership::Act::kGiveBack && node->lease.value != 0) {
    node->store->revoke(std::exchange(node->lease, {}));
    ++counts["given back"];
  }
  work(node);
  lead(node);
}

inline void ControlWorld::lead(Node* node) {
  if (!node->leadership->leads()) return node->leader.reset();
  const io::Revision term = node->leadership->key()->modified;
  if (!node->leader || node->leader->term() != term) {
    node->leader = std::make_unique<Leader>(term);
    ++counts["leaders"];
  }
  const size_t self = index(node->uuid);
  const std::vector<ClusterNode> nodes = members(self);
  LeaderOrders orders = node->leader->step({now_ns(), world_.clock.wall_ns(), node->jobs, nodes});
  for (LeaderOrders::Write& write : orders.writes)
    node->writes[node->store->commit(while_leading(term, write.transaction))] = std::move(write);
  for (const auto& [to, update] : orders.updates)
    send(self, index(to), [this, update = update, from = node->uuid](Node* at) {
      at->jobs.take(update);
      at->leadership->take({from, update.term, update.term}, now_ns());
    });
  delete_old_logs(node);
}

// First the logs go and then the record says so: whoever leads next may have to do it again.
inline void ControlWorld::delete_old_logs(Node* node) {
  for (const auto& [id, job] : node->jobs.all()) {
    const JobRecord& record = job.record;
    if (has_ended(record.state) || record.loads_from == Uuid()) continue;
    if (!has_loaded(record, node->leader->reports(record))) continue;
    for (auto& [key, log] : logs_)
      if (std::get<0>(key) == id && std::get<1>(key) + 1 == record.layout && std::get<2>(key) > 0) log.deleted = true;
    JobRecord next = record;
    next.loads_from = {};
    node->store->commit(swap_record(next, job.revision));
  }
}

inline void ControlWorld::work(Node* node) {
  const WorkerOrders orders = node->worker->step(now_ns(), node->jobs);
  for (const ProcessOrder& start : orders.start) {
    if (!started_.insert({start.job, start.incarnation}).second) breach = "an incarnation is started twice";
    const int64_t starts_ns = now_ns() + static_cast<int64_t>(random.between(300, 1000)) * kMillisecond;
    const uint32_t layout = node->jobs.find(start.job)->record.layout;
    node->tasks[{start.job, start.incarnation}] = {.order = start, .starts_ns = starts_ns, .layout = layout};
  }
  for (const ProcessOrder& kill : orders.kill) end_task(&node->tasks.at({kill.job, kill.incarnation}), 0, 9);
  const auto& key = node->leadership->key();
  if (!orders.report || !key || !key->holder) return;
  const size_t self = index(node->uuid);
  send(self, index(*key->holder), [this, report = node->worker->report(node->jobs), from = node->uuid](Node* at) {
    if (at->leader) at->leader->hear(from, report, now_ns());
  });
}

// The task dials the one before it. That answers unless it knows a newer incarnation of who dials (E10).
inline void ControlWorld::reach_peer(Node* node, Task* task, const KnownJob& job) {
  const uint32_t before = task->order.process.value - 1;
  const Incarnation peer = job.record.processes[before].incarnation;
  if (task->peer != peer) {
    task->peer = peer;
    task->peer_ns = now_ns();
  }
  for (Node& other : nodes_) {
    const auto found = other.tasks.find({task->order.job, peer});
    if (found == other.tasks.end() || job.endpoints[before].empty() || !linked(index(node->uuid), index(other.uuid)))
      continue;
    const Task& there = found->second;
    const JobRecord& seen = other.jobs.find(task->order.job)->record;
    if (seen.layout != task->layout) continue;  // E2
    const Incarnation known = seen.processes[task->order.process.value].incarnation;
    if (!there.opened || there.hangs || known > task->order.incarnation) continue;
    task->peer_ns = now_ns();
    if (there.epoch > task->epoch) task->epoch = task->epoch.next();
  }
}

// A new log behind the source begins with the state of the layout before, which takes a while. False: not yet.
inline bool ControlWorld::load(const JobRecord& record, Task* task, Log* log) {
  if (log->loaded || record.begins_behind.value == 0 || task->order.process.value == 0) return true;
  const Log& old = this->log(record.id, record.layout - 1, 1);
  if (old.deleted) breach = "a task wants the logs of the layout before, which are deleted";
  if (old.last != record.begins_behind) breach = "a task loads the state of another epoch than it goes on behind";
  if (random.coin()) return false;
  log->last = record.begins_behind;
  return log->loaded = true;
}

inline void ControlWorld::read_input(const JobRecord& record, Task* task, Log* log) {
  if (log->final) return;
  if (pauses(record)) {
    task->stopped_behind = task->epoch;
    return;
  }
  log->final = task->epoch.value == kEpochs || record.state == JobState::kDraining;
  if (!log->final) task->epoch = task->epoch.next();
}

// False: it is fenced.
inline bool ControlWorld::advance(Node* node, Task* task) {
  const KnownJob& job = *node->jobs.find(task->order.job);
  const uint32_t process = task->order.process.value;
  Log& log = this->log(task->order.job, task->layout, process);
  if (log.writer > task->order.incarnation) return false;
  log.writer = task->order.incarnation;
  if (!task->opened && !load(job.record, task, &log)) return true;
  if (!std::exchange(task->opened, true)) task->epoch = log.last;
  if (process > 0) {
    reach_peer(node, task, job);
  } else {
    read_input(job.record, task, &log);
  }
  if (process + 1 == job.record.processes.size() && task->epoch != log.last) {
    Epoch& output = outputs_[task->order.job];
    if (task->epoch != output.next()) breach = "the output lacks an epoch, or gets one twice";
    output = task->epoch;
  }
  log.last = task->epoch;
  return true;
}

inline ProcessReport ControlWorld::report_of(const Node& node, const Task& task, const KnownJob& job) {
  ProcessReport report{.job = task.order.job, .process = task.order.process, .incarnation = task.order.incarnation};
  report.epoch = task.epoch;
  if (!task.opened) return report;
  const uint32_t process = task.order.process.value;
  const bool last = process + 1 == job.record.processes.size();
  const Log& first = log(report.job, task.layout, 0);
  const bool finished =
      first.final && task.epoch == first.last && (last || log(report.job, task.layout, process + 1).last == first.last);
  report.state = finished ? ProcessReport::State::kFinished : ProcessReport::State::kRunning;
  report.stopped_behind = task.stopped_behind;
  report.endpoint = absl::StrCat(node.name, "/", report.incarnation.value);
  if (process > 0 && now_ns() - task.peer_ns >= 10 * kSecond) report.unreachable = {task.peer};
  return report;
}

inline void ControlWorld::step_tasks(Node* node) {
  for (auto at = node->tasks.begin(); at != node->tasks.end();) {
    Task& task = at->second;
    const KnownJob* job = node->jobs.find(task.order.job);
    const bool works = task.ends_ns == kNever && !task.hangs && now_ns() >= task.starts_ns;
    if (works && !advance(node, &task)) end_task(&task, 0, 0);
    if (task.ends_ns > now_ns()) {
      if (!task.hangs) node->worker->hear(now_ns(), report_of(*node, task, *job));
      ++at;
      continue;
    }
    node->worker->exited(task.order, end_of(task.exit, "no luck"));
    at = node->tasks.erase(at);
  }
}

inline void ControlWorld::check() {
  if (std::exchange(checked_, meta_.table().revision()) == meta_.table().revision()) return;
  for (const JobRecord& record : records()) {
    const auto [seen, fresh] = seen_.try_emplace(record.id, record);
    const std::vector<Assignment>& before = seen->second.processes;
    const bool changed = record.layout != seen->second.layout;
    for (size_t i = 0; i < record.processes.size() && !fresh; ++i) {
      const Incarnation now = record.processes[i].incarnation;
      if (!changed && now == before[i].incarnation) continue;
      if (now.value <= seen->second.minted) breach = "an incarnation is minted twice";
      counts["replaced"] += changed ? 0 : 1;
    }
    if (changed && log(record.id, 1, 0).final) breach = "a layout begins behind the end of the input";
    counts["changed"] += changed ? 1 : 0;
    if (record.state == JobState::kFailed) breach = absl::StrCat("a healthy job fails: ", record.reason);
    seen->second = record;
  }
}
}  // namespace rs
