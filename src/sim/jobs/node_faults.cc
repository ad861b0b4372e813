// The faults of job_faults.h that hit whole nodes, the leader, the meta store, disks and the network.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"
#include "hydfs/name.h"
#include "sim/jobs/job_faults.h"

namespace rs::sim {
// Minutes cost a hundred times as much as the rest of a seed, so most long faults are cut to just above the lease and
// the time limits of connections. Nothing is mended before the fault is over.
int64_t JobFaults::long_time_ns(int64_t seconds) {
  const bool uncut = random_.below(1'000) < workload_.knob("uncut").draw(&random_);
  const int64_t ns = uncut ? seconds * kSecond : between_ms(3'000, 5'000);
  if (uncut) ++counts_[absl::StrCat("of ", seconds, " s")];
  lasts_until_ns_ = std::max(lasts_until_ns_, world_.clock.now_ns() + ns);
  return ns;
}

// The process runs for a few milliseconds at a time.
void JobFaults::starve_process(io::ProcessId process, int times) {
  if (times == 0 || mended_) return;
  const int64_t ns = between_ms(50, 250);
  world_.scheduler.pause(process, world_.clock.now_ns() + ns);
  later(ns + between_ms(1, 10), [this, process, times] { starve_process(process, times - 1); });
}

// ------------------------------------------------------------------------------------------------ nodes

bool JobFaults::crash_two() {
  const size_t one = some_node(), other = some_node();
  return one != other && cluster_.lives(other) && crash_node(one) && crash_node(other);
}

bool JobFaults::crash_all() {
  for (size_t node = 0; node < cluster_.size(); ++node) crash_node(node);
  return true;
}

bool JobFaults::power_loss() {
  kill_all();
  crash_all();
  world_.power_loss();
  return true;
}

bool JobFaults::crash_primary() {
  const std::vector<const TaskLife*> tasks = cluster_.tasks().living();
  if (tasks.empty()) return false;
  const TaskLife& task = *tasks[random_.below(tasks.size())];
  const std::string file =
      random_.coin() ? task.begun_with().output : log_name(steps_.jobs().at(task.job()).spec, 1, TaskId(0));
  for (size_t node = 0; node < cluster_.size(); ++node) {
    if (!cluster_.lives(node)) continue;
    const hydfs::Replica* replica = cluster_[node].core().file_deps().fs.host().replica(hydfs::group_of(file));
    if (replica != nullptr && replica->leads()) return crash_node(node);
  }
  return false;
}

bool JobFaults::pause_node(std::optional<size_t> node, int64_t ns) {
  if (!node || !cluster_.lives(*node)) return false;
  cluster_.pause(*node, ns, random_.coin());
  return true;
}

bool JobFaults::starve() {
  const size_t node = some_node();
  if (cluster_.lives(node)) starve_process(cluster_[node].process(), 10);
  return cluster_.lives(node);
}

bool JobFaults::drain_node() {
  JobOrder order{.kind = JobOrder::Kind::kDrain, .drain = true, .node = cluster_.home(some_node()).name};
  clients_.request(order);
  order.drain = false;
  return heal_later([this, order] { clients_.request(order); });
}

// A copy counts as a lost replica until it has caught up, so a run has at most one.
bool JobFaults::copy_node() {
  if (std::exchange(copied_, true)) return false;
  const size_t node = some_node();
  return heal_after(between_ms(50, 1'500), [this, node, copy = cluster_.copy_directory(node)] {
    if (random_.below(3) == 0) cluster_.crash(node);
    cluster_.boot_copy(node, copy, outage_ns());
  });
}

// Drains the node, lets it leave, starts it again, and goes on with the next one. It never waits for a step's success.
bool JobFaults::restart_from(size_t node) {
  RS_CHECK(node <= cluster_.size(), "the nodes are restarted in their order");
  if (node == cluster_.size() || mended_) return true;
  const int64_t step_ns = between_ms(20, 300);
  lasts_until_ns_ = std::max(lasts_until_ns_, world_.clock.now_ns() + 4 * step_ns);
  clients_.request({.kind = JobOrder::Kind::kDrain, .drain = true, .node = cluster_.home(node).name});
  later(step_ns, [this, node] { cluster_.leave(node); });
  later(2 * step_ns, [this, node] {
    cluster_.crash(node);
    cluster_.boot(node);
  });
  later(3 * step_ns, [this, node] { restart_from(node + 1); });
  return true;
}

// ------------------------------------------------------------------------------------------------ the leader

// Arms the fault, and later causes the step if a job would not take it by itself.
void JobFaults::aim_at_leader(int64_t cause_ns) {
  const auto step = static_cast<JobStep>(workload_.knob("job_step").draw(&random_));
  leader_steps_.insert(step);
  const char* const cause = step == JobStep::kExit || step == JobStep::kReplace ? "kill"
                            : step == JobStep::kStop                            ? "drain"
                            : step == JobStep::kCancel                          ? "stop"
                                                                                : nullptr;
  if (cause != nullptr) later(cause_ns, [this, cause] { strike(cause); });
}

void JobFaults::passed(JobStep step) {
  if (leader_steps_.erase(step) == 0) return;
  later(random_.coin() ? 0 : between_ms(0, 15), [this, step] {
    const bool dies = random_.coin();
    if (!(dies ? crash_leader() : pause_node(cluster_.leader(), outage_ns()))) return;
    ++counts_["leader_at_step"];
    ++counts_[absl::StrCat(dies ? "leader dies at " : "leader pauses at ", kJobSteps.at(static_cast<size_t>(step)))];
  });
}

bool JobFaults::revoke() {
  const auto leases = cluster_.meta().table().leases();
  if (meta_down_ || leases.empty()) return false;
  for (const auto& [lease, ttl_ms] : leases) cluster_.meta().end_lease(lease);
  return true;
}

// ------------------------------------------------------------------------------------------------ stores and network

bool JobFaults::meta_down_for(int64_t ns) {
  RS_CHECK(!meta_down_, "it goes down once");
  meta_down_ = true;
  cluster_.meta().down();
  return heal_after(ns, [this] {
    cluster_.meta().up();
    meta_down_ = false;
  });
}

bool JobFaults::meta_full() {
  cluster_.meta().faults.full = true;
  return heal_later([this] { cluster_.meta().faults.full = false; });
}

bool JobFaults::full_disk() {
  const bool all = random_.coin();
  const size_t one = some_node();
  for (size_t node = 0; node < cluster_.size(); ++node)
    if (all || node == one) cluster_.fill_disk(node);
  return heal_later([this] { world_.disk.empty(); });
}

void JobFaults::set_loss(double loss) {
  for (size_t from = 0; from < cluster_.size(); ++from)
    for (size_t to = 0; to < cluster_.size(); ++to)
      if (from != to) cluster_.wire().faults(cluster_.home(from).host, cluster_.home(to).host).loss = loss;
}

bool JobFaults::loss() {
  set_loss(0.1);
  return heal_later([this] { set_loss(0); });
}

bool JobFaults::one_way() {
  const size_t from = some_node(), to = some_node();
  if (from == to) return false;
  cluster_.wire().faults(cluster_.home(from).host, cluster_.home(to).host).blocked = true;
  return heal_later([this] { cluster_.wire().heal(); });
}

bool JobFaults::cut_link() {
  const size_t one = random_.coin() ? cluster_.leader().value_or(0) : some_node(), other = some_node();
  if (cut_link_ || one == other) return false;
  cut_link_.emplace(one, other);
  cluster_.cut(one, other);
  return true;
}

bool JobFaults::long_split() {
  cluster_.wire().split({cluster_.home(some_node()).host, cluster_.home(some_node()).host});
  return heal_after(long_time_ns(300), [this] { cluster_.wire().heal(); });
}
}  // namespace rs::sim
