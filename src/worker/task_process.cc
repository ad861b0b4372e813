#include "worker/task_process.h"

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/time.h"
#include "base/variants.h"
#include "connectors/job_connectors.h"
#include "connectors/postgres/advice.h"
#include "connectors/table/table.h"
#include "control/layout.h"
#include "control/node_releases.h"
#include "control/task_report.h"
#include "engine/circuit/members.h"
#include "engine/source/input_slots.h"
#include "engine/source/source_task.h"
#include "engine/spill/budget.h"
#include "engine/task/task.h"
#include "io/path.h"
#include "lifecycle/fill.h"
#include "plan/bind/table_watch.h"
#include "plan/served_script.h"
#include "worker/channels.h"
#include "worker/in_place_update.h"
#include "worker/memory_share.h"
#include "worker/node_link.h"
#include "worker/node_storage.h"
#include "worker/node_stores.h"
#include "worker/process_log.h"
#include "worker/shipped_programs.h"
#include "worker/tap_server.h"

namespace rs {
std::string error_words(const Status& why) {
  const ErrorReport report = report_of(why);
  std::string words = report.message;
  for (const auto& [name, value] : report.details) absl::StrAppend(&words, "\n", name, ": ", value);
  return words;
}

namespace {
constexpr int64_t kReportNs = kSecond, kQuietReportNs = 4 * kSecond;
constexpr int64_t kShareMemoryNs = 100 * kMillisecond;
constexpr int64_t kUnreachableNs = 10 * kSecond;
constexpr int64_t kSilentFilesNs = 3 * kSecond;       // from then on the job says that it waits for HyDFS
constexpr int64_t kLastWordsNs = 200 * kMillisecond;  // for the report of a failure to leave

ProcessReport introduce(const SubmittedJob& job, const TaskStart& start, int64_t pid) {
  ProcessReport report = describe_process(job, start.process);
  report.incarnation = start.incarnation;
  report.pid = pid;
  report.endpoint = start.listen.text();
  return report;
}

SubmittedJob ready_to_run(SubmittedJob job, const TableWatchDeps& tables) {
  watch_lookup_tables(tables, &job.graph);
  job.graph = in_slot_order(std::move(job.graph));
  if (job.graph.memory_bytes > 0) fit_epochs_to_memory(job.graph.memory_bytes, 1, &job.graph);
  return job;
}

// Scratch space lies in the directory in which the node keeps the files of jobs.
// A task that shares its process with other stages has the budget that it would have alone.
ScratchOptions scratch_options(const SubmittedJob& job, TaskId own, const TaskStart& start,
                               const TaskProcessDeps& deps) {
  const std::vector<TaskId>& process = job.processes[start.process.value];
  const bool is_alone = serves_views(job.graph);
  std::vector<const TaskSpec*> tasks;
  for (const TaskId task : is_alone ? std::vector{own} : process) tasks.push_back(&job.graph.tasks[task.value]);
  const uint64_t limit = job.graph.memory_bytes;
  ScratchOptions options = divide_memory(limit > 0 ? limit : deps.default_memory_bytes, tasks);
  options.is_default = limit == 0;
  options.directory = deps.directory;
  options.path = io::folder_of(start.programs);
  options.create_view_file = deps.create_view_file;
  if (own == views_task(job.graph)) options.script_description = description_of_script(job.definition.get());
  return options;
}

io::Wake sooner(const io::Wake& wake, int64_t at_ns) {
  if (wake.kind == io::Wake::Kind::kAgain) return wake;
  return {io::Wake::Kind::kAt, wake.kind == io::Wake::Kind::kAt ? std::min(wake.at_ns, at_ns) : at_ns};
}
}  // namespace

class TaskProcess::Parts final : Transport, Incarnations, JobEvents {
 public:
  Parts(TaskStart start, SubmittedJob job, std::optional<SubmittedJob> next, JobRecord record,
        const TaskProcessDeps& deps, KeptLayout kept, uint64_t kept_log_bytes);

  io::Wake step();
  const Status& status() const { return status_; }
  std::unique_ptr<Succession> release() { return in_place_ && status_.ok() ? in_place_->release() : nullptr; }

 private:
  struct Member {
    std::unique_ptr<Task> task;
    bool started = false, finished = false;
    Epoch committed;
    uint64_t duplicates = 0;  // epochs
    std::string outage = {};  // Why it waits for a server. Empty if it does not.
  };

  void send(TaskId to, Incarnation incarnation, Message message) override;
  Incarnation current(TaskId task) override { return incarnations_[task.value]; }
  void task_finished(TaskId task) override;
  void task_drained(TaskId task) override;
  void task_failed(TaskId task, Status why) override;
  void task_noted(TaskId task, const std::string& text) override;
  void task_waits(TaskId task, const std::string& cause) override;
  void task_waits_for_server(TaskId task, const std::string& cause) override;

  bool runs(TaskId task) const { return std::ranges::contains(job_.processes[start_.process.value], task); }
  void note_commit_address(const Peers& peers);
  Member& member(TaskId task);
  Chain* find_chain(TaskId task, size_t input) const;  // Null unless a task of this process has it.
  bool stores_file(TaskId source, uint32_t file) const;
  void deliver(TaskId to, Message message);
  void tell(Body body);  // all tasks of this process, as control does
  void take(NodeMessage message);
  void see(const Peers& peers);
  void see(const JobRecord& record);
  void drain(bool for_good);
  void start_tasks(const JobRecord& record, KeptLayout* kept);
  InPlaceUpdate::Deps deps_of_update(Graph planned);
  io::Wake step_update();
  void stop_for_update();
  void start_fill();
  io::Wake step_fill();
  io::Wake step_tasks();
  void share_memory(int64_t now_ns);
  void note_start(Member* member);
  void report(int64_t now_ns);
  int64_t next_report_ns() const;
  Epoch committed() const;
  ProcessReport facts(ProcessReport::State state, int64_t now_ns) const;
  void end(const Status& why, int64_t now_ns);
  io::Wake leave(int64_t now_ns) const;

  struct Update {
    Graph before;  // As it was planned.
    SubmittedJob after;
  };

  const TaskStart start_;
  const std::optional<Update> update_;  // If it is set, the process has no tasks, and does the fill instead.
  std::optional<Graph> planned_;        // Until in_place_ takes it.
  const SubmittedJob job_;
  const TaskProcessDeps deps_;
  const uint32_t layout_;
  const ProcessReport self_;                           // what stays the same
  std::vector<Incarnation> incarnations_;              // by task
  std::vector<Uuid> nodes_;                            // By task.
  std::map<uint32_t, const InputReplicas*> replicas_;  // By Split::file.
  ProcessLog log_;
  NodeLink node_;
  Channels channels_;
  TapServer taps_;
  const std::shared_ptr<table::NetworkCommitPort> commits_;  // Only the process of the source has it.
  std::optional<table::CommitAddress> commit_address_;       // Only that of the views has it, to tell the backends.
  int64_t tell_address_ns_ = 0;
  NodeStores stores_;
  NodeStorageClient storage_;
  JobConnectors connectors_;
  ShippedPrograms programs_;
  std::map<TaskId, std::shared_ptr<Scratch>> scratches_;
  std::deque<CededMemory> ceded_;  // One for each of them, unless the job has --memory.
  int64_t next_share_ns_ = 0;
  std::vector<Member> members_;                 // last: tasks use all the others
  std::optional<InPlaceUpdate> in_place_;       // Only the process of the views has it.
  std::optional<ProcessReport> stopped_facts_;  // Its last ones, once its tasks have left their states to that.
  std::optional<FillReport> told_fill_;
  std::optional<Fill> fill_;
  bool has_filled_ = false;
  bool woken_ = false;                       // a task has something to do
  bool draining_ = false, pausing_ = false;  // for good, or for the next layout
  bool is_changing_ = false;                 // the job is about to get another layout, or has just got it
  bool has_view_sink_ = false;               // The job then goes on until it is stopped, even if its input has ended.
  bool scales_ = false;                      // the leader chooses how many tasks its stages have
  std::optional<Epoch> stopped_behind_;
  std::string waits_for_;  // Why its program task is waiting. Empty: it is not.
  Epoch told_epoch_;
  ProcessReport::State told_ = ProcessReport::State::kExited;  // none yet
  int64_t told_ns_ = 0;
  uint64_t told_tuples_ = 0;
  bool stirred_ = false;     // Something has arrived since the last report.
  bool is_quiet_ = false;    // The last report had no news, and nothing was pending.
  int64_t answered_ns_ = 0;  // when its node last answered, or it had asked nothing: about logs and outputs
  bool ended_ = false;
  int64_t leave_ns_ = 0;  // when it has ended: then it goes
  Status status_;
};

TaskProcess::Parts::Parts(TaskStart start, SubmittedJob job, std::optional<SubmittedJob> next, JobRecord record,
                          const TaskProcessDeps& deps, KeptLayout kept, uint64_t kept_log_bytes)
    : start_(std::move(start)),
      update_(next ? std::optional(Update{job.graph, *std::move(next)}) : std::nullopt),
      planned_(!update_ && may_fill_in_place(job, start_.process) ? std::optional(job.graph) : std::nullopt),
      job_(ready_to_run(std::move(job), {.clock = deps.clock, .events = this, .storage = &storage_})),
      deps_(deps),
      layout_(record.layout),
      self_(introduce(job_, start_, deps.pid)),
      incarnations_(job_.graph.tasks.size()),
      nodes_(job_.graph.tasks.size()),
      log_(job_.graph),
      node_(deps.network, start_.node, deps.random),
      channels_({job_, layout_, start_.process.value, start_.incarnation}, deps.clock, deps.network,
                [this](TaskId to, Message message) { deliver(to, std::move(message)); }),
      taps_(deps.network, layout_, [this](TaskId task, size_t input) { return find_chain(task, input); }),
      commits_(runs(job_.graph.sources[0]) ? std::make_shared<table::NetworkCommitPort>(deps.network) : nullptr),
      stores_([this](NodeMessage message) { node_.send(std::move(message)); }),
      storage_(
          deps.clock, [this](NodeMessage message) { node_.send(std::move(message)); }, start_.node_level,
          deps.directory),
      connectors_(&job_.graph,
                  {.storage = &storage_,
                   .writer_of = [this](TaskId task) { return sink_writer_id(job_.id, layout_, task.value); },
                   .label = job_.id,
                   .external = deps.external,
                   .clock = deps.clock,
                   .events = this,
                   .layout = layout_,
                   .open_commit_port = [this](const auto&) { return std::shared_ptr<table::CommitPort>(commits_); }}),
      programs_(job_, start_, deps.children) {
  if (planned_) in_place_.emplace(deps_of_update(*std::exchange(planned_, std::nullopt)));
  stores_.set_skipped_bytes(kept_log_bytes);
  see(record);  // E11: it is no older than this incarnation
  update_ ? start_fill() : start_tasks(record, &kept);
  if (pausing_) drain(false);
  if (draining_) drain(true);
  report(deps.clock->now_ns());
}

void TaskProcess::Parts::start_fill() {
  const SubmittedJob& after = update_.value().after;
  FillSetup setup{update_->before,   after.graph, origins_of(after),
                  after.filled,      &stores_,    first_fill_log(after, update_->before),
                  start_.incarnation};
  if (deps_.directory != nullptr)
    setup.scratch =
        (scratches_[TaskId(0)] = std::make_shared<Scratch>(scratch_options(job_, TaskId(0), start_, deps_))).get();
  setup.woken = [this] { woken_ = true; };
  setup.warn = [this](const std::string& text) { task_noted(TaskId(0), text); };
  fill_.emplace(std::move(setup));
}

io::Wake TaskProcess::Parts::step_fill() {
  const StatusOr<io::Wake::Kind> step = fill_->step();
  if (!step.ok()) task_failed(TaskId(0), step.status());
  has_filled_ = step.ok() && *step == io::Wake::Kind::kDone;
  return {step.ok() && *step == io::Wake::Kind::kAgain ? *step : io::Wake::Kind::kIdle};
}

InPlaceUpdate::Deps TaskProcess::Parts::deps_of_update(Graph planned) {
  return {.before = std::move(planned),
          .self = start_.incarnation,
          .stores = &stores_,
          .clock = deps_.clock,
          .scratch =
              [this](const SubmittedJob& next) {
                ScratchOptions options = scratch_options(next, views_task(next.graph).value(), start_, deps_);
                options.create_view_file = nullptr;
                return options;
              },
          .woken = [this] { woken_ = true; },
          .warn = [this](const std::string& text) { task_noted(TaskId(0), text); },
          .words = [this](const Status& why) { return programs_.redact(error_words(why)).substr(0, kMostRecordText); }};
}

io::Wake TaskProcess::Parts::step_update() {
  const std::optional<Epoch> last = in_place_->drained_epoch();
  if (last && member(views_task(job_.graph).value()).task->counters().settled.get() >= last->value) stop_for_update();
  return ended_ ? io::Wake() : in_place_->step();
}

// If the circuit cannot leave its states, the process ends, and the update goes on without it.
void TaskProcess::Parts::stop_for_update() {
  const int64_t now_ns = deps_.clock->now_ns();
  stopped_facts_ = facts(ProcessReport::State::kRunning, now_ns);
  tell(Stop{});
  step_tasks();
  const TaskId circuit = views_task(job_.graph).value();
  KeptLayout kept;
  if (!ended_) member(circuit).task->release_states(&kept);
  for (auto& [id, each] : kept.operators) each.scratch = scratches_[id];
  const bool is_kept = kept.tasks.contains(circuit) && kept.tasks.at(circuit).inbox.last == in_place_->drained_epoch();
  in_place_->finish(std::move(kept));  // The fill refers to those states in any case.
  if (!is_kept) end(Ok(), now_ns);
}

void TaskProcess::Parts::start_tasks(const JobRecord& record, KeptLayout* kept) {
  const TaskProcessDeps& deps = deps_;
  TaskWorld world{.clock = deps.clock,
                  .directory = nullptr,
                  .children = deps.children == nullptr ? nullptr : &programs_,
                  .transport = this,
                  .incarnations = this,
                  .logs = &stores_,
                  .events = this,
                  .connectors = &connectors_,
                  .on_cluster = true,
                  .retry = {record.retry_for_ms, record.endless},
                  .autoscales = scales_,
                  .rests = job_.rests};
  if (in_place_) world.circuit_reader = &*in_place_;
  for (const InputReplicas& replicas : job_.replicas)
    for (const uint32_t file : replicas.files) replicas_[file] = &replicas;
  if (!replicas_.empty()) world.stores_file = std::bind_front(&Parts::stores_file, this);
  std::function<void()> woken = [this] { woken_ = true; };
  if (has_external_ends(job_.graph)) woken = deps.wake;  // Their calls return on other threads.
  RS_CHECK(woken != nullptr, "a task can be woken");
  const std::vector<TaskId>& tasks = job_.processes[start_.process.value];
  for (const TaskId task : tasks) {
    RS_CHECK(ended_ || incarnations_[task.value] == start_.incarnation, "its tasks know themselves (E11)");
    MemberWorld& own = world.members[task];
    if (deps.directory != nullptr)
      own.scratch = (scratches_[task] = kept->scratch_for(task, scratch_options(job_, task, start_, deps))).get();
    if (deps.share_memory && own.scratch != nullptr && own.scratch->has_default_limit())
      ceded_.emplace_back(own.scratch);
    has_view_sink_ |= is_view_sink(job_.graph.tasks[task.value]);
    own.former = former_stage(job_, task, record.begins_behind);
  }
  for (const TaskId task : tasks) {
    if (running_task(job_.graph, task) != task) continue;
    // The node itself appends to HyDFS files, which lets a long epoch be staged in parallel while it is still open.
    world.sinks = writes_file(job_.graph.tasks[task.value]) ? static_cast<SinkStore*>(&stores_) : &connectors_;
    world.scratch = world.members.at(task).scratch;
    world.former = world.members.at(task).former;
    members_.push_back({make_task(job_.graph, task, start_.incarnation, world, woken)});
    members_.back().task->take_states(kept);
  }
}

TaskProcess::Parts::Member& TaskProcess::Parts::member(TaskId task) {
  const auto found =
      std::find_if(members_.begin(), members_.end(), [&](const Member& known) { return known.task->id() == task; });
  RS_CHECK(found != members_.end(), "a task of this process");
  return *found;
}

Chain* TaskProcess::Parts::find_chain(TaskId task, size_t input) const {
  if (stopped_facts_) return nullptr;
  const bool is_input = task.value < job_.graph.sources.size() && input < job_.graph.input_slots.size();
  for (const Member& member : members_)
    if (task.value < job_.graph.tasks.size() && member.task->id() == running_task(job_.graph, task))
      return member.task->chain_of_member(task, is_input ? job_.graph.input_slots[input] : input);
  return nullptr;
}

bool TaskProcess::Parts::stores_file(TaskId source, uint32_t file) const {
  const auto replicas = replicas_.find(file);
  return replicas != replicas_.end() && std::ranges::count(replicas->second->nodes, nodes_[source.value]) > 0;
}

void TaskProcess::Parts::deliver(TaskId to, Message message) {
  if (update_) return;
  member(to).task->post(std::move(message));
  woken_ = true;
}

void TaskProcess::Parts::tell(Body body) {
  for (const Member& member : members_) {
    deliver(member.task->id(), {kPacerLink, 0, member.task->id(), Incarnation(0), body});
  }
}

// A task sends a Hello or an Ack whenever it has committed more (E6).
void TaskProcess::Parts::send(TaskId to, Incarnation incarnation, Message message) {
  Member& from = member(message.from);
  from.committed = from.task->inbox().committed();
  if (std::holds_alternative<Compared>(message.body)) ++from.duplicates;
  note_start(&from);
  log_.sent(message);
  channels_.send(to, incarnation, std::move(message));
}

// A task has started when it dials its senders, and a source when all its receivers have dialled it.
void TaskProcess::Parts::note_start(Member* member) {
  const Task& task = *member->task;
  const bool is_source = job_.graph.tasks[task.id().value].in.empty();
  if (member->started || !(is_source ? task.outbox().ready() : task.inbox().started())) return;
  member->started = true;
  log_.started(task.id(), is_source ? task.outbox().newest() : member->committed);
}

void TaskProcess::Parts::task_finished(TaskId task) {
  member(task).finished = true;
  log_.ended(task, member(task).task->counters(), true);
}

// Nothing is taken in any more. Where the input has ended meanwhile the job ends, and needs no other layout.
void TaskProcess::Parts::task_drained(TaskId task) {
  const Outbox& outbox = member(task).task->outbox();
  if (outbox.final_epoch().value == 0 || broken(Variant::kRescaleBehindTheEnd)) stopped_behind_ = outbox.acknowledged();
  told_ns_ = 0;
}

void TaskProcess::Parts::task_noted(TaskId task, const std::string& text) {
  log_event(LogLevel::kWarn, programs_.redact(text), {{"task", job_.graph.tasks[task.value].name}});
}

void TaskProcess::Parts::task_waits(TaskId, const std::string& cause) {
  waits_for_ = programs_.redact(cause);
  told_ns_ = 0;
}

void TaskProcess::Parts::task_waits_for_server(TaskId task, const std::string& cause) {
  member(task).outage = cause;
  told_ns_ = 0;
  const std::string& name = job_.graph.tasks[task.value].name;
  if (cause.empty()) return log_event(LogLevel::kInfo, "the server is responding again", {{"task", name}});
  log_event(LogLevel::kWarn, "waiting for a server", {{"task", name}, {"reason", cause}});
}

void TaskProcess::Parts::task_failed(TaskId task, Status why) {
  const bool replaced = stores_.fenced() || error_id(why) == ErrorId::kFsFenced;
  log_event(replaced ? LogLevel::kInfo : LogLevel::kError, replaced ? "task was replaced" : "task failed",
            {{"task", job_.graph.tasks[task.value].name}, {"reason", programs_.redact(error_words(why))}});
  end(replaced ? Ok() : why, deps_.clock->now_ns());
}

io::Wake TaskProcess::Parts::step() {
  const int64_t now_ns = deps_.clock->now_ns();
  std::vector<NodeMessage> said;
  for (io::NetEvent& event : deps_.network->take()) {
    stirred_ = true;
    if (!node_.handle(&event, now_ns, &said) && !(commits_ && commits_->handle(event)) && !taps_.handle(event))
      channels_.handle(std::move(event));
  }
  for (NodeMessage& message : said) take(std::move(message));
  if (commit_address_ && !ended_ && now_ns >= tell_address_ns_) {  // A zombie may have written another address since.
    deps_.tell_commit_address(*commit_address_);
    tell_address_ns_ = now_ns + kReportNs;
  }
  share_memory(now_ns);
  io::Wake wake = ended_ ? io::Wake{} : fill_ ? step_fill() : step_tasks();
  if (const io::Wake own = in_place_ && !ended_ ? step_update() : io::Wake(); own.kind != io::Wake::Kind::kIdle)
    wake = own.kind == io::Wake::Kind::kAt ? sooner(wake, own.at_ns) : own;
  taps_.flush();
  const int64_t next_ns = std::min({storage_.step(), node_.step(now_ns), channels_.step()});
  if (!node_.status().ok() && !ended_) {
    log_event(LogLevel::kWarn, "the process has lost its node", {{"reason", std::string(node_.status().message())}});
    end(Ok(), now_ns);
  }
  if (ended_) return leave(now_ns);
  report(now_ns);
  if (std::exchange(woken_, false) || wake.kind == io::Wake::Kind::kAgain) return {io::Wake::Kind::kAgain};
  return sooner(wake, std::min(next_ns, next_report_ns()));
}

// A job with --memory keeps its budget, but the others make room for what it holds.
void TaskProcess::Parts::share_memory(int64_t now_ns) {
  if (!deps_.share_memory || now_ns < next_share_ns_) return;
  next_share_ns_ = now_ns + kShareMemoryNs;
  uint64_t held = 0;
  for (const auto& [task, scratch] : scratches_) held += scratch != nullptr ? scratch->held_bytes() : 0;
  for (const CededMemory& ceded : ceded_) {
    RS_CHECK(ceded.bytes() <= held, "what is ceded counts as held");
    held -= ceded.bytes();
  }
  const double share = deps_.share_memory(held);
  std::vector<uint64_t> states;
  for (const CededMemory& ceded : ceded_) states.push_back(ceded.state_bytes());
  for (size_t own = 0; own < ceded_.size(); ++own)
    ceded_[own].keep_only(share * ceded_[own].share_among(share, states, own));
}

// Each once: what comes from others is taken between.
io::Wake TaskProcess::Parts::step_tasks() {
  io::Wake all;
  for (Member& member : members_) {
    const io::Wake wake = member.task->step();
    if (ended_) break;
    note_start(&member);
    if (wake.kind == io::Wake::Kind::kAgain) all = wake;
    if (wake.kind == io::Wake::Kind::kAt) all = sooner(all, wake.at_ns);
  }
  return all;
}

void TaskProcess::Parts::take(NodeMessage message) {
  if (ended_) return;
  if (const auto* peers = std::get_if<Peers>(&message)) return see(*peers);
  if (auto* reply = std::get_if<StorageReply>(&message)) return storage_.take(std::move(*reply));
  if (const auto* plan = std::get_if<NextPlan>(&message)) return in_place_ ? in_place_->take(*plan) : void();
  answered_ns_ = deps_.clock->now_ns();
  if (std::holds_alternative<StopTask>(message)) return end(Ok(), deps_.clock->now_ns());
  stores_.handle(std::move(message));
}

void TaskProcess::Parts::see(const Peers& peers) {
  const StatusOr<JobRecord> record = decode_record(peers.record);
  const size_t processes = job_.processes.size();
  if (!record.ok() || (record->layout == layout_ && record->processes.size() != processes)) return;
  if (record->layout == layout_ && peers.endpoints.size() == processes) {
    channels_.see(peers.endpoints);
    note_commit_address(peers);
  }
  see(*record);
}

// The backends run on the node of the views, and send their commits to the first process, which has the source.
void TaskProcess::Parts::note_commit_address(const Peers& peers) {
  if (!deps_.tell_commit_address || table::written_tables(job_.graph).empty() || peers.endpoints[0].empty() ||
      !runs(views_task(job_.graph).value_or(job_.graph.sources[0])))
    return;
  const table::CommitAddress address{peers.endpoints[0], job_.id, job_.key, start_.key_file};
  if (std::exchange(commit_address_, address) != address) tell_address_ns_ = 0;
}

// It ends when the record does not name it any more. An older record says nothing new.
void TaskProcess::Parts::see(const JobRecord& record) {
  const uint32_t self = start_.process.value;
  const bool replaced = (record.layout > layout_ && !broken(Variant::kSourcesGoOn)) ||
                        (record.layout == layout_ && record.processes[self].incarnation > start_.incarnation);
  if (replaced || has_ended(record.state)) {
    log_event(LogLevel::kInfo, replaced ? "a newer incarnation takes over" : "the job has ended", {{"job", record.id}});
    return end(Ok(), deps_.clock->now_ns());
  }
  if (record.layout != layout_) return;
  RS_CHECK(record.processes.size() == job_.processes.size(), "a layout has one number of processes");
  for (size_t process = 0; process < job_.processes.size(); ++process) {
    const Incarnation incarnation = record.processes[process].incarnation;
    for (const TaskId task : job_.processes[process]) {
      if (incarnation <= incarnations_[task.value]) continue;
      incarnations_[task.value] = incarnation;
      nodes_[task.value] = record.processes[process].node;
      tell(PeerIs{task, incarnation});
    }
  }
  if (in_place_ && !in_place_->see(record)) return end(Ok(), deps_.clock->now_ns());
  is_changing_ = record.loads_from != Uuid() || (record.next && !fills_beside(record));
  scales_ = record.scaling.has_value();
  if (pauses(record) && !std::exchange(pausing_, true)) drain(false);
  if (record.state == JobState::kDraining && !std::exchange(draining_, true)) drain(true);
}

void TaskProcess::Parts::drain(bool for_good) {
  const TaskId pacer = job_.graph.sources[0];
  for (const Member& member : members_)
    if (const TaskId id = member.task->id(); id == pacer || job_.graph.tasks[id.value].sink)
      deliver(id, {kPacerLink, 0, id, Incarnation(0), Drain{for_good}});
}

// Once a second, at each change of the state, and while the job changes its layout at each epoch.
void TaskProcess::Parts::report(int64_t now_ns) {
  const auto all = [this](bool Member::*said) {
    return std::all_of(members_.begin(), members_.end(), [said](const Member& member) { return member.*said; });
  };
  using State = ProcessReport::State;
  const bool has_finished = fill_ ? has_filled_ : all(&Member::finished) && (!has_view_sink_ || draining_);
  const bool opens_own_logs = !stores_.open() && !(in_place_ && in_place_->is_active() && told_ == State::kRunning);
  const State state = has_finished ? State::kFinished : opens_own_logs ? State::kStarting : State::kRunning;
  const std::optional<FillReport> fill = in_place_ ? in_place_->report() : std::nullopt;
  if (std::exchange(told_fill_, fill) != fill) told_ns_ = 0;
  const bool due = now_ns >= next_report_ns();
  const bool advanced = is_changing_ && committed() > told_epoch_;
  if (state == told_ && !due && !advanced) return;
  if (due) log_.tick();
  if (!stores_.waits()) answered_ns_ = now_ns;
  told_ = state;
  told_ns_ = now_ns;
  told_epoch_ = committed();
  ProcessReport report = facts(state, now_ns);
  is_quiet_ = !std::exchange(stirred_, false) && job_.rests && !scales_ && !is_changing_ && !stores_.waits() &&
              storage_.waiting_since_ns() == kNever && state == State::kRunning && report.failure.empty() &&
              report.metrics && report.metrics->pending_ns == 0 && report.metrics->work.tuples_in == told_tuples_;
  told_tuples_ = report.metrics ? report.metrics->work.tuples_in : 0;
  node_.send(TaskReport{std::move(report)});
}

// A process without news reports only as a sign of life. All do so at the same moments, which wakes the node once.
int64_t TaskProcess::Parts::next_report_ns() const {
  if (!is_quiet_ || stirred_ || told_ns_ == 0) return told_ns_ + kReportNs;
  return ((told_ns_ + kReportNs) / kQuietReportNs + 1) * kQuietReportNs;
}

// The newest epoch that all tasks of this process have committed.
Epoch TaskProcess::Parts::committed() const {
  Epoch least(fill_ ? 0 : UINT64_MAX);
  for (const Member& member : members_) {
    const TaskSpec& spec = job_.graph.tasks[member.task->id().value];
    const auto* const source = dynamic_cast<const SourceTask*>(member.task.get());
    least = std::min(least, source != nullptr ? source->reported_epoch() : member.committed);
    // A sink's log is deleted after a layout change, so an epoch counts only once that log owes nothing (L6, E21).
    if (delivers_later(spec) || keeps_backlog(spec) || (spec.sink && !spec.outputs.empty()))
      least = std::min(least, Epoch(member.task->counters().settled.get()));
  }
  return least;
}

ProcessReport TaskProcess::Parts::facts(ProcessReport::State state, int64_t now_ns) const {
  ProcessReport report = stopped_facts_.value_or(self_);
  report.state = state;
  report.fill = told_fill_;
  report.fill_rows = in_place_ ? in_place_->fill_rows() : 0;
  if (stopped_facts_) return report;
  report.epoch = committed();
  report.stopped_behind = stopped_behind_;
  report.failure = waits_for_;
  report.at_ns = scales_ ? now_ns : 0;
  report.unreachable = channels_.unreachable(now_ns - kUnreachableNs);
  report.waits_for_files = now_ns - std::min(answered_ns_, storage_.waiting_since_ns()) >= kSilentFilesNs;
  for (const Member& member : members_) {
    const TaskId id = member.task->id();
    add_counters(id, member.task->counters(), now_ns, deps_.clock->wall_ns(), &report);
    if (!member.outage.empty()) report.failure = std::string(kServerWaitMark) + member.outage;
    TaskFacts& task = report.tasks.back();
    task.duplicates_rejected = member.duplicates;
    task.outage = member.outage;
    for (InputSymptoms& input : task.symptoms.inputs) input.stop = programs_.redact(input.stop);
    if (task.symptoms.backlog) task.symptoms.backlog->failure = programs_.redact(task.symptoms.backlog->failure);
    task.symptoms.top_key = programs_.redact_shortened(task.symptoms.top_key);
    for (const TaskId other : members_of(job_.graph, id))
      if (other != id) add_member_counters(other, member.task->counters_of(other), now_ns, &report);
  }
  add_later_outputs(job_, &report);
  if (fill_) {
    report.operation = "fill the states of the update";
    report.tasks.push_back({.tuples_out = fill_->rows_read()});
  }
  if (start_.node_level < kMetricsLevel) drop_metrics(&report);
  return report;
}

void TaskProcess::Parts::end(const Status& why, int64_t now_ns) {
  if (std::exchange(ended_, true)) return;
  const auto writes_table = [](const TaskSpec& task) { return task.sink && task.sink->connector == "postgres"; };
  const Status advised =
      std::ranges::any_of(job_.graph.tasks, writes_table) ? postgres::with_stale_rows_advice(why) : why;
  const std::string words = why.ok() ? "" : error_words(advised), safe_words = programs_.redact(words);
  status_ = safe_words == words ? why : make_error(report_of(why).row->id, safe_words);
  leave_ns_ = now_ns;
  for (const Member& member : members_) {
    if (!member.finished) log_.ended(member.task->id(), member.task->counters(), false);
  }
  if (why.ok()) return;
  ProcessReport last = facts(ProcessReport::State::kExited, now_ns);
  last.failure = safe_words;
  last.failure_kind = failure_kind_of(why);
  last.own_failure = true;
  node_.send(TaskReport{std::move(last)});
  leave_ns_ += kLastWordsNs;
}

io::Wake TaskProcess::Parts::leave(int64_t now_ns) const {
  RS_CHECK(ended_, "who leaves has ended, and said why");
  if (now_ns >= leave_ns_ || !node_.status().ok()) return {io::Wake::Kind::kDone};
  return {io::Wake::Kind::kAt, leave_ns_};
}

TaskProcess::TaskProcess(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
TaskProcess::~TaskProcess() = default;
io::Wake TaskProcess::step() { return parts_->step(); }
const Status& TaskProcess::status() const { return parts_->status(); }
std::unique_ptr<Succession> TaskProcess::release() { return parts_->release(); }

StatusOr<std::unique_ptr<TaskProcess>> TaskProcess::make(TaskStart start, const TaskProcessDeps& deps,
                                                         std::unique_ptr<Succession> succession) {
  StatusOr<SubmittedJob> job = decode_job(start.job);
  if (!job.ok()) return job.status();
  StatusOr<JobRecord> record = decode_record(start.record);
  if (!record.ok()) return record.status();
  const uint32_t process = start.process.value;
  const bool knows_former = record->begins_behind.value == 0 || !job->former.empty();
  if (!knows_former || process >= job->processes.size() || record->processes.size() != job->processes.size() ||
      record->processes[process].incarnation < start.incarnation) {
    return make_error(ErrorId::kStateDamaged, "the task to start is not part of its job");
  }
  RS_RETURN_IF_ERROR(check_external_ends(job->graph, deps.external.libraries));
  std::optional<SubmittedJob> next;
  if (!start.next_job.empty()) {
    RS_ASSIGN_OR_RETURN(decoded, decode_job(std::exchange(start.next_job, {})));
    next = std::move(decoded);
  }
  start.job.clear();  // it may be large
  // V11: any other incarnation may have had a predecessor in this layout, which has gone beyond those states.
  const bool is_heir = succession != nullptr && record->heir == start.incarnation && record->spec == succession->spec &&
                       record->begins_behind == succession->last;
  if (is_heir) failpoint("update.inherited");
  if (!is_heir) succession = std::make_unique<Succession>();
  return std::unique_ptr<TaskProcess>(
      new TaskProcess(std::make_unique<Parts>(std::move(start), *std::move(job), std::move(next), *std::move(record),
                                              deps, std::move(succession->kept), succession->log_bytes)));
}
}  // namespace rs
