#include "embedded/embedded.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "embedded/late_row_file.h"
#include "embedded/sole_path.h"
#include "engine/circuit/members.h"
#include "engine/program/program_error.h"
#include "engine/spill/budget.h"
#include "engine/task/kept_layout.h"
#include "engine/task/key_filter.h"
#include "engine/time/time_paths.h"
#include "io/real/lmdb.h"
#include "operators/over/over.h"
#include "plan/bind/table_watch.h"
#include "plan/served_script.h"

namespace rs {
namespace {
// Zero if the size of an input is not known.
uint64_t known_input_bytes(const Graph& graph) {
  uint64_t bytes = 0;
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const SourceBinding& source = graph.source_of(input);
    if (source.packed || source.endless || graph.files_of(input).empty()) return 0;
    for (const InputFile& file : graph.files_of(input)) bytes += file.at_start.size;
  }
  return bytes;
}

constexpr int64_t kProgressNs = 200'000'000;
constexpr int64_t kSignalNs = 50'000'000;
constexpr int64_t kQuietStopNs = 500'000'000;     // Programs that end within this time need no note.
constexpr uint64_t kStateSlackBytes = 16u << 20;  // By which a state that spills may exceed a very small budget.

bool takes_drain(const TaskSpec& task) { return delivers_later(task) || keeps_backlog(task); }

ClusterAccess with_events(ClusterAccess access, JobEvents* events) {
  access.events = events;
  return access;
}
}  // namespace

ScratchOptions scratch_options(const JobPlan& plan, const RunOptions& options, io::Directory* directory) {
  std::vector<const TaskSpec*> tasks;
  for (const Graph& segment : plan.segments)
    for (const TaskSpec& task : segment.tasks) tasks.push_back(&task);
  // The default is for the states alone. A limit that the user gives also covers the half that `sort` takes.
  uint64_t bytes = options.is_memory_default ? 2 * options.memory_bytes : options.memory_bytes;
  if (!options.is_memory_default && std::ranges::any_of(plan.programs, &ProgramSpec::spills)) bytes -= bytes / 2;
  ScratchOptions scratch = divide_memory(bytes, tasks);
  scratch.is_default = options.is_memory_default;
  scratch.directory = directory;
  scratch.path = options.temp_folder.empty() ? "/tmp" : options.temp_folder;
  scratch.create_view_file = [path = scratch.path] { return io::create_private_lmdb(path); };
  return scratch;
}

class EmbeddedJob::Segment : public Transport, public JobEvents {
 public:
  Segment(EmbeddedJob* job, size_t index, const Graph* graph)
      : connectors(graph, with_events(job->world_.cluster, this)), job_(job), index_(index), graph_(graph) {}

  void make_tasks(TaskWorld world, const ScratchOptions& scratch, Incarnation self, io::Runner* runner) {
    runner_ = world.runner = runner;
    state_bytes = scratch.state_bytes;
    by_id_.resize(graph_->tasks.size());
    const auto wake_sources = [this] {
      for (const TaskId source : graph_->sources) runner_->wake(&task(source));
    };
    const bool may_log_filters = graph_->rules().logs_key_filters && !has_endless_input(*graph_);
    if (graph_->inputs() > 1 && (!job_->world_.is_replayable || may_log_filters))
      world.key_filters = &key_filters_.emplace(*graph_, wake_sources);
    std::map<TaskId, MemberWorld> members;
    KeptLayout nothing;
    KeptLayout* const kept = job_->world_.kept != nullptr ? job_->world_.kept : &nothing;
    for (uint32_t t = 0; t < by_id_.size(); ++t)
      members[TaskId(t)].scratch = scratches_.emplace_back(kept->scratch_for(TaskId(t), scratch)).get();
    for (const TaskId id : running_tasks(*graph_)) {
      const uint32_t t = id.value;
      auto woken = [this, t] { runner_->wake(by_id_[t]); };
      TaskWorld own = world;
      if (io::Clock* const clock = job_->world_.source_clock) {
        own.rests = false;
        if (graph_->tasks[t].kind == TaskKind::kSource) own.clock = clock;
      }
      const std::optional<SinkSpecPhysical>& sink = graph_->tasks[t].sink;
      if (sink && sink->refused && sink->mode == SinkMode::kStream)
        own.stream_out = &late_rows_.emplace(sink->path, world.directory);
      if (const auto& devices = job_->world_.devices;
          sink && !sink->refused && !sink->path.empty() && devices.contains(sink->branch_id))
        own.stream_out = devices.at(sink->branch_id);
      own.scratch = members.at(id).scratch;
      if (graph_->tasks[t].circuit) own.members = members;
      tasks_.push_back(make_task(*graph_, id, self, own, woken));
      tasks_.back()->take_states(kept);
      for (const TaskId member : members_of(*graph_, id)) by_id_[member.value] = tasks_.back().get();
    }
  }
  void release_states(KeptLayout* kept) {
    for (const auto& task : tasks_) task->release_states(kept);
    for (auto& [id, each] : kept->operators) each.scratch = scratches_[id.value];
  }
  void start() {
    for (auto& task : tasks_) runner_->start(task.get(), graph_->tasks[task->id().value].name);
  }

  void send(TaskId to, Incarnation, Message message) override {
    if (const Data* data = output != nullptr ? std::get_if<Data>(&message.body) : nullptr)
      if (writes_result(to)) output->add(data->chunk);
    // A sink writes each epoch in one step, and then acknowledges it.
    if (result != nullptr && std::holds_alternative<Ack>(message.body) && writes_result(message.from))
      result->end_epoch();
    task(to).post(std::move(message));
    runner_->wake(&task(to));
  }
  void tell(TaskId to, Body body) {
    send(to, Incarnation(0), Message{kPacerLink, 0, to, Incarnation(0), std::move(body)});
  }
  void stop() {
    for (auto& task : tasks_) tell(task->id(), Stop{});
  }

  void task_finished(TaskId task) override { put({JobEvent::Kind::kFinished, index_, task, {}}); }
  void task_drained(TaskId task) override {
    const bool ends = by_id_[task.value]->outbox().final_epoch().value > 0;
    if (!ends || !job_->world_.drains) put({JobEvent::Kind::kDrained, index_, task, {}});
  }
  void task_noted(TaskId task, const std::string& text) override {
    put({JobEvent::Kind::kNoted, index_, task, {}, text});
  }
  void task_waits_for_server(TaskId task, const std::string& cause) override {
    put({JobEvent::Kind::kWaitsForServer, index_, task, {}, cause});
  }
  void task_failed(TaskId task, Status why) override { put({JobEvent::Kind::kFailed, index_, task, std::move(why)}); }

  const Graph& graph() const { return *graph_; }
  // The members of a circuit are one of these tasks, but have their own ids and counters.
  const std::vector<std::unique_ptr<Task>>& tasks() const { return tasks_; }
  Task& task(TaskId id) const { return *by_id_[id.value]; }
  struct Counted {
    TaskId id;
    const TaskSpec& spec;
    const TaskCounters& counters;
  };
  std::vector<Counted> counted() const {
    std::vector<Counted> all;
    all.reserve(by_id_.size());
    for (uint32_t t = 0; t < by_id_.size(); ++t)
      all.push_back({TaskId(t), graph_->tasks[t], by_id_[t]->counters_of(TaskId(t))});
    return all;
  }
  bool has_kept_late_rows() const { return !late_rows_ || late_rows_->failure().ok(); }
  JobConnectors connectors;
  std::set<TaskId> finished;
  OutputBuffer* output = nullptr;  // If it is set, it gets what goes to the sink of the result.
  ResultQueue* result = nullptr;   // If it is set, that sink writes to it.
  bool ended = false;
  uint64_t state_bytes = 0;  // The budget of each task.

 private:
  bool writes_result(TaskId task) const {
    const std::optional<SinkSpecPhysical>& sink = graph_->tasks[task.value].sink;
    return sink && !sink->refused && sink->branch_id == 0;
  }
  void put(JobEvent event) {
    job_->events_.put(std::move(event));
    runner_->wake(job_);
  }
  EmbeddedJob* job_;
  size_t index_;
  const Graph* graph_;
  io::Runner* runner_ = nullptr;
  std::optional<LateRowFile> late_rows_;
  std::optional<KeyFilters> key_filters_;
  std::vector<std::shared_ptr<Scratch>> scratches_;  // They outlive the tasks.
  std::vector<std::unique_ptr<Task>> tasks_;
  std::vector<Task*> by_id_;
};

EmbeddedJob::EmbeddedJob(JobPlan plan, const EmbeddedWorld& world, const RunOptions& options, const RunWatch& watch)
    : plan_(std::move(plan)), world_(world), options_(options), watch_(watch), self_(world.incarnation) {}

EmbeddedJob::~EmbeddedJob() = default;

Status EmbeddedJob::start() {
  started_ns_ = world_.clock->now_ns();
  next_progress_ns_ = started_ns_ + kProgressNs;
  if (watch_.open_result && watch_.result && !plan_.result.columns.empty()) {
    RS_RETURN_IF_ERROR(watch_.open_result(plan_.result));
    world_.stream_out = &result_.emplace();
  } else if (watch_.open_other_result && world_.job != nullptr && watch_.open_other_result(*world_.job)) {
    world_.stream_out = &result_.emplace();
  }
  for (const ProgramSpec& spec : plan_.programs) {
    StatusOr<std::unique_ptr<ProgramPipe>> program =
        ProgramPipe::start(spec, world_.children, world_.line_by_line, options_.program_limits);
    if (!program.ok()) return program.status();
    programs_.push_back(*std::move(program));
  }
  ScratchOptions scratch = scratch_options(plan_, options_, world_.directory);
  if (is_serving()) scratch.script_description = description_of_script(&options_.job);
  if (is_serving())
    scratch.create_view_file = [this] {
      return describe_script(&options_.job, io::create_lmdb(options_.view_directory, self_.value));
    };
  for (size_t i = 0; i < plan_.segments.size(); ++i) {
    Graph& graph = plan_.segments[i];
    if (!options_.is_memory_default) fit_epochs_to_memory(scratch.process_bytes, graph.sources.size(), &graph);
    segments_.push_back(std::make_unique<Segment>(this, i, &plan_.segments[i]));
    watch_lookup_tables({.clock = world_.clock, .events = segments_[i].get(), .files = world_.directory}, &graph);
    TaskWorld task_world{.clock = world_.clock,
                         .directory = world_.directory,
                         .children = world_.children,
                         .transport = segments_[i].get(),
                         .incarnations = this,
                         .logs = world_.logs,
                         .events = segments_[i].get(),
                         .sinks = &segments_[i]->connectors,
                         .connectors = &segments_[i]->connectors};
    task_world.retry = world_.retry;
    task_world.circuit_reader = world_.circuit_reader;
    task_world.stream_in = i == 0 ? world_.stream_in : programs_[i - 1]->output();
    task_world.stream_out = i + 1 == plan_.segments.size() ? world_.stream_out : programs_[i]->input();
    segments_[i]->make_tasks(task_world, scratch, self_, world_.runner);
  }
  if (watch_.inspect && !world_.drains && world_.job != nullptr) output_ = std::make_shared<OutputBuffer>(*world_.job);
  if (result_) segments_.back()->result = &*result_;
  segments_.back()->output = output_.get();
  const TaskId pacer = segments_[0]->graph().sources[0];  // It must hear of a drain before it can take anything in.
  if (world_.drains) segments_[0]->task(pacer).post({kPacerLink, 0, pacer, Incarnation(0), Drain{}});
  for (const auto& task : segments_.back()->tasks())
    if (world_.drains && takes_drain(segments_.back()->graph().tasks[task->id().value]))
      task->post({kPacerLink, 0, task->id(), Incarnation(0), Drain{}});
  world_.runner->start(this, "control");
  for (auto& segment : segments_) segment->start();
  return Ok();
}

bool EmbeddedJob::release_states(KeptLayout* kept) {
  if (!stopped_between_epochs_ || !failure_.ok()) return false;
  const std::optional<TaskId> views = views_task(plan_.segments[0]);
  if (views) segments_[0]->release_states(kept);
  return views && kept->tasks.contains(*views);
}

void EmbeddedJob::wake_views() {
  if (const std::optional<TaskId> views = views_task(plan_.segments[0]))
    world_.runner->wake(&segments_[0]->task(*views));
}

io::Wake EmbeddedJob::step() {
  for (const JobEvent& event : events_.take()) {
    if (!stopping_) take(event);
  }
  if (const Status shown = stopping_ ? Ok() : show_result(); !shown.ok()) fail(shown);
  if (!stopping_) check_signals();
  if (!stopping_) check_memory();
  if (!stopping_) check_limits();
  if (!stopping_ && signals_seen_ == 0 && world_.has_reader_left && world_.has_reader_left()) lose_reader();
  if (!stopping_ && drained_ && has_settled()) {
    end_ = RunEnd::kStopped;
    settled_ = signals_seen_ == 0;
    stopped_between_epochs_ = true;
    stop_all();
  }
  int64_t now = world_.clock->now_ns();
  if (!stopping_ && grace_until_ns_ != 0) check_grace(now);
  show_tasks();
  if (stopping_) return {io::Wake::Kind::kDone};
  if (now >= next_progress_ns_) {
    if (world_.report_outage) cluster_outage_ = world_.report_outage();
    if (watch_.warn) check_time();
    if (watch_.progress && !published_) watch_.progress(progress());
    next_progress_ns_ = now + kProgressNs;
  }
  // The queue of the result is short, so a finite job would spend most of its time waiting for the next look at it.
  // The changes of a drained job wait until its tasks are seen to have settled.
  const int64_t pause_ns = drained_ || (result_ && !options_.job.unbounded()) ? kSignalNs / 25 : kSignalNs;
  return {io::Wake::Kind::kAt, std::min(next_progress_ns_, now + pause_ns)};
}

void EmbeddedJob::take(const JobEvent& event) {
  Segment& segment = *segments_[event.segment];
  if (segment.ended) return;
  switch (event.kind) {
    case JobEvent::Kind::kFinished: {
      for (const TaskId member : members_of(segment.graph(), event.task)) segment.finished.insert(member);
      const auto& sink = segment.graph().tasks[event.task.value].sink;
      if (sink && !sink->refused && event.segment < programs_.size()) programs_[event.segment]->close_input();
      if (all_finished()) finish();
      return;
    }
    case JobEvent::Kind::kNoted: {
      // Sources and lookups report input that is missing, lost or read twice. Other tasks only report that they wait.
      const TaskSpec& task = segment.graph().tasks[event.task.value];
      const auto& show = task.kind == TaskKind::kSource || task.fold || keeps_backlog(task) ? watch_.warn : watch_.note;
      if (show) show(event.note);
      return;
    }
    case JobEvent::Kind::kWaitsForServer:
      return note_outage(event);
    case JobEvent::Kind::kDrained:  // of a job with a state, which has one segment
      drained_ = true;
      // Otherwise step() waits until the job has settled, so that a snapshot can be taken of its state.
      if (has_blocking_outage() && signals_seen_ > 0 && std::ranges::none_of(segment.graph().tasks, delivers_later))
        stop_all();
      return;
    case JobEvent::Kind::kFailed:
      break;
  }
  bool stream = segment.graph().tasks[event.task.value].kind == TaskKind::kSink &&
                segment.graph().tasks[event.task.value].sink->mode == SinkMode::kStream;
  if (stream && event.why.code() == absl::StatusCode::kUnavailable) {
    if (event.segment < programs_.size()) return end_segment(event.segment);  // it wants no more: its exit code decides
    return lose_reader();
  }
  fail(event.why);
}

void EmbeddedJob::lose_reader() {
  if (signals_seen_ > 0) return stop_all();  // Ctrl-C ends the reader too.
  end_ = RunEnd::kReaderGone;
  const auto is_branch = [](const TaskSpec& task) { return task.sink && task.sink->branch_id != 0; };
  if (std::ranges::none_of(plan_.segments.back().tasks, is_branch)) return stop_all();
  fail(make_error(ErrorId::kIo, "the reader of one output has left, so the job's other outputs are incomplete",
                  {{"next", "read that output to its end, or write it to a file"}}));
}

// Ends the input once a `limit` has passed all rows that the job's results will have. A state is left open, because an
// update could raise the limit.
void EmbeddedJob::check_limits() {
  if (world_.is_replayable || has_ended_input_) return;
  Segment& first = *segments_.front();
  has_ended_input_ = std::ranges::any_of(first.tasks(), [&first](const auto& task) {
    return task->counters().is_complete.get() != 0 && is_on_every_path(first.graph(), task->id());
  });
  if (has_ended_input_) first.tell(first.graph().sources[0], Drain{.for_good = true});
}

void EmbeddedJob::check_time() {
  TimeReport all;
  LateCause cause = LateCause::kDisorder;
  std::string inferred_time;
  for (const auto& segment : segments_) {
    for (const auto& task : segment->tasks()) {
      const TimeReport own = task->counters().time.get();
      all.add(own);
      if (own.late_rows == 0 || cause == LateCause::kFastClock) continue;
      const Graph& graph = segment->graph();
      inferred_time = inferred_event_time(options_.line);
      if (segment != segments_.front() ||
          (!graph.rules().has_partition_clocks && !graph.tasks[task->id().value].in.empty()))
        cause = LateCause::kMixedInputs;
      if (own.watermark != kEndOfTime && own.watermark > world_.clock->wall_ns() / 1000) cause = LateCause::kFastClock;
    }
  }
  const bool is_idle = all.reason == HoldReason::kIdle && all.watermark != kNoWatermark && all.watermark != kEndOfTime;
  for (const std::string& warning : time_warnings_.update(
           {all.late_rows, all.ahead_rows, cause, is_idle, all.reason == HoldReason::kDisconnected ? all.partition : "",
            inferred_time, options_.job.query != nullptr},
           world_.clock->now_ns()))
    watch_.warn(warning);
}

// A drained source, and a sink that keeps a backlog, can settle without their servers.
bool EmbeddedJob::has_blocking_outage() const {
  return std::ranges::any_of(outages_, [this](const auto& outage) {
    const TaskSpec& task = segments_[outage.first.first]->graph().tasks[outage.first.second.value];
    return !keeps_backlog(task) && !(task.kind == TaskKind::kSource && plan_.segments[0].sources.size() == 1);
  });
}

// Several tasks may wait for the same server, and one note covers them all.
void EmbeddedJob::note_outage(const JobEvent& event) {
  const bool was_waiting = !outages_.empty();
  if (event.note.empty())
    outages_.erase({event.segment, event.task});
  else
    outages_[{event.segment, event.task}] = event.note;
  if (was_waiting == !outages_.empty() || !watch_.note) return;
  watch_.note(was_waiting ? "the server is responding again" : "waiting for a server: " + event.note);
}

// A program reads no further: what stands before it has nothing left to do.
void EmbeddedJob::end_segment(size_t last) {
  warnings_.push_back(left_unread(plan_.programs[last]));  // told at the end: if it fails, the error says enough
  programs_[last]->close_input();
  for (size_t i = 0; i <= last; ++i) {
    if (i < last && !segments_[i]->ended) programs_[i]->kill();
    segments_[i]->ended = true;
    segments_[i]->stop();
  }
  if (all_finished()) finish();
}

// Refused lines first: whoever sees the result finds beside it what is missing there.
void EmbeddedJob::finish() {
  if (const Status ready = world_.before_publishing ? world_.before_publishing() : Ok(); !ready.ok())
    return fail(ready);
  for (const bool refused : {true, false}) {
    for (const auto& segment : segments_) {
      for (const auto& task : segment->tasks()) {
        const auto& sink = segment->graph().tasks[task->id().value].sink;
        if (segment->ended || !sink || sink->refused != refused) continue;
        if (const Status status = task->publish(); !status.ok()) return fail(status);
      }
    }
  }
  published_ = true;
  if (!is_serving() || signals_seen_ > 0) return stop_all();
  if (watch_.note) watch_.note("all input has been read; the views are served until you press Ctrl-C");
}

bool EmbeddedJob::all_finished() const {
  return std::all_of(segments_.begin(), segments_.end(), [](const auto& segment) {
    return segment->ended || segment->finished.size() == segment->graph().tasks.size();
  });
}

Status EmbeddedJob::show_result() {
  if (!result_) return Ok();
  const ResultQueue::Taken taken = result_->take();
  const std::string_view bytes = taken.bytes;
  const size_t end = taken.epoch_end.value_or(0);
  if (end > 0) RS_RETURN_IF_ERROR(watch_.result(bytes.substr(0, end)));
  if (taken.epoch_end) RS_RETURN_IF_ERROR(watch_.result(""));
  return end < bytes.size() ? watch_.result(bytes.substr(end)) : Ok();
}

// The old plan that drains before an update or a rescale is not shown.
void EmbeddedJob::show_tasks() const {
  if (world_.drains || (output_ == nullptr && !watch_.observe)) return;
  RunView view{.job = world_.job,
               .input_bytes = known_input_bytes(plan_.segments[0]),
               .output = output_,
               .is_last = stopping_,
               .start_number = self_.value};
  for (size_t i = 0; i < segments_.size(); ++i) {
    RunView::Segment segment{.graph = &segments_[i]->graph(), .finished = &segments_[i]->finished};
    for (const Segment::Counted& task : segments_[i]->counted()) segment.counters.push_back(&task.counters);
    if (i < plan_.programs.size()) segment.program = plan_.programs[i].stage;
    view.segments.push_back(std::move(segment));
  }
  const std::vector<TaskSpec>& tasks = plan_.segments[0].tasks;
  for (uint32_t id = 0; id < tasks.size() && !cluster_outage_.empty(); ++id)
    if (keeps_backlog(tasks[id]) && writes_to_cluster(tasks[id]))
      view.segments[0].outages[TaskId(id)] = cluster_outage_;
  for (const auto& [task, outage] : outages_) view.segments[task.first].outages[task.second] = outage;
  if (output_ != nullptr) watch_.inspect(view);
  if (watch_.observe) watch_.observe(view);
}

void EmbeddedJob::fail(const Status& why) {
  failure_ = why;
  stop_all();
}

std::pair<uint64_t, uint64_t> EmbeddedJob::acknowledged_epochs() const {
  RS_CHECK(segments_.size() == 1, "each segment has epochs of its own");
  std::pair<uint64_t, uint64_t> range = {UINT64_MAX, 0};
  for (const auto& task : segments_[0]->tasks()) {
    if (segments_[0]->graph().tasks[task->id().value].outputs.empty()) continue;
    const uint64_t epoch = task->counters().settled.get();
    range = {std::min(range.first, epoch), std::max(range.second, epoch)};
  }
  return range;
}

bool EmbeddedJob::has_settled() const {
  RS_CHECK(segments_.size() == 1, "a job with a state has no program that is one process");
  const Segment& segment = *segments_[0];
  const auto& tasks = segment.tasks();
  const uint64_t last = segment.task(segment.graph().sources[0]).counters().settled.get();
  return std::all_of(tasks.begin(), tasks.end(), [&](const auto& task) {  // a source may have ended earlier (E18)
    return segment.finished.contains(task->id()) || task->counters().settled.get() >= last;
  });
}

// INT, TERM: stop the intake, finish the epoch, leave within --grace; a second one: at once.
void EmbeddedJob::check_signals() {
  int signals = world_.signals ? world_.signals() : 0;
  if (signals == signals_seen_) return;
  bool second = signals_seen_ > 0 || signals > 1;
  signals_seen_ = signals;
  end_ = RunEnd::kStopped;
  if (second || published_ || (!options_.state && !world_.signal_ends_input)) return stop_all();
  const int64_t now_ns = world_.clock->now_ns();
  grace_until_ns_ = now_ns + options_.grace_ms * 1'000'000;
  tell_stopping_ns_ = options_.state ? now_ns : now_ns + kQuietStopNs;
  segments_[0]->tell(segments_[0]->graph().sources[0], Drain{.for_good = !options_.state});
  for (const auto& task : segments_.back()->tasks())
    if (takes_drain(segments_.back()->graph().tasks[task->id().value])) segments_.back()->tell(task->id(), Drain{});
}

void EmbeddedJob::check_grace(int64_t now_ns) {
  if (now_ns >= tell_stopping_ns_ && watch_.note) {
    tell_stopping_ns_ = INT64_MAX;
    watch_.note(absl::StrCat(
        "stopping: ", options_.state ? "finishing the open epoch" : "waiting for " + working_stage(), ", at most ",
        static_cast<double>(options_.grace_ms) / 1000, " s; press Ctrl-C again to exit immediately"));
  }
  if (now_ns < grace_until_ns_) return;
  if (!options_.state)
    warnings_.push_back(working_stage() + " did not finish within --grace; the lines that it held are lost");
  stop_all();
}

// Fails the job if what cannot spill exceeds the limit: the states of operators, the rows of a `top` without keys, and
// the input and output of programs.
void EmbeddedJob::check_memory() {
  RS_CHECK(options_.memory_bytes > 0, "whoever runs a job has resolved the default");
  uint64_t bytes = 0, most = 0;
  std::string greatest;
  for (const auto& segment : segments_) {
    for (const auto& [id, spec, counters] : segment->counted()) {
      const uint64_t held = counters.state_bytes.get();
      if (spec.in.empty() || (spec.fold && held <= segment->state_bytes + kStateSlackBytes)) continue;
      bytes += held;
      if (held <= most) continue;
      most = held;
      const uint64_t keys = counters.state_keys.get();
      greatest =
          absl::StrCat(spec.name, " holds ", keys > 0 ? absl::StrCat(keys, " keys") : absl::StrCat(held >> 20, " MiB"));
    }
  }
  if (bytes <= options_.memory_bytes) return;
  fail(make_error(
      ErrorId::kMemory,
      absl::StrCat("this job holds ", bytes >> 20, " MiB of keys and results, but --memory allows ",
                   options_.memory_bytes >> 20),
      {{"where", greatest},
       {"next", absl::StrCat("raise --memory", options_.state ? " and run the job again to resume it" : "",
                             "; or hold less data: filter earlier, or use a field with fewer values as the key")}}));
}

void EmbeddedJob::stop_all() {
  if (stopping_) return;
  stopping_ = true;
  ended_ns_ = world_.clock->now_ns();
  for (auto& program : programs_) {
    if (!failure_.ok() || end_ != RunEnd::kFinished) program->kill();
  }
  for (auto& segment : segments_) segment->stop();
  if (result_) result_->close();
  if (failure_.ok()) failure_ = show_result();
}

Progress EmbeddedJob::progress() const {
  Progress progress;
  for (const auto& task : segments_.front()->tasks()) {
    if (segments_.front()->graph().tasks[task->id().value].kind != TaskKind::kSource) continue;
    progress.tuples_in += task->counters().tuples_in.get();
    progress.bytes_done += task->counters().bytes_in.get();
  }
  for (const auto& task : segments_.back()->tasks()) {
    const TaskSpec& spec = segments_.back()->graph().tasks[task->id().value];
    if (spec.kind == TaskKind::kSink && !spec.sink->refused) progress.tuples_out += task->counters().tuples_out.get();
  }
  progress.bytes_total = known_input_bytes(plan_.segments[0]);
  for (const auto& segment : segments_)
    for (const auto& task : segment->tasks()) progress.time.add(task->counters().time.get());
  progress.seconds = static_cast<double>((ended_ns_ ? ended_ns_ : world_.clock->now_ns()) - started_ns_) * 1e-9;
  const bool all_read = progress.bytes_total > 0 && progress.bytes_done >= progress.bytes_total;
  if (all_read || segments_[0]->finished.contains(plan_.segments[0].sources[0])) progress.waits_for = working_stage();
  if (!outages_.empty()) progress.waits_for = "a server: " + outages_.begin()->second;
  return progress;
}

// Names the first program or aggregate that has not finished.
std::string EmbeddedJob::working_stage() const {
  for (size_t i = 0; i < segments_.size(); ++i) {
    const Segment& segment = *segments_[i];
    for (const auto& task : segment.tasks()) {
      if (segment.ended || segment.finished.contains(task->id())) continue;
      const TaskSpec& spec = segment.graph().tasks[task->id().value];
      if (spec.kind == TaskKind::kSource && i > 0) return plan_.programs[i - 1].argv[0];
      if (spec.kind == TaskKind::kDurable) return spec.name.substr(0, spec.name.rfind('.'));
    }
  }
  return "the output";
}

std::vector<TaskProfile> EmbeddedJob::profile(double seconds) const {
  std::vector<TaskProfile> profile;
  size_t program = 0;  // the last one: what stands beside it says what went in and came out
  for (size_t i = 0; i < segments_.size(); ++i) {
    for (const auto& [id, spec, counters] : segments_[i]->counted()) {
      if (begins_group(spec)) {
        std::string name = spec.name.substr(0, spec.name.size() - 2);
        if (i > 0 && spec.kind == TaskKind::kSource) name = "from " + plan_.programs[i - 1].argv[0];
        if (i < programs_.size() && spec.kind == TaskKind::kSink) name = "to " + plan_.programs[i].argv[0];
        profile.push_back({.name = std::move(name), .stages = spec.stages, .tasks = 0});
      }
      RS_CHECK(!profile.empty(), "the first task of a group has number 0");
      TaskProfile& group = profile.back();
      ++group.tasks;
      group.tuples_in += counters.tuples_in.get() - counters.tuples_before.get();
      group.tuples_out += counters.tuples_out.get() - counters.written_before.get();
      group.bytes_in += counters.bytes_in.get() - counters.bytes_before.get();
      group.busy_s += static_cast<double>(counters.busy_ns.get()) * 1e-9;
      group.blocked_s += static_cast<double>(counters.blocked_ns.get()) * 1e-9;
      group.idle_s = std::max(0.0, group.tasks * seconds - group.busy_s - group.blocked_s);
    }
    if (i > 0) profile[program].tuples_out = profile[program + 1].tuples_in;
    if (i == programs_.size()) continue;
    program = profile.size();
    const double busy = programs_[i]->cpu_seconds();
    profile.push_back({.name = plan_.programs[i].argv[0],
                       .stages = {plan_.programs[i].stage},
                       .tuples_in = profile.back().tuples_out,
                       .bytes_in = profile.back().bytes_in,
                       .busy_s = busy,
                       .idle_s = std::max(0.0, seconds - busy)});
  }
  return profile;
}

StatusOr<RunReport> EmbeddedJob::report() const {
  RS_CHECK(stopping_, "the job has ended");
  if (!failure_.ok()) return failure_;
  std::vector<std::string> warnings = warnings_;
  Progress last = progress();
  RunReport report{
      .end = end_, .tuples_in = last.tuples_in, .tuples_out = last.tuples_out, .bytes_in = last.bytes_done};
  report.seconds = last.seconds;
  report.time = last.time;
  report.profile = profile(last.seconds);
  for (const auto& task : segments_.front()->tasks()) {
    report.tuples_before += task->counters().tuples_before.get();
    report.bytes_before += task->counters().bytes_before.get();
  }
  for (const auto& program : programs_) report.spilled_bytes += program->spilled();
  for (const auto& segment : segments_) {
    for (const auto& [id, spec, counters] : segment->counted()) {
      report.duplicates_rejected += counters.duplicates_rejected.get();
      report.spilled_bytes += counters.spilled_bytes.get();
      report.missing_numbers += counters.missing_numbers.get();
      report.retries += counters.retries.get();
      if (spec.sink && !spec.sink->refused) report.sink_tuples[spec.sink->branch_id] = counters.tuples_out.get();
      if (spec.kind == TaskKind::kSink && spec.sink->refused) {
        const uint64_t refused = counters.tuples_out.get();
        if (refused > 0 && report.time.late_rows > 0 && segment->has_kept_late_rows())
          report.late_rows_file = spec.sink->path;
        if (refused > 0) report.quarantine_files.push_back(spec.sink->path);
        if (!segment->ended) report.quarantined += refused;
        if (segment->ended && refused > 0)
          warnings.push_back(
              absl::StrCat(refused, " rejected lines were not quarantined: the next stage closed its input"));
      }
      if (counters.unread.get() > 0) warnings.push_back(left_unread(spec.program.value()));
    }
  }
  report.quarantined -= std::min(report.quarantined, report.time.kept_late_rows);
  const Graph& first = plan_.segments[0];
  const auto holds_rows = [](const TaskSpec& task) { return timing_of(task).kind != ResultTiming::Kind::kAtOnce; };
  const bool has_windows = first.has_watermarks && std::ranges::any_of(first.tasks, holds_rows);
  if (end_ == RunEnd::kStopped && world_.signal_ends_input && has_windows && watch_.note)
    watch_.note("the signal ended the input, so the last windows may be incomplete; with --state they stay open");
  if (watch_.warn) std::ranges::for_each(warnings, watch_.warn);
  return report;
}
}  // namespace rs
