#include "node/jobs/job_host.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "base/variants.h"
#include "engine/errors/added_quarantine.h"
#include "io/address.h"
#include "node/jobs/job_families.h"
#include "node/jobs/job_log_files.h"
#include "node/jobs/job_scaling.h"
#include "node/jobs/plan_sweep.h"
#include "node/jobs/snapshot_orders.h"
#include "node/jobs/wal_watch.h"
#include "node/released/fact_migration.h"

namespace rs {
namespace {
enum : uint16_t { kReportFrame = io::kFirstFrameType + 80, kUpdateFrame, kQuestionFrame, kAnswerFrame };
constexpr int64_t kChildPollNs = 10 * kMillisecond;
constexpr int64_t kQuestionPatienceNs = 5 * kSecond;
constexpr int64_t kWatchPatienceNs = 2 * kSecond;

// The outcome of a transaction as people read it. Its code stays.
Status explained_outcome(const Status& outcome) {
  const ErrorDetails details = {{"why", std::string(outcome.message())},
                                {"next", "check the meta store with rainstorm status"}};
  if (absl::IsAborted(outcome))
    return make_error(ErrorId::kNotDecided, "nothing was changed: the meta store did not accept the change", details);
  if (absl::IsResourceExhausted(outcome))
    return make_error(ErrorId::kNoRoomToDecide, "nothing was changed: the meta store is out of space", details);
  if (absl::IsUnavailable(outcome))
    return make_error(ErrorId::kPerhapsDecided,
                      "the meta store did not confirm the change, which may still take effect", details);
  return outcome;
}

ClusterNode::State cluster_state_of(membership::State state) {
  if (membership::final(state)) return ClusterNode::State::kLost;
  return state == membership::State::kSuspect ? ClusterNode::State::kSuspect : ClusterNode::State::kAlive;
}
}  // namespace

std::map<uint16_t, uint32_t> job_frame_bounds() {
  return {{kReportFrame, kMaxNodeReportBytes},
          {kUpdateFrame, kMaxJobUpdateBytes},
          {kQuestionFrame, kMaxQuestionBytes},
          {kAnswerFrame, kMaxAnswerBytes}};
}

JobHost::JobHost(JobHostOptions options, const Deps& deps)
    : options_(std::move(options)),
      deps_(deps),
      links_(&deps.network, &deps.clock, &deps.random),
      worker_(options_.node),
      drained_(options_.node),
      leadership_(options_.node),
      files_({deps.files, deps.directory, deps.children, options_.folder, options_.own_path}),
      task_links_({deps.files, deps.storage, deps.job_network, options_.log_segment_bytes}),
      children_(&deps.children, options_.own_path),
      cleanup_({deps.files, deps.storage, deps.external, deps.wake},
               [this](io::MetaTransaction next) {
                 commit(while_leading(leader_->term(), std::move(next)), [](const auto&) {});
               }),
      snapshots_({options_.node, options_.own_path, options_.cluster, options_.name, options_.connections},
                 &deps.children) {
  RS_CHECK(options_.node != Uuid() && deps_.job_network, "records name nodes by their id, and jobs have networks");
  for (const std::string_view prefix : {kJobKeys, kLeaderKey, kLastJobKey, kDrainedKeys, kCutKeys, kReleaseKeys})
    deps_.meta.watch(std::string(prefix));
}

JobHost::~JobHost() = default;

// Each node speaks over connections that it dialled, and hears over those that it accepted.
bool JobHost::handle(const io::NetEvent& event) {
  if (links_.handle(event)) return true;
  if (const auto* accepted = std::get_if<io::Accepted>(&event)) accepted_[accepted->connection] = accepted->peer.node;
  if (const auto* closed = std::get_if<io::Closed>(&event)) accepted_.erase(closed->connection);
  const auto* received = std::get_if<io::Received>(&event);
  if (received == nullptr || received->frame.type < kReportFrame || received->frame.type > kAnswerFrame) return false;
  const auto from = accepted_.find(received->connection);
  if (from != accepted_.end()) received_.emplace_back(from->second, received->frame);
  return true;
}

// Most steps only pass on a request of a task. What takes time for each job or node is done only after news, and
// otherwise in the first step after kReviewNs.
int64_t JobHost::step() {
  constexpr int64_t kReviewNs = 100 * kMillisecond;
  const int64_t now_ns = this->now_ns();
  next_ns_ = now_ns + kSecond;
  see_members();
  links_.take();  // what waits is tried at each step, whatever changed
  links_.writable();
  take_meta();
  if (now_ns >= review_ns_) {
    see_drains_and_disks(now_ns);
    see_releases(now_ns);
    snapshots_.step(known_, deps_.clock.wall_ns());
  }
  for (const auto& [from, frame] : std::exchange(received_, {})) {
    if (frame.type != kReportFrame) processes_ns_ = 0;
    receive(from, frame);
  }
  hear_processes(now_ns);
  const bool reviews = now_ns >= std::min(review_ns_, processes_ns_) || !starting_.empty();
  if (reviews) {
    claim_tasks(now_ns);
    run_processes(now_ns);
  }
  next_ns_ = std::min(next_ns_, processes_ns_);
  keep_lease(now_ns);
  lead(nodes_, now_ns);
  if (reviews || processes_ns_ == 0) tell_processes();
  if (now_ns >= review_ns_) review_ns_ = now_ns + kReviewNs;
  bound_logs(now_ns);
  give_up_questions(now_ns);
  send_waiting(now_ns);
  const int64_t meta_ns = deps_.meta.step();
  has_news_ = take_meta();
  return std::min({next_ns_, links_.step(), meta_ns});
}

// ------------------------------------------------------------------------------------------------ the meta store

io::MetaCall JobHost::commit(io::MetaTransaction transaction, Committed done) {
  const io::MetaCall call = commit_and_watch(
      std::move(transaction), [done = std::move(done)](const StatusOr<io::Revision>& at) { done(at.status()); });
  commits_.at(call).watched = false;
  return call;
}

io::MetaCall JobHost::commit_and_watch(io::MetaTransaction transaction, Watched done) {
  const io::MetaCall call = deps_.meta.commit(std::move(transaction));
  RS_CHECK(commits_.emplace(call, Commit{std::move(done), true}).second, "a call has one number and one answer");
  has_news_ = true;
  return call;
}

// A full store takes no write. The caller's own compare-and-swap is safe without this, so it may go on.
io::MetaCall JobHost::catch_up(Committed done) {
  io::MetaTransaction sync{{}, {{std::string(kSyncKey), "1", {}}}};
  return commit_and_watch(std::move(sync), [done = std::move(done)](const StatusOr<io::Revision>& at) {
    done(absl::IsResourceExhausted(at.status()) ? Ok() : at.status());
  });
}

void JobHost::forget(io::MetaCall call) {
  commits_.erase(call);
  unseen_.erase(call);
}

// A callback may forget other calls, so the search starts over after each.
void JobHost::finish_watched() {
  const auto is_due = [this](const auto& entry) {
    return entry.second.revision <= known_.watched() || entry.second.until_ns <= now_ns();
  };
  for (auto due = std::ranges::find_if(unseen_, is_due); due != unseen_.end();
       due = std::ranges::find_if(unseen_, is_due)) {
    const Unseen seen = std::move(unseen_.extract(due).mapped());
    seen.done(seen.revision);
    deps_.files.news();
  }
}

void JobHost::note_outcome(const Status& status) {
  meta_full_ = absl::IsResourceExhausted(status);
  if (!status.ok()) take_key_ns_ = now_ns() + kLeaderTurnNs;
}

bool JobHost::take_meta() {
  const std::vector<io::MetaEvent> events = deps_.meta.take();
  for (const io::MetaEvent& event : events) {
    lead_ns_ = review_ns_ = 0;
    if (const auto key = leader_key(event)) leadership_.take(*key, now_ns());
    if (const auto* snapshot = std::get_if<io::MetaSnapshot>(&event)) known_.take(*snapshot);
    if (const auto* change = std::get_if<io::MetaChange>(&event)) known_.take(*change);
    drained_.take(event);
    cuts_.take(event);
    releases_.take(event);
    last_job_ = last_job_of(event, last_job_);
    if (const auto* lease = std::get_if<io::MetaLease>(&event); lease && granting_ == lease->call) {
      granting_.reset();
      note_outcome(lease->lease.status());
      if (lease->lease.ok()) lease_ = *lease->lease;
    }
    if (const auto* lost = std::get_if<io::MetaLeaseLost>(&event); lost && lost->lease == lease_) lease_ = {};
    const auto* committed = std::get_if<io::MetaCommitted>(&event);
    const auto done = committed == nullptr ? commits_.end() : commits_.find(committed->call);
    if (done == commits_.end()) continue;
    Commit call = std::move(commits_.extract(done).mapped());
    note_outcome(committed->revision.status());
    if (!committed->revision.ok())
      call.done(explained_outcome(committed->revision.status()));
    else if (call.watched)
      unseen_[committed->call] = {*committed->revision, std::move(call.done), now_ns() + kWatchPatienceNs};
    else
      call.done(committed->revision);
  }
  finish_watched();
  return !events.empty();
}

void JobHost::see_members() {
  const auto view = deps_.files.view();
  if (view->number == seen_) return;
  links_.see(*view);
  seen_ = view->number;
  lead_ns_ = review_ns_ = 0;
  nodes_.clear();
  for (const membership::ListedMember& listed : view->members) {
    const ClusterNode node{listed.member.id.node, listed.member.name, cluster_state_of(listed.member.standing.state),
                           listed.member.id.generation.value, listed.updated_ns};
    const auto known =
        std::find_if(nodes_.begin(), nodes_.end(), [&](const ClusterNode& other) { return other.node == node.node; });
    if (known == nodes_.end())
      nodes_.push_back(node);
    else if (node.state < known->state)
      *known = node;  // an earlier life of the same node is listed too
  }
}

std::vector<Uuid> JobHost::living() const {
  std::vector<Uuid> living;
  for (const ClusterNode& node : nodes_)
    if (node.state != ClusterNode::State::kLost) living.push_back(node.node);
  return living;
}

bool JobHost::is_full(const Uuid& node) const {
  return deps_.files.fs.host().disk_of(node).room == hydfs::Room::kNoAppends;
}

void JobHost::see_drains_and_disks(int64_t now_ns) {
  for (ClusterNode& node : nodes_) {
    node.drained = drained_.contains(node.node);
    node.full = is_full(node.node);
  }
  cuts_.mark(&nodes_);
  std::optional<io::MetaTransaction> end = now_ns < undrain_ns_ ? std::nullopt : drained_.end_former_drain();
  if (!end) return;
  undrain_ns_ = kNever;
  commit(*std::move(end), [this](const Status&) { undrain_ns_ = this->now_ns() + kSecond; });
}

void JobHost::see_cuts(const std::set<Uuid>& peers) {
  std::optional<io::MetaTransaction> announcement = cuts_.announcement(options_.node, peers);
  if (!announcement || now_ns() < announce_cuts_ns_) return;
  announce_cuts_ns_ = kNever;
  commit(*std::move(announcement), [this](const Status&) { announce_cuts_ns_ = now_ns() + kSecond; });
}

void JobHost::see_releases(int64_t now_ns) {
  for (ClusterNode& node : nodes_) {
    const bool is_self = node.node == options_.node;
    node.level = is_self ? kReleaseLevel : releases_.level_of(node, now_ns);
    node.has_metrics = is_self || releases_.has_metrics(node);
    if (!is_self || now_ns < announce_ns_) continue;
    std::optional<io::MetaTransaction> announcement = releases_.announcement(node);
    if (!announcement) continue;
    announce_ns_ = kNever;
    commit(*std::move(announcement), [this](const Status&) { announce_ns_ = this->now_ns() + kSecond; });
  }
}

bool JobHost::is_older(const Uuid& node) const {
  return std::ranges::any_of(nodes_, [&](const ClusterNode& each) { return each.node == node && each.is_older(); });
}

bool JobHost::has_metrics(const Uuid& node) const {
  return node == options_.node ||
         std::ranges::any_of(nodes_, [&](const ClusterNode& each) { return each.node == node && each.has_metrics; });
}

bool JobHost::has_older_leader() const {
  return leadership_.key() && leadership_.key()->holder && is_older(*leadership_.key()->holder);
}

uint32_t JobHost::cluster_level() const {
  uint32_t level = kReleaseLevel;
  for (const ClusterNode& node : nodes_)
    if (node.state != ClusterNode::State::kLost) level = std::min(level, node.level);
  return level;
}

Status JobHost::check_releases(std::string_view feature, uint32_t level) const {
  const std::vector<std::string> older = older_nodes(nodes_, level);
  if (older.empty()) return Ok();
  return make_error(ErrorId::kPeerVersion, absl::StrCat(std::string(feature), " needs the same release on all nodes"),
                    {{"why", absl::StrCat("an older release runs on ", absl::StrJoin(older, ", "))},
                     {"next", "upgrade or stop those nodes, and repeat the command"}});
}

Status JobHost::enable_rest(SubmittedJob* job) const {
  const Status same = check_releases("--latency", kRestLevel);
  if (job->graph.latency_ms > 0) {
    RS_RETURN_IF_ERROR(same);
    job->is_numbered = true;
  }
  const bool divides_epochs = std::ranges::any_of(job->graph.tasks, [](const TaskSpec& task) {
    return rejects_rows(task) || (task.sink && !task.sink->partitioning.empty());
  });
  job->is_numbered |= same.ok() && divides_epochs;
  job->rests |= same.ok() && job->is_numbered && (has_endless_input(job->graph) || divides_epochs);
  return Ok();
}

bool JobHost::quarantine_rejected_rows(SubmittedJob* job) const {
  return cluster_level() >= kLevel040 && rs::quarantine_rejected_rows(&job->graph);
}

ProcessCounts JobHost::process_counts(const std::string& except_job) const {
  ProcessCounts counts;
  for (const auto& [id, job] : known_.all())
    if (id != except_job) count_processes(job.record, &counts);
  return counts;
}

// A new machine may have the name of a lost one.
const ClusterNode* JobHost::node_named(const std::string& name) const {
  const ClusterNode* found = nullptr;
  for (const ClusterNode& node : nodes_)
    if (node.name == name && (found == nullptr || node.state < found->state)) found = &node;
  return found;
}

std::vector<std::string> JobHost::warnings() const {
  std::vector<std::string> warnings = cuts_.warnings(nodes_);
  for (const ClusterNode& node : nodes_)
    if (node.drained && node.state != ClusterNode::State::kLost)
      warnings.push_back(absl::StrCat(node.name, " is drained: it accepts no tasks until it is restarted"));
  return warnings;
}

Obstacles JobHost::obstacles() const {
  Obstacles found{.meta = meta_full_ ? "the meta store is out of space" : std::string(deps_.meta.health().message())};
  for (const ClusterNode& node : nodes_)
    if (node.state != ClusterNode::State::kLost) found.disks[node.name] = deps_.files.fs.host().disk_of(node.node);
  return found;
}

JobAnswer JobHost::answer_without_leader(const std::string& job) const {
  return unled_answer({known_, Leader(io::Revision()), nodes_, deps_.clock.wall_ns(), obstacles()}, job);
}

void JobHost::measure(MetricSheet* sheet) const {
  sheet->gauge("jobs_leader", "1 if this node leads the jobs. Only that node exports their metrics.", leader_ ? 1 : 0);
  if (!leader_) return;
  std::vector<JobInfo> jobs = jobs_answer({known_, *leader_, nodes_, deps_.clock.wall_ns(), obstacles()}, "").jobs;
  wal_->add_to(&jobs);
  std::map<std::string, std::string> names = known_.names();
  for (JobInfo& job : jobs) job.name = names[job.id];
  const auto metrics_of = [this](const std::string& job) {
    const JobMonitor* const monitor = monitors_.find(job);
    return monitor == nullptr ? nullptr : &monitor->current();
  };
  measure_jobs(jobs, metrics_of, sheet);
}

// ------------------------------------------------------------------------------------------------ leading

void JobHost::keep_lease(int64_t now_ns) {
  std::vector<HeardMember> members;
  for (const membership::ListedMember& listed : deps_.files.view()->members) {
    const membership::State state = listed.member.standing.state;
    if (state != membership::State::kLeft)
      members.push_back({listed.member.id.node, state != membership::State::kFailed, listed.updated_ns});
  }
  switch (leadership_.decide(now_ns, members)) {
    case Leadership::Act::kNone:
      break;
    case Leadership::Act::kGiveBack:
      if (lease_.value != 0) deps_.meta.revoke(std::exchange(lease_, {}));
      break;
    case Leadership::Act::kTake:
      if (now_ns < take_key_ns_) break;
      if (lease_.value == 0 && !granting_) granting_ = deps_.meta.grant(kLeaderLeaseMs);
      if (lease_.value == 0 || taking_key_) break;
      RS_CHECK(leadership_.key(), "the key is taken as it was seen");
      taking_key_ = true;
      commit(take_leader_key(options_.node, *leadership_.key(), lease_),
             [this](const Status&) { taking_key_ = false; });
  }
  next_ns_ = std::min(next_ns_, now_ns + kLeaderTurnNs);
  // Connections are there before they are needed: a job begins with reports and updates.
  if (leadership_.key() && leadership_.key()->holder && !leadership_.leads()) links_.want(*leadership_.key()->holder);
  for (const ClusterNode& node : nodes_)
    if (leadership_.leads() && node.node != options_.node) links_.want(node.node);
}

void JobHost::lead(const std::vector<ClusterNode>& nodes, int64_t now_ns) {
  if (!leadership_.leads()) {
    cleanup_.stop();
    scaling_.reset();
    sweep_.reset();
    migration_.reset();
    wal_.reset();
    if (leader_) monitors_ = {};
    return leader_.reset();
  }
  const io::Revision term = leadership_.key()->modified;
  if (!leader_ || leader_->term() != term) {
    leader_.emplace(term);
    scaling_ = std::make_unique<JobScaling>(this, &monitors_);
    sweep_ = std::make_unique<PlanSweep>(this);
    migration_ = std::make_unique<FactMigration>(this);
    wal_ = std::make_unique<WalWatch>(this);
    lead_ns_ = 0;
    leader_->hear(options_.node, worker_.report(known_), now_ns);
    log_event(LogLevel::kInfo, "node leads", {{"term", term.value}});
  }
  next_ns_ = std::min(next_ns_, monitors_.step(known_, *leader_, now_ns, deps_.clock.wall_ns(), now_ns >= lead_ns_));
  sweep_->step();
  migration_->step();
  next_ns_ = std::min(next_ns_, wal_->step());
  if (now_ns < lead_ns_) {
    next_ns_ = std::min(next_ns_, lead_ns_);
    return;
  }
  LeaderOrders orders = leader_->step({now_ns, deps_.clock.wall_ns(), known_, nodes});
  for (LeaderOrders::Write& write : orders.writes) {
    io::MetaTransaction transaction = while_leading(term, write.transaction);
    commit(std::move(transaction), [this, write = std::move(write), term](const Status& status) {
      if (leader_ && leader_->term() == term) leader_->settled(write, status, this->now_ns());
    });
  }
  for (const auto& [node, update] : orders.updates) {
    if (node == options_.node) {
      known_.take(update);
      processes_ns_ = 0;
    } else {
      send_update(node, update);
    }
  }
  scaling_->step(*leader_, &orders.log);
  for (const LeaderOrders::Event& event : orders.log)
    log_job_event(event, deps_.clock.wall_ns(), options_.log_root, &deps_.directory);
  cleanup_.step(known_, *leader_);
  lead_ns_ = orders.updates.empty() ? orders.next_ns : now_ns;  // one for this node is news to its leader, too
  next_ns_ = std::min(next_ns_, lead_ns_);
}

// H19: the update may reach an original that has not heard of its copy, so it names the home for which it is meant.
void JobHost::send_update(const Uuid& node, JobUpdate update) {
  if (update.revision > known_.watched()) return;  // The home is not known yet. The node's next report asks again.
  const auto listed = std::ranges::find(nodes_, node, &ClusterNode::node);
  const bool reads_home = listed == nodes_.end() || !listed->is_older();
  if (reads_home) update.home = known_.task_home(node);
  send(node, {kUpdateFrame, encode(update)});
}

// ------------------------------------------------------------------------------------------------ running processes

const std::string& JobHost::home() const { return deps_.files.fs.host().options().home; }

// H19: whether the incarnations that known_ assigns to this node are for this process, rather than for one that runs
// from a copy of its directory or from the original. A node without a task home starts its tasks from its first home.
bool JobHost::owns_tasks() const {
  if (home().empty() || broken(Variant::kHydfsOriginalContinues)) return true;
  const hydfs::Authority& authority = deps_.files.fs.host().authority();
  const std::string registered = authority.home(options_.node), claimed = known_.task_home(options_.node);
  if (!authority.ready() || (!registered.empty() && registered != home())) return false;
  return claimed.empty() ? !authority.has_moved(options_.node) : claimed == home();
}

void JobHost::claim_tasks(int64_t now_ns) {
  const hydfs::Authority& authority = deps_.files.fs.host().authority();
  if (now_ns < claim_ns_ || !known_.complete() || owns_tasks() || authority.home(options_.node) != home()) return;
  RS_CHECK(!home().empty(), "an empty task home stands for none");
  claim_ns_ = kNever;
  commit({{authority.same_home(options_.node)}, {{task_home_key(options_.node), home(), {}}}},
         [this](const Status&) { claim_ns_ = this->now_ns() + kSecond; });
}

io::Endpoint JobHost::socket(const std::string& name) const {
  return {io::Endpoint::Kind::kUnix, absl::StrCat(options_.folder, "/", name, ".sock"), 0};
}

void JobHost::hear_processes(int64_t now_ns) {
  for (ProcessReport& said : task_links_.step()) {
    said.log = children_.hear(said);
    worker_.hear(now_ns, std::move(said));
    processes_ns_ = 0;
  }
  next_ns_ = std::min(next_ns_, task_links_.repeat_requests());
  // A child that reads its start or exits has no connection. Looking at each of the others costs a system call.
  if (children_.size() != task_links_.connected()) processes_ns_ = look_at_children_ns_ = 0;
}

void JobHost::run_processes(int64_t now_ns) {
  const bool looks = now_ns >= look_at_children_ns_;
  if (looks) look_at_children_ns_ = now_ns + kSecond;
  for (const JobChildren::Ended& ended : looks ? children_.step() : std::vector<JobChildren::Ended>()) {
    note_end(ended.order, ended.end);
  }
  WorkerOrders orders = worker_.step(now_ns, known_, owns_tasks());
  starting_.insert(starting_.end(), orders.start.begin(), orders.start.end());
  for (const ProcessOrder& order : orders.kill) {
    const bool waits = std::erase(starting_, order) > 0;
    if (waits) worker_.exited(order, {"it was not started", false});
    if (!keep_for_heir(order)) children_.kill(order);
  }
  const int64_t files_ns = files_.step(known_, children_);
  std::erase_if(starting_, [this](const ProcessOrder& order) { return start(order); });
  if (orders.report) report(now_ns);
  const bool reads_plan = send_next_plans();
  // Nothing wakes the loop for a child that reads its start or exits, but it has no connection at these times.
  const bool polls = children_.size() != task_links_.connected();
  processes_ns_ = std::min({files_ns, orders.next_ns, polls || reads_plan ? now_ns + kChildPollNs : kNever});
}

// Returns false if the start must wait: what it needs is being fetched, the disk has no room for its log, socket and
// programs, or the node's first home is not registered yet (a copy may register first).
bool JobHost::start(const ProcessOrder& order) {
  const KnownJob* known = known_.find(order.job);
  if (known == nullptr || known_.find(order.job, order.process, order.incarnation) == nullptr || !owns_tasks()) {
    worker_.exited(order, {"it is no longer assigned to this node", false});
    return true;
  }
  if (!home().empty() && deps_.files.fs.host().authority().home(options_.node).empty()) return false;
  if ((is_full(options_.node) || now_ns() < start_ns_) && !broken(Variant::kFullDiskCounts)) return false;
  const JobFiles::Found found = files_.find(known->record, order.process);
  if (found.trouble.ok() && !found.job) {
    worker_.preparing(order, found.waits_for);
    return false;
  }
  // Many processes that start at once would take the CPU from this one, and its peers would think it dead.
  constexpr size_t kMostStartingProcesses = 4;
  if (children_.size() >= task_links_.connected() + kMostStartingProcesses && now_ns() < last_spawn_ns_ + kSecond / 4) {
    worker_.preparing(order, "");
    return false;
  }
  last_spawn_ns_ = now_ns();
  const Status trouble = found.trouble.ok() ? spawn(order, found, *known) : found.trouble;
  if (trouble.ok()) {  // from now on it has to speak
    worker_.hear(now_ns(), {.job = order.job, .process = order.process, .incarnation = order.incarnation});
  } else {
    // A disk can fill between two measurements, or run out of inodes.
    const bool counts = !absl::IsResourceExhausted(trouble) || broken(Variant::kFullDiskCounts);
    if (!counts) start_ns_ = now_ns() + kSecond;
    worker_.exited(order, {absl::StrCat("could not start the task: ", error_words(trouble)), counts});
  }
  return true;
}

Status JobHost::spawn(const ProcessOrder& order, const JobFiles::Found& found, const KnownJob& known) {
  const std::shared_ptr<const SubmittedJob>& job = found.job;
  if (job->id != order.job || job->processes.size() != known.record.processes.size())
    return make_error(ErrorId::kStateDamaged, "the job specification does not match the job record");
  RS_CHECK(order.process.value < job->processes.size(), "the record names the process that is started");
  RS_RETURN_IF_ERROR(deps_.directory.make(options_.folder));
  const io::Endpoint node = socket(order.job);
  if (!task_links_.is_open(known.record)) {
    task_links_.close(order.job);  // The processes of another layout or plan are no longer wanted.
    told_.erase(order.job);
    RS_RETURN_IF_ERROR(task_links_.open(job, known.record, node));
  }
  RS_RETURN_IF_ERROR(deps_.directory.make(absl::StrCat(options_.log_root, "/jobs/", order.job)));
  const std::string& task = job->graph.tasks[job->processes[order.process.value][0].value].name;
  const LogTarget own_log = log_target();
  const TaskStart start{.job = encode_job(*job),
                        .record = encode_record(known.record),
                        .process = order.process,
                        .incarnation = order.incarnation,
                        .node = node,
                        .listen = io::is_remote(options_.task_address)
                                      ? options_.task_address
                                      : socket(absl::StrCat(order.job, ".", order.incarnation.value)),
                        .log = absl::StrCat(options_.log_root, "/jobs/", order.job, "/", task, ".log"),
                        .programs = options_.folder + "/programs",
                        .name = options_.name,
                        .last_port = options_.last_task_port,
                        .key_file = options_.key_file,
                        .log_bytes = own_log.rotate_bytes,
                        .log_files = static_cast<uint32_t>(own_log.kept_files),
                        .directory = found.directory,
                        .environment = found.environment,
                        .node_level = kReleaseLevel,
                        .connections = options_.connections,
                        .next_job = found.next_job,
                        .may_continue = found.next_job.empty() && may_fill_in_place(*job, order.process)};
  if (order.process.value == 0) snapshots_.add(*job, deps_.clock.wall_ns());
  log_event(LogLevel::kInfo, "task starts",
            {{"job", order.job}, {"task", task}, {"incarnation", order.incarnation.value}});
  return children_.start(order, start, absl::StrCat("jobs/", order.job, "/", task, ".log"));
}

// The logs of a job stay as long as its record. Their age protects them while this node does not know the records yet.
void JobHost::bound_logs(int64_t now_ns) {
  constexpr int64_t kHourNs = 3600 * kSecond, kKeptNs = 7 * 24 * kHourNs;
  if (now_ns < rotate_logs_ns_) return;
  rotate_logs_ns_ = now_ns + kSecond;
  LogTarget log = log_target();
  for (const auto& [id, job] : known_.all()) {
    if (!leader_ || has_ended(job.record.state)) continue;
    log.path = absl::StrCat(options_.log_root, "/jobs/", id, "/leader.log");
    rotate_if_full(log, &deps_.directory);
  }
  if (now_ns < remove_logs_ns_ || !leadership_.key()) return;
  remove_logs_ns_ = now_ns + kHourNs;
  const auto known = [this](const std::string& job) { return known_.find(job) != nullptr; };
  remove_old_job_logs(options_.log_root, known, deps_.clock.wall_ns() - kKeptNs, &deps_.directory);
}

// Each process hears of a newer record, and of endpoints of its peers that are new.
void JobHost::tell_processes() {
  task_links_.close_if([this](const std::string& id) { return known_.find(id) == nullptr; });
  for (auto told = told_.begin(); told != told_.end();) {
    const KnownJob* job = known_.find(told->first);
    const bool over = job == nullptr || has_ended(job->record.state);
    if (over && job != nullptr) task_links_.tell(told->first, {encode_record(job->record), job->endpoints});
    told = over ? told_.erase(told) : std::next(told);
  }
  for (const auto& [id, job] : known_.all()) {
    if (has_ended(job.record.state)) {
      if (!children_.runs(id)) task_links_.close(id);
      continue;
    }
    const JobVersion version = version_of(job);
    if (!task_links_.is_open(id) || (told_.contains(id) && !older(told_[id], version))) continue;
    told_[id] = version;
    task_links_.tell(id, {encode_record(job.record), job.endpoints});
  }
}

void JobHost::report(int64_t now_ns) {
  if (!leadership_.key() || !leadership_.key()->holder) return;
  // H19: an original would report the tasks that its copy starts as exited.
  if (!known_.task_home(options_.node).empty() && !owns_tasks()) return;
  NodeReport report = worker_.report(known_);
  for (const ProcessReport& process : report.processes) dial_unreachable(process);
  const Uuid leader = *leadership_.key()->holder;
  if (leader != options_.node) {
    if (is_older(leader))
      for (ProcessReport& process : report.processes) drop_recent_fields(&process);
    if (!has_metrics(leader))
      for (ProcessReport& process : report.processes) drop_metrics(&process);
    send(leader, {kReportFrame, encode(report)});
  } else if (leader_) {
    leader_->hear(options_.node, std::move(report), now_ns);
    lead_ns_ = 0;
  }
}

// Two nodes notice a cut only if one dials the other, which in a large cluster they may have no other reason to do.
void JobHost::dial_unreachable(const ProcessReport& process) {
  const KnownJob* job = process.unreachable.empty() ? nullptr : known_.find(process.job);
  if (job == nullptr) return;
  for (const Assignment& peer : job->record.processes)
    if (peer.node != options_.node) links_.want(peer.node);
}

// ------------------------------------------------------------------------------------------------ between nodes

// Waits a while for a connection. Of reports and updates the newest is enough, and lost ones come again.
void JobHost::send(const Uuid& node, io::Frame frame) {
  const bool answers = frame.type == kQuestionFrame || frame.type == kAnswerFrame;
  std::erase_if(unsent_, [&](const Unsent& old) {
    return !answers && old.node == node && old.frame.type == frame.type && frame.type == kReportFrame;
  });
  unsent_.push_back({node, std::move(frame), now_ns() + kQuestionPatienceNs});
}

void JobHost::send_waiting(int64_t now_ns) {
  std::set<Uuid> away;  // what goes to one node stays in order
  std::erase_if(unsent_, [&](Unsent& each) {
    const bool sent = !away.contains(each.node) && links_.send(each.node, each.frame).ok();
    if (!sent) away.insert(each.node);
    return sent || each.until_ns <= now_ns;
  });
}

void JobHost::receive(const Uuid& from, const io::Frame& frame) {
  NodeReport report;
  JobUpdate update;
  NodeQuestion question;
  NodeAnswer answer;
  if (frame.type == kReportFrame && decode(frame.body, &report)) {
    if (leader_) leader_->hear(from, std::move(report), now_ns());
    lead_ns_ = 0;
  } else if (frame.type == kUpdateFrame && decode(frame.body, &update)) {
    leadership_.take({from, update.term, update.term}, now_ns());
    if (update.home.empty() || update.home == home() || broken(Variant::kHydfsOriginalContinues)) known_.take(update);
  } else if (frame.type == kQuestionFrame && decode(frame.body, &question)) {
    answer = this->answer(question);
    if (is_older(from)) drop_recent_fields(&answer);
    const auto asker = std::ranges::find(nodes_, from, &ClusterNode::node);
    if (asker == nodes_.end() || asker->level < kLevel060) drop_parts(&answer);
    // A node that asks for metrics can read them, even if its announcement has not arrived here yet.
    if (!has_metrics(from) && question.kind != NodeQuestion::Kind::kMetrics) drop_metrics(&answer);
    send(from, {kAnswerFrame, encode(answer)});
  } else if (frame.type == kAnswerFrame && decode(frame.body, &answer)) {
    answered(std::move(answer));
  }
}

void JobHost::ask(const NodeQuestion& asked, const std::string& name, Answered done) {
  RS_CHECK((asked.kind == NodeQuestion::Kind::kKill) != name.empty(),
           "the node of a process kills it, and the leader knows all else");
  const ClusterNode* named = node_named(name);
  if (named == nullptr && !name.empty())
    return done(make_error(ErrorId::kNoNode, absl::StrCat("the cluster has no node ", name)));
  const std::optional<Uuid> node = name.empty() ? leadership_.key().value_or(LeaderKey()).holder : named->node;
  if (!node) return done(answer_without_leader(asked.job));
  NodeQuestion question = asked;
  question.id = ++last_question_;
  if (question.kind == NodeQuestion::Kind::kMetrics && !has_metrics(*node)) question.kind = NodeQuestion::Kind::kList;
  questions_[question.id] = {std::move(done), question.kind, question.job, *node, now_ns() + kQuestionPatienceNs};
  if (*node == options_.node) return answered(answer(question));
  send(*node, {kQuestionFrame, encode(question)});
  has_news_ = true;
}

NodeAnswer JobHost::answer(const NodeQuestion& question) {
  NodeAnswer answer{.id = question.id};
  if (question.kind == NodeQuestion::Kind::kKill) {
    const std::optional<ProcessOrder> killed = children_.kill(question.pid);
    if (!killed) answer.trouble = absl::StrCat("process ", question.pid, " is no task on ", options_.name);
    for (const ProcessReport& process : worker_.report(known_).processes)
      if (killed && process.incarnation == killed->incarnation && process.job == killed->job)
        answer.answer.tasks.push_back(task_of(process, options_.name));
  } else if (!leader_) {
    answer.trouble = "another node leads the jobs now";
  } else if (question.kind == NodeQuestion::Kind::kCommitted) {
    const KnownJob* const known = known_.find(question.job);
    answer.answer.committed =
        known == nullptr || has_ended(known->record.state) ? 0 : committed_epoch(leader_->reports(known->record));
  } else if (question.kind == NodeQuestion::Kind::kStateKeys) {
    if (const KnownJob* known = known_.find(question.job))
      answer.answer.state_keys = state_keys_of(leader_->reports(known->record));
  } else {
    const AnswerFacts facts{known_, *leader_, nodes_, deps_.clock.wall_ns(), obstacles()};
    answer.answer = question.kind == NodeQuestion::Kind::kTasks ? tasks_answer(facts, question.job)
                                                                : jobs_answer(facts, question.job);
    if (cluster_level() >= kCaptureLevel) wal_->add_to(&answer.answer.jobs);
    const JobMonitor* const monitor = monitors_.find(question.job);
    if (question.kind == NodeQuestion::Kind::kMetrics && monitor != nullptr)
      answer.answer.metrics = monitor->metrics(question.after_second);
  }
  return answer;
}

void JobHost::answered(NodeAnswer answer) {
  const auto question = questions_.find(answer.id);
  if (question == questions_.end()) return;
  const Waiting waiting = std::move(question->second);
  questions_.erase(question);
  deps_.files.news();
  if (answer.trouble.empty()) return waiting.done(std::move(answer.answer));
  if (waiting.kind == NodeQuestion::Kind::kKill) return waiting.done(make_error(ErrorId::kNoTask, answer.trouble));
  waiting.done(answer_without_leader(waiting.job));  // the lead changes hands
}

void JobHost::give_up_questions(int64_t now_ns) {
  for (auto question = questions_.begin(); question != questions_.end();) {
    const bool lost = std::ranges::any_of(nodes_, [&](const ClusterNode& node) {
      return node.node == question->second.node && node.state == ClusterNode::State::kLost;
    });
    if (!lost && now_ns < question->second.until_ns) {
      ++question;
      continue;
    }
    const Waiting waiting = std::move(question->second);
    question = questions_.erase(question);
    if (waiting.kind == NodeQuestion::Kind::kKill)
      waiting.done(make_error(ErrorId::kTimedOut, "the node of the task is not responding"));
    else
      waiting.done(answer_without_leader(waiting.job));
  }
}
}  // namespace rs
