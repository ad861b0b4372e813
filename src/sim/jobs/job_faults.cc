#include "sim/jobs/job_faults.h"

#include <algorithm>
#include <csignal>

#include "base/check.h"
#include "base/time.h"
#include "control/leadership.h"
#include "sim/jobs/job_watch.h"
#include "worker/node_message.h"

namespace rs::sim {
namespace {
constexpr uint64_t kMostOwnFailures = 3;  // four end a job
}

const std::map<std::string, JobFaults::Deed>& JobFaults::deeds() {
  using F = JobFaults;
  static const std::map<std::string, Deed> kDeeds = {{"kill", &F::kill},
                                                     {"kill_some", &F::kill_some},
                                                     {"kill_all", &F::kill_all},
                                                     {"kill_speaking", &F::kill_speaking},
                                                     {"kill_hearing", &F::kill_hearing},
                                                     {"kill_finished", &F::kill_finished},
                                                     {"fail", &F::fail},
                                                     {"hang", &F::hang},
                                                     {"replace", &F::replace},
                                                     {"late_signals", &F::late_signals},
                                                     {"stop", &F::stop},
                                                     {"drain", &F::drain},
                                                     {"rescale", &F::rescale},
                                                     {"storm", &F::storm},
                                                     {"in_recovery", &F::in_recovery},
                                                     {"in_change", &F::in_change},
                                                     {"in_update", &F::in_update},
                                                     {"lag", &F::lag},
                                                     {"cut_off", &F::cut_off},
                                                     {"estrange", &F::estrange},
                                                     {"meta_down", &F::meta_down},
                                                     {"compact", &F::compact},
                                                     {"slow_disk", &F::slow_disk},
                                                     {"crash", &F::crash},
                                                     {"crash_leader", &F::crash_leader},
                                                     {"split", &F::split},
                                                     {"kill_adjacent", &F::kill_adjacent},
                                                     {"zombie", &F::zombie},
                                                     {"slow_sink", &F::slow_sink},
                                                     {"crash_two", &F::crash_two},
                                                     {"crash_all", &F::crash_all},
                                                     {"power_loss", &F::power_loss},
                                                     {"crash_primary", &F::crash_primary},
                                                     {"pause", &F::pause},
                                                     {"starve", &F::starve},
                                                     {"drain_node", &F::drain_node},
                                                     {"rolling_restart", &F::rolling_restart},
                                                     {"pause_leader", &F::pause_leader},
                                                     {"revoke", &F::revoke},
                                                     {"meta_away", &F::meta_away},
                                                     {"meta_full", &F::meta_full},
                                                     {"full_disk", &F::full_disk},
                                                     {"loss", &F::loss},
                                                     {"one_way", &F::one_way},
                                                     {"long_split", &F::long_split},
                                                     {"cut_link", &F::cut_link},
                                                     {"copy_node", &F::copy_node}};
  return kDeeds;
}

std::vector<std::string> JobFaults::names() {
  std::vector<std::string> all = {"leader_at_step"};  // It is armed by begin(), and not at a random time.
  for (const auto& [name, deed] : deeds()) all.push_back(name);
  return all;
}

void JobFaults::later(int64_t ns, std::function<void()> event) {
  world_.scheduler.post(world_.clock.now_ns() + ns, std::move(event));
}

void JobFaults::begin(int64_t weather_ns) {
  usual_signal_ns_ = cluster_.tasks().most_signal_ns;
  std::vector<std::string> names;
  for (const auto& [name, times] : workload_.faults) names.push_back(name);
  for (const uint64_t kinds = workload_.knob("kinds").draw(&random_); kinds > 0 && names.size() > kinds;)
    names.erase(names.begin() + static_cast<std::ptrdiff_t>(random_.below(names.size())));
  for (const std::string& name : names) {
    for (uint64_t times = workload_.fault(name).draw(&random_); times > 0; --times) {
      const auto ns = static_cast<int64_t>(random_.below(static_cast<uint64_t>(weather_ns)));
      if (name == "leader_at_step")
        aim_at_leader(ns);
      else
        later(ns, [this, name] { strike(name); });
    }
  }
}

void JobFaults::strike(const std::string& name) {
  if (mended_) return;
  const bool tasks_run = !cluster_.tasks().living().empty();
  const bool wasted = !tasks_run && workload_.knob("kinds").high > 0;  // A seed with few faults aims them.
  if (wasted || !(this->*deeds().at(name))()) return later(between_ms(10, 150), [this, name] { strike(name); });
  ++counts_[name];
}

bool JobFaults::heal_after(int64_t ns, std::function<void()> heal) {
  lasts_until_ns_ = std::max(lasts_until_ns_, world_.clock.now_ns() + ns);
  later(ns, [this, heal = std::move(heal)] {
    if (!mended_) heal();
  });
  return true;
}

void JobFaults::mend() {
  mended_ = true;
  cluster_.tasks().most_signal_ns = usual_signal_ns_;
  world_.disk.latency().factor = 1;
  cluster_.wire().heal();
  if (cut_link_) cluster_.cut(cut_link_->first, cut_link_->second);
  for (size_t from = 0; from < cluster_.size(); ++from)
    for (size_t to = 0; to < cluster_.size(); ++to)
      cluster_.wire().faults(cluster_.home(from).host, cluster_.home(to).host).breaks = 0;
  set_loss(0);
  world_.disk.empty();
  cluster_.meta().faults.full = false;
  cluster_.meta().faults.late = 0;
  if (meta_down_) cluster_.meta().up();
  for (const Uuid& client : lagging_)
    if (client != cut_off_) cluster_.meta().mend(client);
  for (size_t node = 0; node < cluster_.size(); ++node)
    if (!cluster_.lives(node)) cluster_.boot(node);
}

// ------------------------------------------------------------------------------------------------ tasks

bool JobFaults::kill_tasks(size_t count) {
  std::vector<const TaskLife*> living = cluster_.tasks().living();
  const bool any = !living.empty();
  for (; count > 0 && !living.empty(); --count) {
    const size_t victim = random_.below(living.size());
    cluster_.tasks().end(*living[victim], SIGKILL);
    living.erase(living.begin() + static_cast<std::ptrdiff_t>(victim));
  }
  if (any) passed(JobStep::kExit);
  return any;
}

bool JobFaults::kill_adjacent() {
  std::vector<const TaskLife*> living = cluster_.tasks().living();
  if (living.empty()) return false;
  const SubmittedJob& job = steps_.jobs().at(random_.pick(living)->job()).spec;
  const ChannelSpec channel = job.graph.channels[random_.below(job.graph.channels.size())];
  const auto is_end = [&](TaskId task) { return task == channel.from || task == channel.to; };
  bool any = false;
  for (uint32_t process = 0; process < job.processes.size(); ++process)
    if (std::ranges::any_of(job.processes[process], is_end)) any |= kill_process(job.id, ProcessId(process));
  return any;
}

bool JobFaults::wait_for(bool hearing) {
  std::vector<std::pair<bool, uint16_t>> known;
  for (const auto& frame : frames_)
    if (frame.first == hearing) known.push_back(frame);
  if (known.empty()) return false;
  awaited_.insert(random_.pick(known));
  return true;
}

bool JobFaults::kill_finished() {
  ++awaits_finished_;
  return true;
}

void JobFaults::says(const TaskLife& life, io::ConnectionId, const io::Frame& frame) {
  const std::pair said(false, frame.type);
  frames_.insert(said);
  const auto awaited = awaited_.find(said);
  if (!mended_ && awaited != awaited_.end() && random_.coin()) {
    awaited_.erase(awaited);
    return cluster_.tasks().crash(life);
  }
  if ((awaits_finished_ == 0 && leader_steps_.empty()) || !node_message_bounds().contains(frame.type)) return;
  const StatusOr<NodeMessage> message = decode_message(frame);
  const auto* report = message.ok() ? std::get_if<TaskReport>(&*message) : nullptr;
  if (report == nullptr || report->report.state != ProcessReport::State::kFinished) return;
  passed(JobStep::kFinish);
  if (awaits_finished_ == 0 || mended_) return;
  --awaits_finished_;
  cluster_.tasks().crash(life);
}

void JobFaults::hears(const TaskLife& life, const io::NetEvent& event) {
  const auto* received = std::get_if<io::Received>(&event);
  if (received == nullptr) return;
  const std::pair heard(true, received->frame.type);
  frames_.insert(heard);
  const auto awaited = awaited_.find(heard);
  if (mended_ || awaited == awaited_.end() || random_.coin()) return;
  awaited_.erase(awaited);
  cluster_.tasks().crash(life);
}

bool JobFaults::fail() {
  std::vector<const TaskLife*> living = cluster_.tasks().living();
  std::erase_if(living, [this](const TaskLife* life) { return own_failures_[life->job()] == kMostOwnFailures; });
  if (living.empty()) return false;
  const TaskLife& victim = *random_.pick(living);
  ++own_failures_[victim.job()];
  cluster_.tasks().end(victim, SIGSEGV);
  return true;
}

bool JobFaults::hang() {
  std::vector<const TaskLife*> living = cluster_.tasks().living();
  if (living.empty()) return false;
  const int64_t ns = random_.coin() ? between_ms(10, 1'000) : between_ms(1'000, 15'000);
  world_.scheduler.pause(random_.pick(living)->process(), world_.clock.now_ns() + ns);
  return true;
}

bool JobFaults::zombie() {
  std::vector<const TaskLife*> living = cluster_.tasks().living();
  const size_t node = some_node();
  if (living.empty() || !cluster_.lives(node)) return false;
  const TaskLife& victim = *random_.pick(living);
  const int64_t ns = long_time_ns(120), wakes_ns = world_.clock.now_ns() + ns;
  world_.scheduler.pause(victim.process(), wakes_ns);
  cluster_.tasks().spare(victim, wakes_ns + kSecond);
  if (ns < kProcessSilenceNs) replace_process(node, victim);  // Its node would not give it up in time.
  return true;
}

bool JobFaults::slow_sink() {
  for (const TaskLife* life : cluster_.tasks().living()) {
    if (life->number().value + 1 < life->begun_with().processes.size()) continue;
    starve_process(life->process(), 10);
    return true;
  }
  return false;
}

bool JobFaults::replace() {
  std::vector<const TaskLife*> living = cluster_.tasks().living();
  const size_t node = some_node();
  if (living.empty() || !cluster_.lives(node)) return false;
  replace_process(node, *random_.pick(living));
  return true;
}

// As a leader does that takes a process for dead, rightly or not.
void JobFaults::replace_process(size_t node, const TaskLife& life) {
  cluster_[node].order([this, id = life.job(), number = life.number().value](NodeCore& core) {
    std::vector<Uuid> nodes = core.jobs().living();
    const KnownJob* job = core.jobs().jobs().find(id);
    if (job == nullptr || has_ended(job->record.state) || number >= job->record.processes.size() || nodes.empty())
      return;
    if (job->record.fills_behind && number != 0) return;  // During a fill, a leader replaces only its process.
    JobRecord next = job->record;
    next.processes[number].node = random_.pick(nodes);
    next.processes[number].incarnation = Incarnation(++next.minted);
    io::MetaTransaction swap = swap_record(next, job->revision);
    swap.writes.push_back({std::string(kFaultKey), id, {}});
    core.jobs().commit(std::move(swap), [](const Status&) {});
  });
}

bool JobFaults::late_signals() {
  cluster_.tasks().most_signal_ns = 5 * kSecond;
  return heal_later([this] { cluster_.tasks().most_signal_ns = usual_signal_ns_; });
}

// ------------------------------------------------------------------------------------------------ what they rely on

bool JobFaults::lag() {
  const size_t node = some_node();
  if (!cluster_.lives(node)) return false;
  const Uuid client = cluster_[node].jobs_client();
  cluster_.meta().cut_off(client);
  lagging_.insert(client);
  return heal_later([this, client] {
    if (client != cut_off_) cluster_.meta().mend(client);
  });
}

bool JobFaults::cut_off() {
  const size_t node = some_node();
  if (!cluster_.lives(node) || cut_off_) return false;
  cut_off_ = cluster_[node].jobs_client();
  cluster_.meta().cut_off(*cut_off_);
  return true;
}

bool JobFaults::compact() {
  if (!lag()) return false;
  later(between_ms(50, 500), [this] { cluster_.meta().compact(); });
  return true;
}

bool JobFaults::slow_disk() {
  io::DiskLatency& latency = world_.disk.latency();
  latency.factor = 100;
  latency.below = cluster_.home(some_node()).folder + "/";
  return heal_later([&latency] { latency.factor = 1; });
}

bool JobFaults::crash_node(size_t node) {
  if (!cluster_.lives(node)) return false;
  cluster_.crash(node);
  const int64_t away_ns = random_.coin() ? between_ms(10, 1'000) : outage_ns();
  lasts_until_ns_ = std::max(lasts_until_ns_, world_.clock.now_ns() + away_ns);
  later(away_ns, [this, node] {
    if (!cluster_.lives(node)) cluster_.boot(node);
  });
  return true;
}

bool JobFaults::crash() { return crash_node(some_node()); }

bool JobFaults::crash_leader() {
  const std::optional<size_t> node = cluster_.leader();
  return node && crash_node(*node);
}

bool JobFaults::estrange() {
  const std::optional<size_t> leads = cluster_.leader();
  const size_t node = some_node();
  if (!leads || leads == node || !cluster_.lives(node)) return false;
  const io::HostId one = cluster_.home(node).host, other = cluster_.home(*leads).host;
  cluster_.wire().faults(one, other).blocked = cluster_.wire().faults(other, one).blocked = true;
  const Uuid client = cluster_[node].jobs_client();
  cluster_.meta().cut_off(client);
  lagging_.insert(client);
  return heal_later([this, client] {
    cluster_.wire().heal();
    if (client != cut_off_) cluster_.meta().mend(client);
  });
}

bool JobFaults::split() {
  cluster_.wire().split({cluster_.home(some_node()).host});
  return heal_later([this] { cluster_.wire().heal(); });
}
}  // namespace rs::sim
